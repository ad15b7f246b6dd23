# SPDX-License-Identifier: GPL-2.0-or-later
"""The instructions that one request takes on Debian's kernel, with disks in memory.

QEMU advances the node's clock by 1 ns for each instruction, whatever the host does. So the time of a request is its count,
with the share of the daemon and of all other threads. This overstates copies, because the emulated processor moves few bytes
for each instruction, and it shows nothing of locks and caches.
"""
import contextlib
import functools
from typing import Callable, ContextManager, Iterator

from lablib.cluster import Lab
from lablib.labelled import LabelledMirror, connect, must
from lablib.legs import start_daemon
from lablib.node import Node
from lablib.programs.kernel_module import load_module, load_target, unload_module, unload_target
from lablib.programs.stripe import node_program

MODULES = ("dm-zero", "raid1")
DISK_KIB = 128 * 1024
DISKS = ("/dev/mapper/dram0", "/dev/mapper/dram1")
# A label, and the arguments of request_loop around the path.
REQUESTS = (("write 4 KiB", "write", "4096 5000"), ("read 4 KiB", "read", "4096 5000"),
            ("write 256 KiB", "write", "262144 300"), ("read 256 KiB", "read", "262144 300"))
LOOP_S = 600
Loader = Callable[[Lab, list[Node]], None]


@contextlib.contextmanager
def _one_disk(_: Lab) -> Iterator[str]:
    yield DISKS[0]


@contextlib.contextmanager
def _linear(lab: Lab) -> Iterator[str]:
    """Shows what one more device costs."""
    yield lab[1].dm_create("linear", f"0 {lab[1].device_sectors(DISKS[0])} linear {DISKS[0]} 0")
    lab[1].run("dmsetup remove --retry linear")


@contextlib.contextmanager
def _md(lab: Lab) -> Iterator[str]:
    """RAID 1 with a bitmap is the way of Cluster MD's requests."""
    lab[1].run(f"mdadm --create /dev/md0 --run --quiet --metadata=1.2 --level=1 --raid-devices=2 --bitmap=internal "
               f"--assume-clean {' '.join(DISKS)}")
    yield "/dev/md0"
    lab[1].run(f"mdadm --stop --quiet /dev/md0 && mdadm --zero-superblock {' '.join(DISKS)}")


@contextlib.contextmanager
def _labelled(lab: Lab) -> Iterator[str]:
    mirror = LabelledMirror(lab, "m", DISKS).create("--nosync")
    mirror.wait_complete()
    yield mirror.path
    must(lab[1], "destroy", "--force", "m")


@contextlib.contextmanager
def _with_module(load: Loader, unload: Loader, lab: Lab) -> Iterator[str]:
    load(lab, lab.nodes)
    with _labelled(lab) as path:
        yield path
    unload(lab, lab.nodes)


DEVICES: dict[str, Callable[[Lab], ContextManager[str]]] = {
    "disk": _one_disk, "linear": _linear, "md": _md,
    "labelled-target": functools.partial(_with_module, load_target, unload_target),
    "labelled-module": functools.partial(_with_module, load_module, unload_module), "labelled": _labelled}


def _make_disks(node: Node) -> None:
    """Each below one linear device, as a multipath device would be."""
    node.run(f"modprobe brd rd_nr=2 rd_size={DISK_KIB}")
    for disk in ("ram0", "ram1"):
        connect(node, disk, device=f"/dev/{disk}")


def count(lab: Lab, names: list[str], tell: Callable[[str], None]) -> dict[str, dict[str, int]]:
    """For each of these DEVICES and each of the REQUESTS. The lab has one node, which counts instructions."""
    node = lab[1]
    loop = node_program(lab.rundir, "request_loop")
    counts = {}
    _make_disks(node)
    start_daemon(node, options="--standalone")
    for name in names:
        tell(name)
        with DEVICES[name](lab) as path:
            counts[name] = {label: int(node.run(f"{loop} {action} {path} {sizes}", timeout=LOOP_S).out)
                            for label, action, sizes in REQUESTS}
    return counts


def write(counts: dict[str, dict[str, int]]) -> str:
    def cell(name: str, label: str) -> str:
        ratio = f" ({counts[name][label] / counts['md'][label]:.2f})" if "md" in counts else ""
        return f"{counts[name][label]:,}{ratio}"

    rows = [["instructions (MD = 1)", *counts], *([label, *(cell(name, label) for name in counts)] for label, _, _ in REQUESTS)]
    return "".join(f"{row[0]:22}" + "".join(f"{text:>18}" for text in row[1:]) + "\n" for row in rows)
