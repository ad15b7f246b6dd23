# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds what would keep a fencing from working, and fences nobody."""
import concurrent.futures
import contextlib
import time
from collections.abc import Iterator

from .cluster import read_cluster, read_status
from .files import read_levels
from .levels import find_share_s, plan_level
from .model import Cluster, Device, Failure, Level
from .programs import SPARE_S, call, describe, find_action
from .reservations import RESERVATION_TOOLS, check_all_disks_are_reserved, check_reservation
from .sbd import check_sbd_runs

DEFAULT_TIMEOUT_S = 60
AGENT_S = 3    # the least that a level needs besides the times for which its agents wait
STATUS_OFF = 2    # an agent's exit status for the action "status"


def check_device(device: Device, cluster: Cluster, name: str, share_s: float, until: float) -> None:
    """Agents ignore an option that they do not know, and do nothing to a node that they take for off.

    A real fencing would not wait longer than `share_s` for the device.
    """
    metadata = describe(device, until)
    known = {each.get("name", "").replace("-", "_") for each in metadata.iter("parameter")} | {"action"}
    for option in device.options:
        if option.replace("-", "_") not in known:
            raise Failure(f"{device.agent} has no option '{option}': see its manual page")
    if device.options.get("action") == "reboot" and find_action(metadata, "reboot") is None:
        raise Failure(f"{device.agent} cannot reboot a node: set 'action = off'")
    if device.kind in RESERVATION_TOOLS:
        check_reservation(device, cluster, name, until)
    if device.kind == "fence_sbd" and name == cluster.own_name:
        check_sbd_runs(device, len(device.disks), until)
    call(device, "monitor", until)
    if device.kind in RESERVATION_TOOLS or find_action(metadata, "status") is None:
        return
    status, _ = call(device, "status", min(until, time.monotonic() + share_s), good=(0, STATUS_OFF))
    if status == STATUS_OFF and cluster.may_run(name):
        raise Failure(f"{device.agent} says that the node is off, but it has not left the cluster: correct the address or plug")


@contextlib.contextmanager
def naming(name: str, level: Level) -> Iterator[None]:
    try:
        yield
    except Failure as failure:
        raise Failure(f"cannot fence {name} at level {level.number}: {failure}") from None


def check_node(directory: str, cluster: Cluster, name: str, timeout_s: int, until: float) -> None:
    levels = read_levels(directory, name)
    if all(level.of_kind({"fence_kdump"}) for level in levels):
        raise Failure(f"cannot fence {name}: fence_kdump succeeds only after a kernel panic, so add another level")
    waits_s = []
    for level in levels:
        with naming(name, level):
            waits_s.append(plan_level(level, cluster, name, until))
    share_s = find_share_s(waits_s, timeout_s - SPARE_S)
    if share_s < AGENT_S:
        raise Failure(f"cannot fence {name} within the fence-timeout of {timeout_s} s: its agents wait for {sum(waits_s)} s, "
                      f"so it must be at least {sum(waits_s) + AGENT_S * len(levels) + SPARE_S} s")
    for level in levels:
        with naming(name, level):
            check_all_disks_are_reserved(level, cluster.find(name), with_unused=True)
            # A node need not reach its own power switch. But only the node itself can see its sbd, and which key it uses.
            for device in level.of_kind({"fence_sbd", *RESERVATION_TOOLS}) if name == cluster.own_name else level.devices:
                check_device(device, cluster, name, share_s, until)


def check(directory: str, names: list[str], until: float) -> str:
    """This node's own file is checked too."""
    cluster, timeout_s = read_cluster(directory, until), DEFAULT_TIMEOUT_S
    with contextlib.suppress(KeyError):
        timeout_s = read_status()["node"]["settings"]["fence_timeout_ms"] // 1000
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: check_node(directory, cluster, name, timeout_s, until), names))
    if cluster.own_name and cluster.own_name not in names:
        check_node(directory, cluster, cluster.own_name, timeout_s, until)
    return f"the agents of all levels answer for {', '.join(names) or 'no node'}"
