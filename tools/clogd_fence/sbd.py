# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing by sbd. The node must read its slot, and have a watchdog."""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import time
from typing import NamedTuple

from .cluster import need_own_name, read_cluster, uses_mirrors
from .files import read_levels
from .model import Device, Failure
from .programs import ask, call, read_if_there

WATCHDOGS = "/dev/watchdog"    # how their names begin
SBD_START_S = 10


class SbdTimes(NamedTuple):
    message_s: int      # sbd waits for so long after it has written a message
    reset_s: int        # by then the node is reset, even if it has lost the disks: twice the watchdog's time, see sbd(8)


def ask_sbd(device: Device, disk: str, command: str, until: float) -> str:
    return ask([device.get("sbd_path", "sbd"), "-d", disk, command], until)


def read_sbd_times(device: Device, until: float) -> SbdTimes:
    """From the first disk that answers: the others may have been lost with the node."""
    pool = concurrent.futures.ThreadPoolExecutor()
    dumps = [pool.submit(ask_sbd, device, disk, "dump", until) for disk in device.disks]
    pool.shutdown(wait=False)
    for dump in concurrent.futures.as_completed(dumps):
        with contextlib.suppress(Failure, KeyError):
            times = {name: int(value) for name, value in re.findall(r"Timeout \((\w+)\)\s*: (\d+)", dump.result())}
            return SbdTimes(times["msgwait"], max(times["msgwait"], 2 * times["watchdog"]))
    raise Failure(f"sbd can read none of the 'devices': {dumps[0].exception() or 'they have no header'}")


def fence_by_sbd(device: Device, until: float) -> str:
    """With any other action or method, the agent takes a message that an earlier run has left for proof that the node is off.

    The agent's own time limit is shorter than many a message wait.
    """
    times = read_sbd_times(device, until)
    limit_s = int(until - time.monotonic()) + 1
    _, output = call(device.changed(method="", power_timeout=str(limit_s)), "reboot", until)
    if time.monotonic() + times.reset_s - times.message_s > until:
        raise Failure(f"{device.agent} did not end in time")
    time.sleep(times.reset_s - times.message_s)
    return output


def check_sbd_runs(device: Device, disks_needed: int, until: float) -> None:
    """On this node. Its slot looks the same whether or not a daemon reads it, so no other node can tell."""
    has_watchdog, slots = False, {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        if not re.match(rf"Name:\tsbd\n.*^Uid:\t{os.geteuid()}\t", read_if_there(process / "status"), re.S | re.M):
            continue
        title = read_if_there(process / "cmdline")
        if watcher := re.match(r"sbd: watcher: (.+?) - slot: (\d+)", title):
            slots[os.path.realpath(watcher[1])] = watcher[2]
        elif title.startswith("sbd: inquisitor"):
            has_watchdog |= any(os.path.realpath(file).startswith(WATCHDOGS) for file in process.glob("fd/*"))
    if not slots or not has_watchdog:
        raise Failure("sbd does not run here with disks and a watchdog, so this node would ignore its fencing")
    unwatched = []
    for disk in device.disks:
        slot = slots.get(os.path.realpath(disk))
        with contextlib.suppress(Failure):
            if slot and re.search(rf"^{slot}\t{re.escape(device.get('plug'))}\t", ask_sbd(device, disk, "list", until), re.M):
                continue
        unwatched.append(disk)
    if len(device.disks) - len(unwatched) < disks_needed:
        raise Failure(f"sbd here does not watch the slot '{device.get('plug')}' on {', '.join(unwatched)}")


def await_sbd(directory: str, until: float) -> str:
    """Mirrors that run already need their daemon in any case."""
    cluster = read_cluster(directory, until)
    if uses_mirrors() or not any(level.of_kind({"fence_sbd"}) for levels in cluster.files.values() for level in levels):
        return "sbd is not waited for"
    devices = [device for level in read_levels(directory, need_own_name(cluster)) for device in level.of_kind({"fence_sbd"})]
    last_try = time.monotonic() + SBD_START_S
    while True:
        try:
            for device in devices:
                check_sbd_runs(device, len(device.disks) // 2 + 1, until)
            return "sbd can fence this node" if devices else "sbd is not waited for"
        except Failure:
            if time.monotonic() >= last_try:
                raise
        time.sleep(1)
