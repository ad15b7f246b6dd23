# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives a node its access to the disks back."""
import contextlib
import os
import sys
import time

from .cluster import need_own_name, read_cluster, uses_mirrors
from .files import read_levels
from .levels import check_target
from .model import Cluster, Device, Failure
from .programs import call, describe, kill_descendants, soon
from .reservations import RESERVATION_TOOLS, find_key, read_keys

RETRY_S = 10


def has_kept_a_key(devices: list[Device], cluster: Cluster, name: str, until: float) -> bool:
    """Then the node was not fenced: that takes its key from all disks."""
    for device in devices:
        for disk in device.disks:
            with contextlib.suppress(Failure):
                check_target(device, cluster, name)
                if find_key(device, cluster) in read_keys(device, disk, until):
                    return True
    return False


def register(device: Device, until: float) -> None:
    """An array forgets reservations when it loses power, unless they are made with APTPL. Some arrays refuse that."""
    if device.kind == "fence_scsi":
        with contextlib.suppress(Failure):
            call(device.changed(aptpl="1"), "on", until)
            return
        kill_descendants()
    call(device, "on", until)


def unfence(directory: str, name: str, until: float, force: bool, done: list[Device]) -> str:
    """Only agents that ask for it, as those for SCSI reservations do. Skips what is `done`, and adds to that.

    An agent ends at the first disk that is missing, so each disk gets a run of its own. No failure holds up the others.
    """
    cluster = read_cluster(directory, until)
    name = name or need_own_name(cluster)
    devices, failures = [], []
    for device in (device for level in read_levels(directory, name) for device in level.devices):
        try:
            if describe(device, until).find("actions/action[@name='on'][@automatic='1']") is not None:
                devices.append(device)
        except Failure as failure:
            failures.append(str(failure))
    reserving = [device for device in devices if device.kind in RESERVATION_TOOLS and device.disks]
    runs = [device.changed(devices=disk) for device in reserving for disk in device.disks]
    runs = [run for run in runs + [device for device in devices if device not in reserving] if run not in done]
    if runs and not force and uses_mirrors() and not (
            all(run.kind in RESERVATION_TOOLS for run in runs) and has_kept_a_key(reserving, cluster, name, until)):
        raise Failure("this node uses mirrors: if it was fenced, reboot it, because it may hold outdated writes; "
                      "otherwise add --force")
    for index, run in enumerate(runs):
        now = time.monotonic()
        try:
            register(run, max(soon(until), now + (until - now) / (len(runs) - index)))
            done.append(run)
        except Failure as failure:
            failures.append(str(failure))
        kill_descendants()
    if failures:
        raise Failure("; ".join(failures))
    return f"{name} is unfenced by {', '.join(device.agent for device in devices)}" if devices else "no agent needs unfencing"


def keep_unfencing(directory: str, name: str, timeout_s: int) -> str:
    """After the first failure a child goes on, and this process ends: the daemon can start with the disks that are there."""
    done: list[Device] = []
    told = ""
    while True:
        try:
            return unfence(directory, name, time.monotonic() + timeout_s, False, done)
        except Failure as failure:
            if str(failure) != told:
                print(f"{failure}; trying again every {RETRY_S} s", file=sys.stderr, flush=True)
            if not told and os.fork():
                sys.exit(0)
            told = str(failure)
        time.sleep(RETRY_S)
