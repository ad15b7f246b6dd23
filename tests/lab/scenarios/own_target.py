# SPDX-License-Identifier: GPL-2.0-or-later
"""The module dm-clogd, with which a labelled mirror is one device: what it does that the kernel's mirror does not."""
import contextlib
import time
from typing import Iterator, Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, must, spoil_block
from lablib.legs import LEGS, SOON, start_daemon, start_daemons_anew, wait_degraded
from lablib.load import await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.kernel_module import load_module, load_target, unload_module, unload_target
from lablib.programs.stripe import node_program
from lablib.scenario import scenario

NEEDS = {"nodes": 3, "disks": dict.fromkeys(LEGS, "64M"), "modules": ("dm_zero",), "default": False, "timeout": 300,
         "tags": ("labelled", "module", "own-target")}
WRITES = 300
LATE_MS = 200
DISK_TIMEOUT_S = 8


@contextlib.contextmanager
def target_loaded(lab: Lab, nodes: Sequence[Node]) -> Iterator[None]:
    """Only on these nodes. Afterwards all nodes have the modules that the lab has asked for."""
    unload_target(lab, [node for node in lab.nodes if node not in nodes])
    load_target(lab, nodes)
    yield
    if not lab.has_own_target:
        unload_target(lab, lab.nodes)
    if lab.kernel_log != "clogd":
        unload_module(lab, lab.nodes)
    lab.each(lambda node: node.load_modules())


def create(lab: Lab, *options: str, daemon_options: str = SOON) -> LabelledMirror:
    start_daemons_anew(lab, options=daemon_options)
    connect_all(lab)
    mirror = LabelledMirror(lab).create(*options)
    mirror.wait_complete()
    return mirror


def end(mirror: LabelledMirror) -> None:
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


def targets(lab: Lab) -> list[str]:
    """Of the device that users open, on each node."""
    return [node.run("dmsetup table data").out.split()[2] for node in lab.nodes]


def has_lower_devices(node: Node) -> bool:
    return any(name.startswith("data-clogd-") for name in node.dm_names())


def reads_done(node: Node) -> list[int]:
    """By each leg. clogd reads the labels past these devices."""
    legs = node.mirror_status("data").devices
    return [int(node.run(f"cat /sys/dev/block/{leg}/stat").out.split()[0]) for leg in legs]


def reads_for(node: Node, path: str, count: int) -> list[int]:
    before = reads_done(node)
    node.run(f"dd if={path} of=/dev/null bs=4k count={count} iflag=direct")
    return [after - earlier for after, earlier in zip(reads_done(node), before)]


@scenario(**NEEDS)
def mirror_changes_to_the_own_target_and_back(lab: Lab) -> None:
    """Beside verified writes, from the other module, with one leg and with both. A node without the target shares the mirror."""
    one = lab[1]
    load_module(lab, lab.nodes)
    with target_loaded(lab, []):
        mirror = create(lab)
        sectors = one.device_sectors(mirror.path)
        loads = start_loads(lab.nodes, mirror.path)
        load_target(lab, lab.nodes[:2])
        must(one, "tune", "--module", "on", "data")
        assert targets(lab) == ["clogd", "clogd", "delay"]
        assert not has_lower_devices(one) and one.device_sectors(mirror.path) == sectors
        await_more_writes(loads, WRITES)

        lab.each(lambda node: node.dm_fail("dleg0"))
        wait_degraded(mirror)
        await_more_writes(loads, WRITES)
        assert one.mirror_status("data").health == "A"
        for choice, expected in (("off", "delay"), ("on", "clogd")):
            must(one, "tune", "--module", choice, "data")
            assert targets(lab) == [expected, expected, "delay"]
            await_more_writes(loads, WRITES)
        lab.each(lambda node: node.dm_undelay("dleg0", "leg0", SECTORS_PER_MB))
        mirror.wait_complete()

        must(one, "tune", "--module", "off", "data")
        assert targets(lab) == ["delay"] * 3 and one.device_sectors(mirror.path) == sectors
        unload_target(lab, lab.nodes)
        await_more_writes(loads, WRITES)
        stop_loads(loads)
        end(mirror)


@scenario(**NEEDS)
def buffer_that_changes_leaves_the_legs_equal(lab: Lab) -> None:
    """One leg writes late, and the program changes its buffer meanwhile."""
    node = lab[1]
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        node.dm_slow_down("dleg1", "leg1", LATE_MS, SECTORS_PER_MB)
        for block in range(10, 14):
            node.run(f"{node_program(lab.rundir, 'scribble')} direct {mirror.path} {block}")
        node.dm_undelay("dleg1", "leg1", SECTORS_PER_MB)
        assert any(lab.disks.read("leg1", MB + DATA_OFFSET + 10 * 4096, 4096))
        end(mirror)


@scenario(**NEEDS)
def own_target_reads_any_leg_that_works(lab: Lab) -> None:
    """Without a daemon, and beside bad sectors on both legs. Then the preferred leg, and all legs at once."""
    one, two, _ = lab.nodes
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        mirror.write(one)
        mirror.write(one)
        spoil_block(two, "leg0", DATA_OFFSET + MB // 2)
        spoil_block(two, "leg1", DATA_OFFSET + MB + MB // 2)
        mirror.verify(two)
        two.kill_clogd()
        for _ in range(3):
            mirror.verify(two)
        start_daemon(two, options=SOON)
        mirror.wait_complete()

        assert reads_for(one, mirror.path, 100)[1] < 10
        must(one, "leg", "data", "prefer", "2")
        time.sleep(2)       # an idle mirror has to learn it too
        assert reads_for(one, mirror.path, 100)[0] < 10
        must(one, "leg", "data", "prefer", "none")
        must(one, "tune", "--reads", "spread", "data")
        for leg in LEGS:
            one.dm_reload(f"d{leg}", f"0 {one.device_sectors(f'/dev/mapper/d{leg}')} delay {one.device(leg)} {SECTORS_PER_MB} 5")
            one.dm_resume(f"d{leg}")
        before = reads_done(one)
        one.fio(mirror.path, rw="randread", size="8M", numjobs=4, runtime=3, time_based=1)
        done = [after - earlier for after, earlier in zip(reads_done(one), before)]
        assert min(done) > sum(done) / 3, done
        end(mirror)


@scenario(**NEEDS)
def own_target_holds_writes_while_all_legs_fail(lab: Lab) -> None:
    """They fail one after the other on one node, and the first one comes back. No write fails."""
    node = lab[1]
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, WRITES)
        for leg in LEGS:
            node.dm_fail_writes(f"d{leg}", leg, SECTORS_PER_MB)
        time.sleep(3)
        for leg in LEGS:
            node.dm_undelay(f"d{leg}", leg, SECTORS_PER_MB)
        await_more_writes(loads, WRITES)
        stop_loads(loads)
        end(mirror)


def count_suspends(node: Node) -> int:
    return node.clogd_log().count("active on this node")


@scenario(**NEEDS)
def own_target_drops_a_leg_in_place(lab: Lab) -> None:
    """No node suspends the mirror for that, and a daemon that starts later takes the table as it is."""
    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, WRITES)
        suspends = lab.each(count_suspends)
        lab[1].dm_fail("dleg0")
        wait_until(lambda: all(len(node.mirror_status("data").devices) == 1 for node in lab.nodes), "one leg")
        await_more_writes(loads, WRITES)
        assert lab.each(count_suspends) == suspends
        lab[2].kill_clogd()
        start_daemon(lab[2], options=SOON)
        await_more_writes(loads, WRITES)
        lab[1].dm_undelay("dleg0", "leg0", SECTORS_PER_MB)
        mirror.wait_complete()
        stop_loads(loads)
        end(mirror)


@scenario(**NEEDS)
def own_target_leaves_a_hanging_leg_behind(lab: Lab) -> None:
    """clogd cannot end the I/O of a suspended device. Writes continue after disk-timeout, and the leg returns later."""
    with target_loaded(lab, lab.nodes):
        options = f"{SOON} --disk-timeout {DISK_TIMEOUT_S}s"
        mirror = create(lab, daemon_options=options)
        loads = start_loads(lab.nodes, mirror.path)
        for nodes in (lab.nodes, [lab[2]]):
            await_more_writes(loads, WRITES)
            for node in nodes:
                node.dm_suspend("dleg1", flush=False)
            began = time.monotonic()
            time.sleep(1)
            await_more_writes(loads, 10)
            lab.note(f"writes have waited for {time.monotonic() - began:.1f} s")
            wait_until(lambda: "writes continue" in (mirror.status(lab[3])["reason"] or ""), "the status says so")
            assert "writes wait" not in lab[3].clogctl("status", "data")
            lab[2].kill_clogd()
            start_daemon(lab[2], options=options)
            time.sleep(DISK_TIMEOUT_S * 2)
            await_more_writes(loads, WRITES)
            for node in nodes:
                node.dm_resume("dleg1")
            mirror.wait_complete()
        stop_loads(loads)
        end(mirror)


@scenario(**NEEDS)
def own_target_leaves_a_hanging_copy_behind(lab: Lab) -> None:
    """A leg hangs while it is being filled. Writes continue after disk-timeout, and the leg is filled later."""
    node = lab[1]
    with target_loaded(lab, lab.nodes):
        mirror = create(lab, daemon_options=f"{SOON} --disk-timeout {DISK_TIMEOUT_S}s")
        must(node, "leg", "data", "fail", "2")
        wait_degraded(mirror)
        node.run(f"dd if=/dev/urandom of={mirror.path} bs=1M seek=16 count=40 oflag=direct")
        loads = start_loads(lab.nodes, mirror.path)
        must(node, "resync-limit", "2M")
        must(node, "leg", "data", "return", "2")
        wait_until(lambda: all(len(each.mirror_status("data").devices) == 2 for each in lab.nodes), "both legs")
        await_more_writes(loads, 10)
        lab.each(lambda each: each.dm_suspend("dleg1", flush=False))
        status = mirror.status(node)
        assert status["in_sync"] < status["regions"], status
        wait_until(lambda: "writes continue" in (mirror.status(node)["reason"] or ""), "the status says so")
        await_more_writes(loads, WRITES)
        must(node, "resync-limit", "none")
        lab.each(lambda each: each.dm_resume("dleg1"))
        mirror.wait_complete()
        stop_loads(loads)
        end(mirror)


@scenario(**NEEDS | {"thin": LEGS})
def zeroing_is_passed_on(lab: Lab) -> None:
    """It frees the space on both legs, also on one that has missed it. mkfs marks only what it writes."""
    node = lab[1]

    def allocated_mb() -> list[int]:
        return [lab.disks.allocated(leg) // MB for leg in LEGS]

    with target_loaded(lab, lab.nodes):
        mirror = create(lab)
        node.run(f"mkfs.ext4 -q -O ^has_journal {mirror.path}")
        status = mirror.status(node)
        assert status["unwritten"] > status["regions"] * 3 / 4, status
        node.run(f"dd if=/dev/urandom of={mirror.path} bs=1M count=24 oflag=direct")
        assert min(allocated_mb()) >= 24
        node.run(f"fallocate --punch-hole --length 16M {mirror.path}")
        assert max(allocated_mb()) <= 14, allocated_mb()
        node.run(f"cmp -n {16 * MB} {mirror.path} /dev/zero")

        must(node, "leg", "data", "fail", "1")
        wait_degraded(mirror)
        node.run(f"fallocate --punch-hole --offset 16M --length 4M {mirror.path}")
        must(node, "leg", "data", "return", "1")
        end(mirror)
        assert not any(lab.disks.read("leg0", MB + DATA_OFFSET, 20 * MB))
