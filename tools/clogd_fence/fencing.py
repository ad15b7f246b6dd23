# SPDX-License-Identifier: GPL-2.0-or-later
"""Fences a node, level by level."""
import time

from .cluster import read_cluster
from .files import read_levels
from .levels import find_share_s, plan_level
from .model import Cluster, Device, Failure, Level
from .programs import call, describe, find_action, kill_descendants, last_words
from .reservations import HARMLESS_AGENTS, RESERVATION_TOOLS, check_all_disks_are_reserved, fence_by_reservation
from .sbd import fence_by_sbd


def choose_action(device: Device, until: float) -> str:
    if device.kind in RESERVATION_TOOLS:
        return "off"
    if "action" in device.options:
        return device.options["action"]
    return "off" if find_action(describe(device, until), "reboot") is None else "reboot"


def fence_by_device(device: Device, action: str, cluster: Cluster, name: str, until: float) -> str:
    if device.kind in RESERVATION_TOOLS:
        return fence_by_reservation(device, cluster, name, until)
    if device.kind == "fence_sbd":
        return fence_by_sbd(device, until)
    # A power cycle is reported before the node is off. It remains the default of agents that have no other method.
    return call(device.changed(method="") if device.get("method").lower() == "cycle" else device, action, until)[1]


def fence_by_level(level: Level, cluster: Cluster, name: str, until: float) -> str:
    check_all_disks_are_reserved(level, cluster.find(name), with_unused=False)
    actions = [choose_action(device, until) for device in level.devices]
    if len(actions) == 1:
        return f"{level.devices[0].agent}: {last_words(fence_by_device(level.devices[0], actions[0], cluster, name, until))}"
    # A node with two power supplies runs on unless both are off at the same time.
    for device in level.devices:
        fence_by_device(device, "off", cluster, name, until)
    words = f"{', '.join(device.agent for device in level.devices)}: all off"
    for device, action in zip(level.devices, actions):
        try:
            if action == "reboot" and device.kind not in {"fence_sbd", *HARMLESS_AGENTS}:
                call(device, "on", until)
        except Failure as failure:
            words += f", but not on again: {failure}"
    return words


def fence(directory: str, name: str, until: float) -> str:
    """If the time is too short for all levels, they share it equally."""
    levels, cluster = read_levels(directory, name), read_cluster(directory, until)
    planned: list[tuple[Level, int]] = []
    failures: list[str] = []
    for level in levels:
        try:
            planned.append((level, plan_level(level, cluster, name, until)))
        except Failure as failure:
            failures.append(f"level {level.number} failed: {failure}")
    for index, (level, wait_s) in enumerate(planned):
        now = time.monotonic()
        share_s = find_share_s([each for _, each in planned[index:]], until - now)
        limit_s = wait_s + share_s if share_s > 0 else (until - now) / (len(planned) - index)
        try:
            words = fence_by_level(level, cluster, name, now + limit_s)
            return "; ".join([f"level {level.number}: {words}", *failures])
        except Failure as failure:
            kill_descendants()
            failures.append(f"level {level.number} failed: {failure}")
    raise Failure("; ".join(failures))
