# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing by SCSI reservations. The disks have to confirm what the agent says."""
import contextlib
import hashlib
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from .cluster import read_status
from .model import Cluster, Device, Failure, Level, Node
from .programs import ask, call, read_if_there

BLOCK_DEVICES = "/sys/dev/block"
HARMLESS_AGENTS = {"fence_dummy", "fence_heuristics_ping", "fence_evacuate", "fence_watchdog"}    # they stop no node
# Each of these agents has a tool that reads reservations: the option that names it, its default, and its first arguments.
RESERVATION_TOOLS = {"fence_scsi": ("sg_persist_path", "sg_persist", "-n", "-i"),
                     "fence_mpath": ("mpathpersist_path", "mpathpersist", "-i")}


def ask_disk(device: Device, disk: str, question: str, until: float) -> str:
    option, default, *arguments = RESERVATION_TOOLS[device.kind]
    words = [device.get(option, default), *arguments, question, "-d", disk]
    try:
        return ask(words, until)
    except Failure:
        # The first command after another node's change fails, with a unit attention.
        return ask(words, until)


def read_keys(device: Device, disk: str, until: float) -> set[int]:
    return {int(key, 16) for key in re.findall(r"^\s+0x([0-9a-f]+)\s*$", ask_disk(device, disk, "-k", until), re.M | re.I)}


def has_positional_key(device: Device) -> bool:
    return device.kind == "fence_scsi" and not device.get("key") and device.get("key_value") != "hash"


def find_key(device: Device, cluster: Cluster) -> int:
    """The key that the agent uses; fence_scsi makes one up as in its function generate_key()."""
    def digest(text: str) -> str:
        return hashlib.md5(text.encode(), usedforsecurity=False).hexdigest()[:4]

    key, plug = device.get("key"), device.get("nodename") or device.get("plug")
    if device.kind == "fence_mpath":
        key = key or plug
    elif has_positional_key(device):
        node = cluster.find(plug)
        if not node:
            raise Failure(f"{device.agent} needs a 'key', or a 'plug' that is in Corosync's node list")
        key = f"{digest(cluster.name)}{node.position:04}"
    elif not key:
        key = digest(cluster.name) + digest(plug)
    # The agents compare keys as text, and take a key that they do not find for a node that is fenced.
    if not re.fullmatch(r"0*[1-9a-f][0-9a-f]{0,15}" if device.kind == "fence_scsi" else r"[1-9a-f][0-9a-f]{0,15}", key):
        raise Failure(f"the key of {device.agent} must be a hexadecimal number in lower case, without 0x or leading zeros")
    return int(key, 16)


def keys_of_others(cluster: Cluster, name: str) -> set[int]:
    keys = set()
    for _, device in cluster.devices_of_others(name):
        with contextlib.suppress(Failure):
            if device.kind in RESERVATION_TOOLS:
                keys.add(find_key(device, cluster))
    return keys


def read_writers(device: Device, disk: str, until: float) -> set[int]:
    """The keys of the nodes that can write to the disk."""
    if not re.search(r"\bkey\s*=\s*0x", ask_disk(device, disk, "-r", until), re.I):
        raise Failure(f"{disk} has no reservation, so every node can write: run 'clogd-fence --unfence' on each node that runs")
    return read_keys(device, disk, until)


def refuse_unknown_keys(disk: str, keys: set[int]) -> None:
    if keys:
        raise Failure(f"{disk} has the key {min(keys):x}, which is in no node's file: correct the file of the node that uses "
                      "that key, or remove the key")


def fence_by_reservation(device: Device, cluster: Cluster, name: str, until: float) -> str:
    """If the node's key was not registered, the node was either fenced before or writes with another key."""
    key = find_key(device, cluster)
    before = {disk: read_keys(device, disk, until) for disk in device.disks}
    _, output = call(device, "off", until)
    for disk in device.disks:
        keys = read_writers(device, disk, until)
        if key in keys:
            raise Failure(f"{device.agent} has succeeded, but {disk} still has the key {key:x}")
        if key not in before[disk]:
            refuse_unknown_keys(disk, keys - keys_of_others(cluster, name))
    return output


def check_reservation(device: Device, cluster: Cluster, name: str, until: float) -> None:
    key = find_key(device, cluster)
    for disk in device.disks:
        keys = read_writers(device, disk, until)
        if key not in keys and cluster.may_run(name):
            raise Failure(f"the node runs, but {disk} lacks its key {key:x}: correct its file, or run 'clogd-fence --unfence' "
                          "there")
        refuse_unknown_keys(disk, keys - keys_of_others(cluster, name) - {key})


def sysfs_of(disk: str) -> pathlib.Path:
    try:
        number = os.stat(disk).st_rdev
    except OSError as error:
        raise Failure(f"{disk}: {error.strerror}") from None
    return pathlib.Path(BLOCK_DEVICES, f"{os.major(number)}:{os.minor(number)}").resolve()


def devices_below(device: pathlib.Path) -> list[pathlib.Path]:
    return [device.parent] if (device / "partition").exists() else [each.resolve() for each in device.glob("slaves/*")]


def with_all_below(device: pathlib.Path) -> list[pathlib.Path]:
    return [device, *(each for below in devices_below(device) for each in with_all_below(below))]


def is_on(device: pathlib.Path, reserved: set[pathlib.Path]) -> bool:
    below = devices_below(device)
    return device in reserved or (bool(below) and all(is_on(each, reserved) for each in below))


def disks_of_mirrors(node: Node | None, with_unused: bool) -> Iterator[tuple[str, dict[str, Any]]]:
    """Each as a name for messages, and its entry in the status. A mirror counts if it runs here or on that node."""
    for log in read_status().get("logs", []):
        if node and not log["name"] and node.ident not in log["active_on"] + log["unfenced"]:
            continue
        mirror = log["name"] or log["uuid"]
        for number, leg in enumerate(log["legs"], 1):
            if leg["state"] not in ("spare", "not in use") or (with_unused and leg.get("path")):
                yield f"leg {number} of the mirror {mirror}", leg
        if log["log_device"].get("path") and not log["log_device"].get("on_legs"):
            yield f"the log device of the mirror {mirror}", log["log_device"]
        if not log["legs"]:
            yield f"a disk of the mirror {mirror}", {"path": log["name"] and f"/dev/mapper/{log['name']}"}


def check_all_disks_are_reserved(level: Level, node: Node | None, *, with_unused: bool) -> None:
    """The disks of a mirror that does not run here are known only by their WWIDs."""
    devices = level.of_kind(RESERVATION_TOOLS)
    if len(devices) + len(level.of_kind(HARMLESS_AGENTS)) < len(level.devices):
        return
    reserved = {each for device in devices for disk in device.disks for each in with_all_below(sysfs_of(disk))}
    wwids = tuple(filter(None, (read_if_there(each / "device/wwid").strip() for each in reserved)))
    for what, disk in disks_of_mirrors(node, with_unused):
        if not (is_on(sysfs_of(disk["path"]), reserved) if disk.get("path") else disk.get("id", "").startswith(wwids)):
            raise Failure(f"{what} ({disk.get('path') or disk.get('id') or 'unknown here'}) is not among the 'devices', so the "
                          "node could go on writing to that disk")
