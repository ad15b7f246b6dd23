# SPDX-License-Identifier: GPL-2.0-or-later
"""The own target in a kernel that fails allocations on purpose. These scenarios need that of tests/lab/checked-kernel."""
import contextlib
from typing import Iterator

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.load import await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.own_target import NEEDS, WRITES, create, end, target_loaded

CHECKED = NEEDS | {"nodes": 2, "tags": ("labelled", "checked"), "timeout": 600}
DEBUG = "/sys/kernel/debug"
ALLOCATORS = ("failslab", "fail_page_alloc")

# Loads the live table again, and lets the kernel fail its first allocation for that, then its second, and so on.
# Prints how many of the loads have failed. The numbers are those of linux/dm-ioctl.h.
LOAD_WITH_FAILURES = """
import fcntl, os, struct, subprocess
TABLE_LOAD, TABLE_CLEAR = 0xC138FD09, 0xC138FD0A
_, length, kind, words = subprocess.check_output(["dmsetup", "table", "data"]).strip().split(b" ", 3)
target = struct.pack("QQiI16s", 0, int(length), 0, 0, kind) + words
request = (struct.pack("6I4xI4x4xQ128s129s7x", 4, 0, 0, 4096, 312, 1, 0, 0, b"data", b"") + target).ljust(4096, bytes(1))
control = os.open("/dev/mapper/control", os.O_RDWR)
countdown = os.open("/proc/thread-self/fail-nth", os.O_RDWR)
failures = 0
for nth in range(1, 10000):
    buffer = bytearray(request)
    os.pwrite(countdown, str(nth).encode(), 0)
    try:
        fcntl.ioctl(control, TABLE_LOAD, buffer)
    except OSError:
        failures += 1
    left = int(os.pread(countdown, 16, 0))
    os.pwrite(countdown, b"0", 0)
    fcntl.ioctl(control, TABLE_CLEAR, bytearray(request))
    if left:
        break
print(failures)
"""


def set_allocators(node: Node, **values: object) -> None:
    node.run(f"mountpoint -q {DEBUG} || mount -t debugfs none {DEBUG}")
    node.run(" && ".join(f"echo {value} >{DEBUG}/{allocator}/{name.replace('_', '-')}"
                         for allocator in ALLOCATORS for name, value in values.items()))
    node.run(f"echo 0 >{DEBUG}/fail_page_alloc/min-order")


@contextlib.contextmanager
def quick_allocations_fail(lab: Lab, percent: int) -> Iterator[None]:
    """Those that may not wait for memory. The target has to use its reserves then.

    They fail in all threads, but not in interrupts, where the target allocates nothing. Without memory for a packet, the network
    driver of User-Mode Linux writes 64 KiB behind its spare buffer (drop_skb in arch/um/drivers/net_kern.c has no MAC header)."""
    times = 10 ** 9
    lab.each(lambda node: node.run("for task in /proc/[0-9]*/task/*; do echo 1 >$task/make-it-fail; done; true"))
    lab.each(lambda node: set_allocators(node, verbose=0, ignore_gfp_wait="Y", task_filter="Y", times=times, probability=percent))
    yield
    lab.each(lambda node: set_allocators(node, probability=0))
    for node in lab.nodes:
        failed = [times - int(node.run(f"cat {DEBUG}/{allocator}/times").out) for allocator in ALLOCATORS]
        lab.note(f"{node}: {failed[0]} objects and {failed[1]} pages were refused")
        assert min(failed) > 0


@scenario(**CHECKED)
def own_target_writes_while_allocations_fail(lab: Lab) -> None:
    """Small and large writes continue, and a leg is dropped and resynced. No I/O fails, and the legs are equal."""
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        loads = start_loads(lab.nodes, mirror.path)
        with quick_allocations_fail(lab, 10):
            await_more_writes(loads, WRITES)
            lab[1].run(f"seq 4 | xargs -P 4 -I @ dd if=/dev/urandom of={mirror.path} bs=2M count=1 seek=2@ oflag=direct", 120)
            lab[1].dm_fail("dleg0")
            wait_until(lambda: mirror.status(lab[1])["degraded"], "the leg is dropped", 60)
            await_more_writes(loads, WRITES)
            lab[1].dm_undelay("dleg0", "leg0", SECTORS_PER_MB)
            mirror.wait_complete()
        stop_loads(loads)
        end(mirror)


@scenario(**CHECKED)
def own_target_is_loaded_while_allocations_fail(lab: Lab) -> None:
    """Each allocation of a table's constructor fails once. The live table is not disturbed."""
    node = lab[1]
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        set_allocators(node, verbose=0, ignore_gfp_wait="N")
        failures = int(node.run(f"python3 - <<'END'\n{LOAD_WITH_FAILURES}\nEND", 400).out)
        lab.note(f"{failures} loads have failed")
        assert failures > 10
        mirror.write(node)
        mirror.verify(lab[2])
        end(mirror)
