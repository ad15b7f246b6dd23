# SPDX-License-Identifier: GPL-2.0-or-later
"""Whether a level's success would prove anything, and how much time the level gets."""
import re

from .model import Cluster, Device, Failure, Level, usual_name
from .programs import SECRET, find_program
from .reservations import HARMLESS_AGENTS, RESERVATION_TOOLS, find_key, has_positional_key
from .sbd import read_sbd_times

SBD_LOST_DISK_S = 5    # for so long fence_sbd waits for a disk that does not answer
# These options say how an agent works, and not on which machine.
MANNER = re.compile(r"action|method|delay|username|lanplus|cipher|privlvl|auth|identity_file|missing_as_off|quiet|verbose.*|"
                    r"debug.*|retry.*|ssl.*|.*_(timeout|wait|sleep|path|script)")


def find_targets(device: Device, cluster: Cluster) -> set[object]:
    """What the agent acts on. Two nodes that have one of these in common cannot both be fenced by it."""
    if device.kind in HARMLESS_AGENTS:
        return set()
    if device.kind in RESERVATION_TOOLS:
        return {find_key(device, cluster)}
    if device.kind == "fence_sbd":
        return {device.get("plug")}
    switch = frozenset((name, device.get(name)) for name in map(usual_name, device.options)
                       if name != "plug" and not MANNER.fullmatch(name) and not SECRET.search(name))
    return {(switch or device.kind, plug.strip()) for plug in device.get("plug").split(device.get("plug_separator") or ",")}


def check_target(device: Device, cluster: Cluster, name: str) -> None:
    node, targets = cluster.find(name), find_targets(device, cluster)
    if sum(each.names[0] == name for each in cluster.nodes) > 1:
        raise Failure(f"several nodes are called {name} in Corosync's node list")
    for plug in (device.get("plug"), device.get("nodename")):
        if node and (named := cluster.find(plug)) and named != node:
            raise Failure(f"{device.agent} would fence {named.names[0]}: correct the 'plug'")
    for other, its_device in cluster.devices_of_others(name):
        try:
            shared = targets & find_targets(its_device, cluster)
        except Failure:
            continue
        if shared:
            raise Failure(f"{device.agent} has the same address, plug or key for {name} and {other}")
    # Where the IDs count from 1 without a gap, no node before this one has been removed.
    if node and has_positional_key(device) and node.position != node.ident - 1:
        raise Failure(f"{device.agent} takes the key from the node's position in Corosync's node list, which may have changed: "
                      "set 'key' in each node's file to what that node has in /run/cluster.key")


def find_wait_s(device: Device, until: float) -> int:
    """For how long the agent waits, however quickly its device answers."""
    delay, power_wait = device.get("delay", "0"), device.get("power_wait", "0")
    if not (delay.isdecimal() and power_wait.isdecimal()):
        raise Failure(f"'delay' and 'power_wait' of {device.agent} must be whole seconds")
    if device.kind == "fence_sbd":
        lost_disk_s = SBD_LOST_DISK_S if len(device.disks) > 1 else 0
        return int(delay) + int(power_wait) + read_sbd_times(device, until).reset_s + lost_disk_s
    return int(delay) + 2 * int(power_wait)


def plan_level(level: Level, cluster: Cluster, name: str, until: float) -> int:
    """Refuses a level whose success would not mean that the node is fenced. Returns for how long its agents wait."""
    if level.of_kind(HARMLESS_AGENTS) == level.devices:
        raise Failure(f"{level.devices[0].agent} fences no node")
    for device in level.devices:
        find_program(device.agent)
        if (device.kind in RESERVATION_TOOLS or device.kind == "fence_sbd") and not device.disks:
            raise Failure(f"{device.agent} needs the option 'devices'")
        if device.kind == "fence_sbd" and device.get("action") == "off":
            raise Failure(f"with 'action = off', {device.agent} can succeed while the node runs: remove that line")
        check_target(device, cluster, name)
    return sum(find_wait_s(device, until) for device in level.devices)


def find_share_s(waits_s: list[int], time_s: float) -> float:
    """What is left for each level, when all have had the time for which their agents wait."""
    return (time_s - sum(waits_s)) / len(waits_s)
