# SPDX-License-Identifier: GPL-2.0-or-later
"""The story of scripts/demo: three nodes share a mirror, and its disks fail."""
import contextlib
import shutil
import sys
import textwrap
import time
from typing import Iterator

from lablib.cluster import Lab
from lablib.host.patience import nap
from lablib.labelled import DATA_OFFSET, LabelledMirror
from lablib.legs import copied, start_daemon, wait_degraded
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.clogd import AS_INSTALLED
from lablib.programs.fio import FioHandle
from lablib.scenario import scenario

MODULES = ("dm_zero",)
TEXT_WIDTH = 66
REDRAW_S = 0.5
ENDLESS_S = 3600
WRITES = 20                 # of each node, to see that it goes on
PART_MB = 3                 # of each node
DISKS = {"disk1": "leg0", "disk2": "leg1"}


@contextlib.contextmanager
def step(text: str) -> Iterator[None]:
    """A line: what is being done, then how long it took."""
    print(f"{text:{TEXT_WIDTH}}", end="", flush=True)
    started = time.monotonic()
    yield
    print(f"{time.monotonic() - started:7.1f} s", flush=True)


def fold(text: str) -> list[str]:
    """What a node shows, in lines that fit the terminal."""
    width = shutil.get_terminal_size((160, 0)).columns
    return [part.rstrip() for line in text.splitlines()
            for part in textwrap.wrap(line, width, initial_indent=" ", subsequent_indent="   ", drop_whitespace=False,
                                      break_on_hyphens=False) or [""]]


def run(node: Node, command: str) -> str:
    """No udev runs in a node."""
    result = node.run(f"export DM_DISABLE_UDEV=1\n{command.replace('clogctl', node.lab.binary('clogctl'))}", check=False)
    return result.out + result.err


def show(node: Node, *commands: str) -> None:
    for command in commands:
        print("", *fold(f"{node}# {command}"), *fold(run(node, command)), sep="\n")
    print(flush=True)


def watch(node: Node) -> None:
    """`clogctl status` again and again until all is well: drawn over itself on a terminal, else only the last one."""
    started = time.monotonic()
    drawn = 0
    while True:
        result = node.clogctl_run("status")
        lines = ["", *fold(f"{node}# watch clogctl status"), *fold(result.out)]
        if sys.stdout.isatty():
            lines[1] += f"  ({time.monotonic() - started:.0f} s)"
            if drawn:
                print(f"\033[{drawn}A\033[J", end="")
            drawn = len(lines)
        if drawn or result.status == 0:
            print(*lines, sep="\n", flush=True)
        if result.status == 0:
            assert " healthy " in result.out, result
            print(flush=True)
            return
        nap(REDRAW_S)


def start_writers(lab: Lab, mirror: LabelledMirror) -> tuple[list[VerifiedLoad], list[FioHandle]]:
    """Each node writes and reads back without end, and writes beside that to see how long a write takes."""
    parts = [(node, PART_MB * at) for at, node in enumerate(lab.nodes)]
    loads = [VerifiedLoad(node, mirror.path, at_mb, PART_MB - 1).start() for node, at_mb in parts]
    clocks = [node.start_fio(mirror.path, rw="randwrite", runtime=ENDLESS_S, offset=f"{at_mb + PART_MB - 1}M", size="1M")
              for node, at_mb in parts]
    await_more_writes(loads, WRITES)
    return loads, clocks


def fail_and_return(lab: Lab, mirror: LabelledMirror, disk: str, then: str, *commands: str) -> None:
    """A disk fails on all nodes while they write, and works again."""
    one = lab[1]
    with step("all nodes write, and read back what they have written"):
        loads, clocks = start_writers(lab, mirror)
    before = copied(mirror)
    print(f"\nNow {disk} FAILS on all nodes. They go on without it:", flush=True)
    lab.each(lambda node: node.dm_fail(disk))
    wait_degraded(mirror)
    await_more_writes(loads, WRITES)
    show(one, "clogctl status")
    lab.each(lambda node: node.dm_undelay(disk, DISKS[disk]))
    print(then, flush=True)
    if commands:
        show(one, *commands)
    watch(one)
    missed, regions = copied(mirror) - before, mirror.status(one)["regions"]
    waited_s = max(clock.stop().longest_write_s for clock in clocks)
    with step("reading on each node what another one wrote, and comparing"):
        stop_loads(loads)
    print(f"No write failed or was lost; the longest one took {waited_s:.1f} s. Only what {disk} missed\n"
          f"was copied to it: {missed} of {regions} regions.\n")


def tell(lab: Lab) -> None:
    one = lab[1]
    with step("booting 3 nodes, until Corosync is quorate"):
        lab.boot()
    with step("starting clogd on each"):
        lab.each(lambda node: start_daemon(node, options=AS_INSTALLED))
    for disk, below in DISKS.items():
        lab.each(lambda node, disk=disk, below=below: node.dm_linear(disk, below))
    mirror = LabelledMirror(lab, "demo", [f"/dev/mapper/{disk}" for disk in DISKS])
    show(one, f"clogctl create demo {' '.join(mirror.legs)}")
    print("All nodes have the mirror now. These disks cannot zero themselves, so disk1 is copied to disk2.")
    watch(one)

    fail_and_return(lab, mirror, "disk2", "disk2 works again. clogd uses it when it has worked for 30 s.")
    fail_and_return(lab, mirror, "disk1", "disk1 works again. This time an administrator does not want to wait.",
                    "clogctl leg demo return 1")
    show(one, "clogctl down demo", "clogctl examine")
    with step("comparing the data on the two disks, byte by byte"):
        mirror.assert_same_data(DATA_OFFSET)
    print(f"The data on the disks is identical: {(lab.disks.sizes['leg0'] - DATA_OFFSET) >> 20} MB.")


@scenario(nodes=3, modules=MODULES, timeout=300, default=False, tags=("qemu",))
def demo_story(lab: Lab) -> None:
    """What scripts/demo shows: each leg of a new mirror fails under writes, and returns."""
    with open(lab.rundir.file("demo.log"), "w", encoding="utf-8") as log, contextlib.redirect_stdout(log):
        tell(lab)
