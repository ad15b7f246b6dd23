# SPDX-License-Identifier: GPL-2.0-or-later
"""Disks of a mirror fail, and something else fails as well: a node, a daemon, quorum, another disk, or the power of all."""
import random
import re
import statistics
import time

from lablib.cluster import Lab
from lablib.clustered import assert_replicas_agree, stripes_for, verify_on_another_node, wait_until
from lablib.effort import Repeat, Rounds
from lablib.host.channel import Handle
from lablib.host.patience import nap
from lablib.legs import (LEGS, SOON, ManagedMirror, copied, fail_disk, helpers, lasting_state, leg_of, mend_disk,
                         prepare, start_daemon, take_back, wait_degraded, wait_well)
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.stripe import DEPTH
from lablib.scenario import scenario

TAGS = ("legs", "leg-outages")
MODULES = ("dm_zero",)
LOG_DEVICE = "/dev/mapper/dlog"
LATE_MS = 300
STRIPE_MB = 2
CHANGE_S = 0.6          # all nodes have changed to other legs by then, as a rule
FREE_MB = 8             # into each node's part, behind what is verified
HELD_S = 5
WRITES_PER_S = 20       # a stripe takes 25 s: its disk fails meanwhile
SAID_S = 10             # all nodes say by then that writes wait
NO_LEG = "no leg with all data works"
PASSED = "a leg had errors and works again"
CRITICAL = 2


def create(lab: Lab, **options) -> ManagedMirror:
    mirror = ManagedMirror(lab, **options).create()
    mirror.wait_in_sync()
    wait_well(mirror)
    return mirror


def finish(lab: Lab, mirror: ManagedMirror) -> None:
    assert_replicas_agree(lab)
    mirror.end()


def power_on(lab: Lab, disks: tuple[str, ...], failing: str = "") -> None:
    """What was off boots, with its daemon and disks, and without the mirror."""
    off = [node for node in lab.nodes if not node.is_up]
    lab.boot()
    lab.each(lambda node: start_daemon(node, lasting_state), off)
    for disk in disks:
        lab.each(lambda node, disk=disk: node.dm_linear(f"d{disk}", disk), off)
    if failing:
        fail_disk(lab, failing, off)


def log_says_clean(lab: Lab) -> bool:
    log = lab.read_log()
    return 0 < len(log.clean) == log.region_count


def longest_first_write_s(lab: Lab, mirror: ManagedMirror) -> float:
    """All nodes write to regions that nobody has marked: the log device has to be told."""
    results = lab.each(lambda node: node.fio(mirror.path, offset=f"{20 * (node.ident - 1) + FREE_MB}M", size="1M"))
    assert not any(result.error for result in results), "an I/O error"
    return max(result.longest_write_s for result in results)


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=120))
def log_device_fails_and_returns(lab: Lab, rounds: int) -> None:
    """All write on without it. It comes back empty, and is written anew."""
    prepare(lab, options=SOON)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = create(lab, logdev=LOG_DEVICE)
    pauses = []
    for _ in range(rounds):
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, 10)
        fail_disk(lab, "log")
        pauses.append(longest_first_write_s(lab, mirror))
        wait_degraded(mirror)
        await_more_writes(loads, 4 * DEPTH)
        for node in lab.nodes:
            told = node.clogctl_run("status")
            assert told.status == 1 and "the log device failed" in told.out, told
        lab.disks.write("log", 0, bytes(lab.disks.sizes["log"]))
        mend_disk(lab, "log")
        wait_well(mirror)
        await_more_writes(loads, 4 * DEPTH)
        stop_loads(loads)
    lab.note(f"a write waited {max(pauses):.2f} s at most")
    finish(lab, mirror)
    assert log_says_clean(lab), f"{len(lab.read_log().clean)} regions are clean"


def write_unequal_legs(lab: Lab, mirror: ManagedMirror) -> None:
    """All nodes lose their power while the second leg is late."""
    lab.each(lambda node: node.dm_slow_down("dleg1", "leg1", LATE_MS))
    for node in lab.nodes:
        node.start_fio(mirror.path, rw="randwrite", iodepth=8, ioengine="libaio", offset=f"{20 * (node.ident - 1) + FREE_MB}M",
                       size="4M", runtime=300)
    lab.each(lambda node: node.start_await_writes(mirror.name, node.writes_done(mirror.name) + DEPTH).wait())
    lab.power_off()
    assert lab.compare(*LEGS), "the legs are equal: this proves nothing"


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=180), default=False)
def log_device_that_missed_writes_is_not_trusted(lab: Lab, rounds: int) -> None:
    """It fails, all write on and lose their power, and it is back and says that all is clean: everything is copied."""
    prepare(lab, state=lasting_state)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = create(lab, logdev=LOG_DEVICE)
    for turn in range(rounds):
        wait_until(lambda: mirror.status(lab[1])["dirty"] == 0, "nothing is marked")
        regions = mirror.status(lab[1])["regions"]
        # Nothing waits for clean bits, so they are written up to a second later.
        wait_until(lambda: log_says_clean(lab), "the log device says so")
        fail_disk(lab, "log")
        stripes = stripes_for(lab, mirror.path, STRIPE_MB, first_number=10 * turn)
        lab.each(lambda node: stripes[node.ident].write(node))
        wait_degraded(mirror)
        write_unequal_legs(lab, mirror)
        assert log_says_clean(lab), f"{len(lab.read_log().clean)} regions are clean"
        power_on(lab, (*LEGS, "log"))
        mirror.create()
        verify_on_another_node(lab, stripes)
        wait_well(mirror)
        assert copied(mirror) >= regions, f"only {copied(mirror)} of {regions} regions were copied"
        verify_on_another_node(lab, stripes)
    finish(lab, mirror)


def start_await_change(node: Node, mirror: ManagedMirror) -> Handle:
    """A command that ends when the node begins to change to other legs."""
    return node.start(f"until grep -qsx '{mirror.name}-clogd-write' /sys/block/dm-*/dm/name; do sleep 0.02; done")


def bring_back(lab: Lab, mirror: ManagedMirror, loads: list[VerifiedLoad], failing: str) -> None:
    """What was off writes again, without the leg as the others do."""
    lost = [load for load in loads if not load.node.is_up]
    power_on(lab, LEGS, failing)
    lab.each(mirror.create_on, [load.node for load in lost])
    for load in lost:
        load.start()


def lose_node(lab: Lab, mirror: ManagedMirror, victim: Node, loads: list[VerifiedLoad], failing: str) -> None:
    """The others go on without it; then it is back."""
    victim.power_off()
    others = [load for load in loads if load.node is not victim]
    lab.wait_quorate([load.node.ident for load in others])
    await_more_writes(others, 4 * DEPTH)
    bring_back(lab, mirror, loads, failing)


def assert_waits_for_quorum(nodes: list[Node], loads: list[VerifiedLoad]) -> None:
    """As these nodes say; and none of their reads and writes has failed."""
    for node in nodes:
        wait_until(lambda node=node: "NOT quorate" in node.clogctl_run("status").out, f"{node} waits for quorum")
    assert not any(load.command.poll() for load in loads if load.node in nodes), "a write or a read failed"


def lose_most_nodes(lab: Lab, mirror: ManagedMirror, survivor: Node, loads: list[VerifiedLoad], failing: str) -> None:
    """One is left and waits for them; then they are back."""
    lab.each(lambda node: node.power_off(), [node for node in lab.nodes if node is not survivor])
    lab.wait_inquorate([survivor.ident])
    assert_waits_for_quorum([survivor], loads)
    bring_back(lab, mirror, loads, failing)


def lose_network(lab: Lab, _mirror: ManagedMirror, _victim: Node, loads: list[VerifiedLoad], _failing: str) -> None:
    """No node reaches another one, and all wait; then all are back."""
    lab.partition(*([node.ident] for node in lab.nodes))
    lab.wait_inquorate([node.ident for node in lab.nodes])
    assert_waits_for_quorum(lab.nodes, loads)
    lab.heal()
    lab.wait_quorate()


def lose_daemon(_lab: Lab, _mirror: ManagedMirror, victim: Node, _loads: list[VerifiedLoad], _failing: str) -> None:
    victim.kill_clogd()
    start_daemon(victim, lasting_state)


def reload_table(_lab: Lab, mirror: ManagedMirror, victim: Node, _loads: list[VerifiedLoad], _failing: str) -> None:
    mirror.reload_on(victim)


def reload_all_tables(lab: Lab, mirror: ManagedMirror, _victim: Node, _loads: list[VerifiedLoad], _failing: str) -> None:
    lab.each(mirror.reload_on)


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=180),
          variants={"a-node-dies": {"lose": lose_node}, "a-daemon-is-killed": {"lose": lose_daemon},
                    "most-nodes-die": {"lose": lose_most_nodes}, "the-network-fails": {"lose": lose_network},
                    "a-table-is-reloaded": {"lose": reload_table}, "all-tables-are-reloaded": {"lose": reload_all_tables}},
          default=False)
def legs_change_while(lab: Lab, lose, rounds: int) -> None:
    """A leg fails, and something else fails or tables are reloaded while all change legs: all go on, and take it back."""
    prepare(lab, state=lasting_state)
    mirror = create(lab)
    chance = random.Random(rounds)
    for turn in range(rounds):
        victim, failing = lab.nodes[turn % lab.node_count], turn % len(LEGS)
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, 10)
        change = start_await_change(victim, mirror)
        fail_disk(lab, LEGS[failing])
        change.wait()
        time.sleep(chance.uniform(0, CHANGE_S))
        lose(lab, mirror, victim, loads, LEGS[failing])
        await_more_writes(loads, 4 * DEPTH)
        wait_degraded(mirror)
        mend_disk(lab, LEGS[failing])
        take_back(mirror, lab[1], failing + 1)
        stop_loads(loads)
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=120), default=False)
def different_legs_fail_on_different_nodes(lab: Lab, rounds: int) -> None:
    """One leg stays in use. Who does not reach it waits, without an error, until it does; the others write on."""
    prepare(lab)
    mirror = create(lab)
    for turn in range(rounds):
        losers = [lab.nodes[(turn + at) % lab.node_count] for at in range(len(LEGS))]
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, 10)
        lab.each(lambda node: node.dm_fail(f"d{LEGS[losers.index(node)]}"), losers)
        wait_degraded(mirror)
        staying = next(at for at in range(len(LEGS)) if leg_of(mirror, lab[1], at + 1)["state"] == "in use")
        missing = 1 - staying
        waiting = losers[staying]
        await_more_writes([load for load in loads if load.node is not waiting], 4 * DEPTH)
        nap(HELD_S)
        assert not any(load.command.poll() for load in loads), "a write or a read failed"
        for node in lab.nodes:
            told = node.clogctl_run("status")
            # The leg failed there before the mirror changed to it, or after.
            assert told.status == 1 and re.search(rf" (for|fails on) node {waiting.ident}\b", told.out), told
        mend_disk(lab, LEGS[staying], [waiting])
        await_more_writes(loads, 4 * DEPTH)
        mend_disk(lab, LEGS[missing], [losers[missing]])
        take_back(mirror, lab[1], missing + 1)
        stop_loads(loads)
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=120),
          variants={"": {"lost": ()}, "without-the-log-device": {"lost": ("log",)},
                    "without-the-other-disks": {"lost": (LEGS[1], "log")}}, default=False)
def leg_fails_for_a_moment(lab: Lab, lost: tuple[str, ...], rounds: int) -> None:
    """On one node, which may have lost other disks before: its kernel holds writes until it has another table."""
    prepare(lab, options=SOON)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    node = lab.nodes[-1]        # not the log's writer, which would notice that the device is gone
    pauses = []
    for turn in range(rounds):  # each time another mirror: a disk that keeps failing is taken back later and later
        lab.disks.write("log", 0, bytes(lab.disks.sizes["log"]))
        mirror = ManagedMirror(lab, uuid=f"lab-{turn}", logdev=LOG_DEVICE)
        for each in lab.nodes:
            mirror.create_on(each)
        wait_well(mirror)
        stripes = stripes_for(lab, mirror.path, STRIPE_MB, first_number=10 * turn)
        lab.each(lambda node, stripes=stripes: stripes[node.ident].write(node))
        writers = [stripes[each.ident].start_write(each, runtime=600, rate_iops=200) for each in lab.nodes]
        for disk in lost:
            fail_disk(lab, disk, [node])
            if disk in LEGS:
                wait_degraded(mirror)
        told = node.clogd_log().count(PASSED)
        node.dm_fail_a_write("dleg0", "leg0", mirror.name)
        wait_until(lambda told=told: node.clogd_log().count(PASSED) > told, "clogd finds that the leg works")
        for each in lab.nodes:
            each.start_await_writes(mirror.name, each.writes_done(mirror.name) + 4 * DEPTH).wait(60)
        results = [writer.stop() for writer in writers]
        assert not any(result.error for result in results), "an I/O error"
        pauses.append(max(result.longest_write_s for result in results))
        assert mirror.status(node)["log_device"]["in_memory"] == ("log" in lost)
        for disk in lost:
            mend_disk(lab, disk, [node])
        wait_well(mirror)
        verify_on_another_node(lab, stripes)
        finish(lab, mirror)
    lab.note(f"a write waited {statistics.median(pauses):.2f} s (median), {max(pauses):.2f} s at most")


@scenario(tags=TAGS, modules=MODULES, timeout=180, default=False)
def leg_fails_beside_a_forgotten_table(lab: Lab) -> None:
    """Somebody has loaded one and never resumed: writes wait, status and journal say where and why, and then all go on."""
    prepare(lab)
    mirror = create(lab)
    node = lab[2]
    node.dm_reload(mirror.name, node.clogctl(*mirror.table_words(node)).strip())
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 10)
    fail_disk(lab, LEGS[1])
    wait_until(lambda: "'dmsetup clear'" in node.clogd_log(), "its journal says what to do", 60)
    assert re.search(rf"writes (wait|have waited) for node {node.ident}\b", lab[1].clogctl_run("status").out)
    node.run(f"dmsetup clear {mirror.name}")
    await_more_writes(loads, 4 * DEPTH)
    mend_disk(lab, LEGS[1])
    take_back(mirror, lab[1], 2)
    stop_loads(loads)
    finish(lab, mirror)


def says_that_writes_wait(node: Node) -> bool:
    """To people, and to a monitoring system."""
    return all(told.status == status and NO_LEG in told.out
               for told, status in ((node.clogctl_run("status"), 1), (node.clogctl_run("check"), CRITICAL)))


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=180))
def last_complete_leg_fails_as_well(lab: Lab, rounds: int) -> None:
    """One leg is out of use, and the other one fails: writes wait, without an error, until the one that has all data is back."""
    prepare(lab)
    mirror = create(lab)
    told_s = []
    for turn in range(rounds):
        missing, last = turn % len(LEGS), (turn + 1) % len(LEGS)
        fail_disk(lab, LEGS[missing])
        lab[1].fio(mirror.path, size="1M")
        wait_degraded(mirror)
        stripes = stripes_for(lab, mirror.path, STRIPE_MB, first_number=10 * turn)
        writers = [stripes[node.ident].start_write(node, rate_iops=WRITES_PER_S) for node in lab.nodes]
        # A node whose writes end has changed to the other leg.
        lab.each(lambda node: node.start_await_writes(mirror.name, node.writes_done(mirror.name) + DEPTH).wait())
        fail_disk(lab, LEGS[last])
        failed = time.monotonic()
        wait_until(lambda: all(lab.each(says_that_writes_wait)), "all nodes say that writes wait")
        told_s.append(time.monotonic() - failed)
        mend_disk(lab, LEGS[missing])
        wait_until(lambda at=missing: not leg_of(mirror, lab[1], at + 1)["failing_on"], "the leg that lacks data works")
        time.sleep(HELD_S)
        assert all(lab.each(says_that_writes_wait)) and not any(writer.poll() for writer in writers), "a write has ended"
        mend_disk(lab, LEGS[last])
        assert not any(writer.wait().error for writer in writers), "an I/O error"
        verify_on_another_node(lab, stripes)
        take_back(mirror, lab[1], missing + 1)
        verify_on_another_node(lab, stripes)
    lab.note(f"all nodes say that writes wait after {max(told_s):.1f} s at most")
    assert max(told_s) <= SAID_S, told_s
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=60, rounds=Rounds(default=1, full=20, timeout_s=180), default=False)
def power_fails_while_a_leg_is_missing(lab: Lab, rounds: int) -> None:
    """All write without a leg and lose their power; with both disks back, the one that has the writes is the source."""
    prepare(lab, state=lasting_state)
    mirror = create(lab)
    for turn in range(rounds):
        failing = turn % len(LEGS)
        fail_disk(lab, LEGS[failing])
        stripes = stripes_for(lab, mirror.path, STRIPE_MB, first_number=10 * turn)
        lab.each(lambda node: stripes[node.ident].write(node))
        wait_degraded(mirror)
        lab.power_off()
        assert lab.compare(*LEGS), "the legs are equal: this proves nothing"
        power_on(lab, LEGS)
        mirror.create()
        verify_on_another_node(lab, stripes)
        take_back(mirror, lab[1], failing + 1)
        verify_on_another_node(lab, stripes)
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=180, rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO), default=False)
def node_returns_after_the_others_have_stopped(lab: Lab) -> None:
    """It was cut off when their first leg failed. Its waiting writes go to their leg, and it reads what they wrote."""
    prepare(lab)
    mirror = create(lab, logdev="")
    *others, away = lab.nodes
    stripes = stripes_for(lab, mirror.path, STRIPE_MB)
    lab.cut_off(away)
    writer = stripes[away.ident].start_write(away)
    fail_disk(lab, LEGS[0], others)
    lab.each(lambda node: stripes[node.ident].write(node), others)
    wait_degraded(mirror, others)
    lab.each(mirror.remove_on, others)
    mend_disk(lab, LEGS[0], others)
    lab.heal()
    assert not writer.wait().error, "an I/O error"
    for stripe in stripes.values():
        stripe.verify(away)
    lab.each(mirror.create_on, others)
    take_back(mirror, lab[1], 1)
    verify_on_another_node(lab, stripes)
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=180, rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO), default=False)
def node_returns_after_the_resync_has_ended(lab: Lab) -> None:
    """Its reads still go past the mirror, and its writes wait below. It changes to the plain mirror of the others."""
    prepare(lab)
    lab[1].clogctl("resync-limit", "1M")
    mirror = ManagedMirror(lab).create()
    *others, away = lab.nodes
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    stripes = stripes_for(lab, mirror.path, STRIPE_MB)
    lab.cut_off(away)
    writer = stripes[away.ident].start_write(away)
    lab[1].clogctl("resync-limit", "none")
    wait_until(lambda: not any(helpers(node) for node in others), "the others have a plain mirror", 60)
    lab.each(lambda node: stripes[node.ident].write(node), others)
    lab.heal()
    assert not writer.wait(60).error, "an I/O error"
    wait_well(mirror)
    verify_on_another_node(lab, stripes)
    finish(lab, mirror)


@scenario(tags=TAGS, modules=MODULES, timeout=120, default=False)
def mirror_is_resumed_without_its_daemon(lab: Lab) -> None:
    """The daemon died while the mirror was suspended. Nobody gives up the leg that it reads before a daemon is back."""
    prepare(lab)
    mirror = create(lab)
    *others, unattended = lab.nodes
    unattended.dm_suspend(mirror.name)
    unattended.kill_clogd()
    unattended.dm_resume(mirror.name)
    loads = start_loads(others, mirror.path)
    await_more_writes(loads, 10)
    fail_disk(lab, LEGS[0], others)
    wait_until(lambda: all(mirror.status(node)["changing_legs"] == [unattended.ident] for node in others),
               "the others name the node that they wait for")
    nap(CHANGE_S)
    before = [load.writes_done() for load in loads]
    time.sleep(HELD_S)
    assert [load.writes_done() for load in loads] == before, "they write without the leg that the third node reads"
    lab.note(lab[1].clogctl_run("status").out)
    start_daemon(unattended)
    await_more_writes(loads, 4 * DEPTH)
    for load in loads:
        load.stop().verify(unattended)
    mend_disk(lab, LEGS[0], others)
    take_back(mirror, lab[1], 1)
    finish(lab, mirror)
