# SPDX-License-Identifier: GPL-2.0-or-later
"""The log of a labelled mirror is on all its legs, so whichever is lost, it gets only the difference when it is back."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SLOTS_REST_S, wait_until
from lablib.labelled import DATA_OFFSET, LOG_OFFSET, MB, LabelledMirror, connect_all, must, spoil_block
from lablib.legs import LEGS, SOON, copied, lasting_state, start_daemon, start_daemons_anew, wait_degraded
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.labelled import fail_leg, mend_leg

THREE = ("leg0", "leg1", "leg2")
NEEDS = {"nodes": 3, "disks": dict.fromkeys(THREE, "131M"), "modules": ("dm_zero",), "tags": ("labelled", "log-copies"),
         "timeout": 240}
REGION = MB // 2
BUSY_FROM, BUSY_BYTES = 64 * MB, 24 * MB
MARKED_AROUND = 64 * MB                     # random writes may have that much marked: see mark-ahead in clogd.conf(5)
FEW = (MARKED_AROUND + 8 * MB) // REGION    # with what the nodes write otherwise, of 255
BITMAP = MB + LOG_OFFSET + 1024


def create(lab: Lab, legs: Sequence[str] = LEGS) -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, SOON)
    began = time.monotonic()
    connect_all(lab, legs)
    mirror = LabelledMirror(lab, legs=legs).create()
    mirror.wait_complete(len(legs))
    mirror.write(lab[1])
    time.sleep(max(0.0, began + SLOTS_REST_S - time.monotonic()))
    return mirror


def write_from_slot(mirror: LabelledMirror, node: Node) -> None:
    """20 blocks per second, until the node loses power."""
    node.start_fio(mirror.path, rw="randwrite", offset=BUSY_FROM, size=BUSY_BYTES, rate_iops=20, runtime=600)
    wait_until(lambda: mirror.status(node)["counters"]["slot_writes"] > 0, f"{node} uses its slot")


def lose_power(lab: Lab, legs: Sequence[str]) -> None:
    """The nodes come back with these disks."""
    lab.power_off()
    boot(lab, legs)


def boot(lab: Lab, legs: Sequence[str], nodes: Sequence[Node] | None = None) -> None:
    lab.boot()
    connect_all(lab, legs, nodes)
    lab.each(lambda node: start_daemon(node, lasting_state, SOON), nodes)


def assert_equal(mirror: LabelledMirror, legs: Sequence[str] = LEGS) -> None:
    mirror.lab.each(mirror.verify)
    mirror.down()
    for leg in legs[1:]:
        mirror.assert_same_data(disks=(legs[0], leg))


def assert_got_the_difference(mirror: LabelledMirror, legs: Sequence[str] = LEGS, before: int = 0) -> None:
    mirror.wait_complete(len(legs))
    regions = copied(mirror) - before
    mirror.lab.note(f"{regions} of {mirror.status(mirror.nodes[0])['regions']} regions were copied")
    assert 0 < regions <= FEW
    assert_equal(mirror, legs)


def has_log_on_legs(mirror: LabelledMirror) -> bool:
    statuses = [mirror.status(node) for node in mirror.nodes]
    return all(status["log_device"].get("on_legs") and not status["log_device"]["in_memory"] and status["state"] == "active"
               and not status["changing_legs"] for status in statuses)


@scenario(**NEEDS, variants={"first": {"lost": "leg0"}, "second": {"lost": "leg1"},
                             "then-all-power": {"lost": "leg0", "blackout": True}}, only_in_full=("second",))
def node_dies_with_a_leg(lab: Lab, lost: str, blackout: bool = False) -> None:
    """As when a site is lost. The dead node's last marks are only in its slot, which the other leg has too."""
    mirror = create(lab)
    survivors = lab.nodes[:2]
    before = copied(mirror, survivors)
    write_from_slot(mirror, lab[3])
    lab[3].power_off()
    lab.each(lambda node: node.dm_fail(f"d{lost}"), survivors)
    mirror.write(lab[1])
    wait_degraded(mirror, survivors)
    if blackout:
        lose_power(lab, [leg for leg in LEGS if leg != lost])
        mirror.up()
        connect_all(lab, [lost])
    else:
        lab.note(lab[1].clogctl_run("status", "data").out)
        boot(lab, LEGS, [lab[3]])
        mend_leg(lab, lost)
        mirror.up()
    assert_got_the_difference(mirror, before=0 if blackout else before)


@scenario(**NEEDS, variants={"first": {"absent": "leg0"}, "second": {"absent": "leg1"}}, only_in_full=("second",))
def crash_is_followed_by_a_start_without_a_leg(lab: Lab, absent: str) -> None:
    """All nodes lose power while one is writing, and that disk comes back later."""
    mirror = create(lab)
    write_from_slot(mirror, lab[2])
    lose_power(lab, [leg for leg in LEGS if leg != absent])
    mirror.up()
    mirror.write(lab[3])
    connect_all(lab, [absent])
    assert_got_the_difference(mirror)


@scenario(**NEEDS)
def node_dies_while_a_leg_is_missing(lab: Lab) -> None:
    """Its regions stay out of sync until the leg is back. Meanwhile only the first write to each of them waits for a mark."""
    def count_first_writes() -> int:
        counters = mirror.status(lab[1])["counters"]
        return counters["marks"] - counters["marks_retained"]

    mirror = create(lab)
    fail_leg(mirror, "leg1")
    area = {"rw": "randwrite", "offset": BUSY_FROM, "size": 4 * MB}
    lab[3].start_fio(mirror.path, **area, rate_iops=100, runtime=600)
    wait_until(lambda: {"node": 3, "regions": 4 * MB // REGION} in mirror.status(lab[1])["marked"], "node 3 writes all of it")
    lab[3].power_off()
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] < status["regions"], "its regions are out of sync")
    before = count_first_writes()
    lab[1].fio(mirror.path, **area)
    first_writes = count_first_writes() - before
    lab.note(f"{first_writes} of {4 * MB // 4096} writes waited for a mark")
    assert first_writes <= 2 * 4 * MB // REGION
    before = copied(mirror, lab.nodes[:2])
    boot(lab, LEGS, [lab[3]])
    mend_leg(lab, "leg1")
    mirror.up()
    assert_got_the_difference(mirror, before=before)


@scenario(**NEEDS, default=False)
def third_leg_is_missing_over_a_power_failure(lab: Lab) -> None:
    """The two other legs keep what it lacks."""
    mirror = create(lab, THREE)
    fail_leg(mirror, "leg2")
    mirror.write(lab[2])
    lose_power(lab, LEGS)
    mirror.up()
    mirror.write(lab[3])
    connect_all(lab, ["leg2"])
    assert_got_the_difference(mirror, THREE)


@scenario(**NEEDS)
def log_area_fails_or_is_damaged(lab: Lab) -> None:
    """A bad sector there takes its leg out of use, and nothing else. A bitmap that has lost its marks is repaired."""
    mirror = create(lab)
    assert "nothing to do" in must(lab[1], "leg", "data", "replace", "log", mirror.legs[1]).out
    lab.note(lab[1].clogctl("status") + lab[1].clogctl("status", "data") + lab[1].clogctl("examine"))
    lab.each(lambda node: spoil_block(node, "leg0", LOG_OFFSET))
    mirror.write(lab[2])
    wait_degraded(mirror)
    assert [leg["state"] for leg in mirror.status(lab[1])["legs"]] == ["not in use", "in use"]
    wait_until(lambda: has_log_on_legs(mirror), "the log is on the other leg")
    lab.note(lab[1].all_clogd_logs()[-1500:])
    mend_leg(lab, "leg0")
    mirror.wait_complete()

    write_from_slot(mirror, lab[2])
    mirror.write(lab[1])
    lab.power_off()
    lab.disks.write("leg1", MB + DATA_OFFSET + (len(mirror.written) - 1) * MB, bytes(4096))   # as if that write was cut short
    lab.disks.write("leg0", BITMAP, b"\xff" * 32)
    boot(lab, LEGS)
    mirror.up()
    assert_got_the_difference(mirror)
    assert lab.disks.read("leg0", BITMAP, 32) == lab.disks.read("leg1", BITMAP, 32)


def bytes_moved(lab: Lab, disk: str) -> int:
    """Read and written by all nodes."""
    lines = lab.each(lambda node: node.run(f"cat /sys/dev/block/$(stat -L -c %Hr:%Lr /dev/mapper/d{disk})/stat").out.split())
    return sum(int(line[2]) + int(line[6]) for line in lines) * 512


@scenario(**NEEDS | {"nodes": 2, "disks": dict.fromkeys(LEGS, "512G")})
def failing_leg_of_a_large_mirror_costs_no_whole_bitmap(lab: Lab) -> None:
    """The bitmap has 16 MiB. Only the blocks of what the leg misses are written, and they are enough after a power failure."""
    far_apart = [gigabytes << 30 for gigabytes in (1, 100, 300, 500)]

    def write(node: Node, offsets: Sequence[int]) -> None:
        for offset in offsets:
            node.run(f"dd if=/dev/urandom of={mirror.path} bs=4k seek={offset // 4096} count=1 oflag=direct")

    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab).create("--nosync", "--region-size", "4K")
    write(lab[1], far_apart)
    mirror.wait_complete()
    lab.each(lambda node: node.dm_fail("dleg0"))
    before = bytes_moved(lab, "leg1")
    write(lab[2], far_apart[:2])
    wait_degraded(mirror)
    write(lab[1], far_apart[2:])
    moved = bytes_moved(lab, "leg1") - before
    lab.note(f"{moved / MB:.1f} MiB were read and written")
    assert moved < 8 * MB
    lose_power(lab, LEGS)
    mirror.up()
    mirror.wait_complete()
    assert 0 < copied(mirror) < 10000
    data_offset = MB + next(disk["data_offset"] for disk in lab[1].clogctl("examine", "--json")["disks"])
    for offset in far_apart:
        first, second = (lab.disks.read(leg, data_offset + offset, 4096) for leg in LEGS)
        assert first == second and any(first), offset
