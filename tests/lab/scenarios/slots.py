# SPDX-License-Identifier: GPL-2.0-or-later
"""First writes that wait only for the node's slot on the log device: no failure loses their marks."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SLOTS_REST_S, ClusterMirror, assert_replicas_agree, start_daemons, wait_until
from lablib.effort import Rounds
from lablib.legs import copied
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.node_death import LATE_LEG, REPAIR_S, TRIES_PER_KILL
from scenarios.upgrade import await_slot_writes

TAGS = ("slots",)
OPTIONS = "--mark-ahead 0 --window 16"      # so that nearly every write is a first one
REGION_BYTES = 16384
REGIONS = 4096
LEG_DELAY_MS = 20                           # less than marks may be late


def create(lab: Lab, **options) -> ClusterMirror:
    """A mirror in sync, whose daemons may use their slots."""
    start_daemons(lab, OPTIONS)
    rested = time.monotonic() + SLOTS_REST_S
    lab.each(lambda node: node.dm_linear("late", "leg1"))
    mirror = ClusterMirror(lab, legs=["leg0", LATE_LEG], region_size=REGION_BYTES // 512, **options).create()
    mirror.wait_in_sync()
    time.sleep(max(0.0, rested - time.monotonic()))
    return mirror


def write_and_die(lab: Lab, mirror: ClusterMirror, nodes: Sequence[Node]) -> int:
    """Pulls their plugs under scattered writes. How many regions differ then that the bitmap calls clean."""
    for node in nodes:
        node.dm_slow_down("late", "leg1", LEG_DELAY_MS)
        node.start_fio(mirror.path, rw="randwrite", numjobs=4, runtime=300, offset=f"{20 * (node.ident - 1)}M",
                       size="5M", offset_increment="5M")
    await_slot_writes(mirror, nodes)
    lab.each(Node.power_off, nodes)
    log = lab.read_log(regions=REGIONS)
    assert log.region_count == 0, "a reader that does not know slots would trust the bitmap"
    return len({offset // REGION_BYTES for offset in lab.compare("leg0", "leg1")} & log.clean)


def come_back(lab: Lab, mirror: ClusterMirror, nodes: Sequence[Node]) -> None:
    lab.boot()
    lab.each(lambda node: (node.start_clogd(OPTIONS), node.dm_linear("late", "leg1")), nodes)
    lab.each(mirror.create_on, nodes)
    mirror.wait_in_sync()


@scenario(tags=TAGS, timeout=90, rounds=Rounds(default=1, full=10, timeout_s=180), default=False)
def node_dies_with_marks_in_its_slot(lab: Lab, rounds: int) -> None:
    """The legs differ where the bitmap says clean: the others read the slot, and resync little more than that."""
    mirror = create(lab)
    hidden, resynced, seconds = [], [], []
    while sum(map(bool, hidden)) < rounds:
        assert len(hidden) <= TRIES_PER_KILL * rounds, f"regions that only the slot named: {hidden}"
        victim = lab.nodes[len(hidden) % lab.node_count]
        survivors = [node for node in lab.nodes if node is not victim]
        before = copied(mirror, survivors)
        hidden.append(write_and_die(lab, mirror, [victim]))
        lab.wait_quorate([node.ident for node in survivors])
        changed = time.monotonic()
        wait_until(lambda: not lab.compare("leg0", "leg1"), "identical legs", REPAIR_S)
        seconds.append(time.monotonic() - changed)
        come_back(lab, mirror, [victim])
        resynced.append(copied(mirror, survivors) - before)
        assert resynced[-1] < REGIONS // 4, resynced
    lab.note(f"regions that differed and were clean in the bitmap: {hidden}; resynced: {resynced}; "
             f"identical at most {max(seconds):.1f} s after the membership change")
    assert_replicas_agree(lab)
    mirror.end()


@scenario(tags=TAGS, timeout=90, rounds=Rounds(default=1, full=10, timeout_s=180))
def power_fails_with_marks_in_all_slots(lab: Lab, rounds: int) -> None:
    """The first node that is back reads the slots. The kernel's own log, which cannot, resyncs everything."""
    mirror = create(lab)
    hidden, resynced = [], []
    while sum(map(bool, hidden)) < rounds:
        assert len(hidden) <= TRIES_PER_KILL * rounds, f"regions that only slots named: {hidden}"
        hidden.append(write_and_die(lab, mirror, lab.nodes))
        crashed_log = lab.disks.read("log")
        come_back(lab, mirror, lab.nodes)
        lab.assert_same("leg0", "leg1")
        resynced.append(copied(mirror, lab.nodes))
        assert resynced[-1] < REGIONS // 2, resynced
    lab.note(f"regions that differed and were clean in the bitmap: {hidden}; resynced: {resynced}")
    mirror.end()

    lab.disks.write("log", 0, crashed_log)
    lab.disks.write("leg1", (REGIONS - 1) * REGION_BYTES, b"nobody has written this")
    lab[1].mirror_create("own", log="disk", region_size=REGION_BYTES // 512)
    lab[1].wait_in_sync("own")
    lab[1].dm_remove("own")
    lab.assert_same("leg0", "leg1")


def writes_go_on(mirror: ClusterMirror, loads: list[VerifiedLoad], node: Node) -> None:
    mirror.wait_active(node)
    await_more_writes(loads, 100)
    mirror.wait_in_sync()


@scenario(tags=TAGS, timeout=300, default=False)
def daemons_end_while_slots_are_used(lab: Lab) -> None:
    """One is killed and stays away, and one is back at once."""
    mirror = create(lab)
    writer = lab[mirror.status(lab[1])["log_writer"]]
    second, third = [node for node in lab.nodes if node is not writer]
    loads = start_loads(lab.nodes, mirror.path, size_mb=8)
    before = copied(mirror, [writer, third])
    await_slot_writes(mirror, lab.nodes)
    mirror.assert_equal_legs()

    await_slot_writes(mirror, [second])
    second.kill_clogd()
    wait_until(lambda: f"the slot of node {second.ident} names" in writer.clogd_log(), "the log writer reads the slot")
    await_slot_writes(mirror, [writer, third])
    second.start_clogd(OPTIONS)
    writes_go_on(mirror, loads, second)
    assert copied(mirror, [writer, third]) == before, "a daemon's death needs no resync"

    await_slot_writes(mirror, [writer])
    writer.kill_clogd()
    writer.start_clogd(OPTIONS)
    writes_go_on(mirror, loads, writer)

    stop_loads(loads)
    assert_replicas_agree(lab)
    mirror.remove()
    lab.assert_same("leg0", "leg1")
