# SPDX-License-Identifier: GPL-2.0-or-later
"""Legs fail under writes and come back."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import (SECTORS_PER_MB, ClusterMirror, assert_replicas_agree, fill_legs, start_daemons, stripes_for,
                              verify_on_another_node, wait_until)
from lablib.effort import Repeat, Rounds
from lablib.legs import (LEGS, RETURN_AFTER_S, SOON, TAKEN_BACK_S, ManagedMirror, copied, fail_disk, helpers, leg_of,
                         mend_disk, prepare, start_daemon, take_back, wait_degraded, wait_well)
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.stripe import DEPTH
from lablib.scenario import scenario

RETURNS = 3             # after so many, a leg must work for much longer than TAKEN_BACK_S
# A leg also counts as lacking what is marked ahead of a writer, which may be most of so small a mirror.
EXACT = f"{SOON} --mark-ahead 0"
REGIONS_PER_LOAD = 4


def create(lab: Lab, legs: Sequence[str] = LEGS, **options) -> ClusterMirror:
    """In sync, on legs that were prepared."""
    mirror = ClusterMirror(lab, legs=[f"/dev/mapper/d{leg}" for leg in legs], words=["devices:5"], **options).create()
    mirror.wait_in_sync()
    return mirror


def fail_and_return(lab: Lab, failing: int, nodes: list[Node]) -> None:
    """All go on without that leg, and only what it missed is copied back."""
    prepare(lab, LEGS, options=EXACT)
    mirror = create(lab)
    table = lab[1].run("dmsetup table m").out
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 10)
    before = copied(mirror)
    for node in nodes:
        node.dm_fail(f"d{LEGS[failing]}")
    wait_until(lambda: all(mirror.status(node)["degraded"] for node in lab.nodes), "the leg is out of use", 60)
    await_more_writes(loads, 10)
    status = mirror.status(lab[3])
    missed = status["missed"]
    assert 0 < missed <= REGIONS_PER_LOAD * len(loads), f"{missed} regions are missed"
    told = lab[3].clogctl_run("status")
    assert told.status == 1 and f"leg {failing + 1} of 2" in told.out, told
    for node in nodes:
        node.dm_undelay(f"d{LEGS[failing]}", LEGS[failing])
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "the mirror is as it was made", 120)
    assert lab[1].run("dmsetup table m").out == table
    # a region that is written while it is copied may be copied again
    assert copied(mirror) - before < status["regions"] // 2, "more was copied than was missed"
    await_more_writes(loads, 10)
    stop_loads(loads)
    assert lab[3].clogctl_run("status").status == 0
    mirror.end()
    assert_replicas_agree(lab)


@scenario(tags=("legs", "qemu"), modules=("dm_zero",), timeout=240, rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO))
def leg_fails_and_returns(lab: Lab) -> None:
    """The second leg fails on all nodes under verified writes, and comes back."""
    fail_and_return(lab, 1, lab.nodes)


@scenario(tags=("legs",), modules=("dm_zero",), timeout=240, rounds=Rounds(default=1, full=20, timeout_s=90), default=False)
def disk_keeps_failing_and_returning(lab: Lab, rounds: int) -> None:
    """After each failure it must work for twice as long as after the one before. Until it does, it disturbs nobody."""
    prepare(lab, LEGS, options=SOON)
    mirror = create(lab)
    wait_well(mirror)
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 10)
    fail_disk(lab, "leg1")
    wait_degraded(mirror)
    assert leg_of(mirror, lab[1], 2)["returns_after_s"] == RETURN_AFTER_S
    for returns in range(1, RETURNS + 1):
        mend_disk(lab, "leg1")
        wait_well(mirror)
        fail_disk(lab, "leg1")
        wait_degraded(mirror)
        assert leg_of(mirror, lab[1], 2)["returns_after_s"] == RETURN_AFTER_S << returns
    await_more_writes(loads, 10)
    changes = mirror.status(lab[1])["device_set_changes"]
    for _ in range(rounds):
        mend_disk(lab, "leg1")
        time.sleep(TAKEN_BACK_S)
        fail_disk(lab, "leg1")
        wait_until(lambda: len(leg_of(mirror, lab[1], 2)["failing_on"]) == lab.node_count, "all nodes see that it fails")
    assert mirror.status(lab[1])["device_set_changes"] == changes, "the nodes changed their legs for it"
    mend_disk(lab, "leg1")
    take_back(mirror, lab[1], 2)
    stop_loads(loads)
    mirror.end()
    assert_replicas_agree(lab)


def put_disk(node: Node, number: str, disk: str) -> None:
    """Another disk, where the second leg was: the kernel gives it the same number."""
    node.dm_remove("dleg1")
    node.dm_linear("dleg1", disk)
    assert node.dm_number("dleg1") == number, "the kernel has other numbers now"


@scenario(disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}, tags=("legs",), modules=("dm_zero",),
          timeout=240, rounds=Rounds(default=1, full=20, timeout_s=90), default=False)
def other_disk_is_in_the_place_of_a_leg(lab: Lab, rounds: int) -> None:
    """With a file system or the like it is left alone; an empty one gets all that the mirror holds, not only what was missed."""
    prepare(lab, LEGS, options=SOON)
    mirror = create(lab)
    stripes = stripes_for(lab, mirror.path, size_mb=4)
    lab.each(lambda node: stripes[node.ident].write(node))
    number = lab[1].dm_number("dleg1")
    lab.each(lambda node: node.dm_fail("dleg1"))
    loads = start_loads(lab.nodes, mirror.path)
    wait_until(lambda: all(mirror.status(node)["degraded"] for node in lab.nodes), "the leg is out of use", 60)
    other = lab[1].device("leg2")
    lab[1].run(f"dd if=/dev/zero of={other} bs=1M count=64 oflag=direct && mkswap {other}")
    lab.each(lambda node: put_disk(node, number, "leg2"))
    time.sleep(TAKEN_BACK_S + 10)
    assert all(leg_of(mirror, node, 2)["state"] == "not in use" for node in lab.nodes), "it belongs to somebody else"
    lab[1].run("wipefs --all --force /dev/mapper/dleg1")    # clogd may just look at it
    wait_until(lambda: all(leg_of(mirror, node, 2)["state"] == "in use" for node in lab.nodes), "the disk has all", 180)
    # It has no name of its own: removed and put in again, it counts as another disk.
    for turn in range(rounds):
        before = copied(mirror)
        fail_disk(lab, "leg1")
        wait_degraded(mirror)
        lab.disks.write("leg2", 0, bytes(lab.disks.sizes["leg2"]))
        lab.each(lambda node: put_disk(node, number, "leg2"))
        if turn:        # it would have to work for longer each time
            take_back(mirror, lab[1], 2)
        wait_well(mirror, 180)
        assert copied(mirror) - before >= mirror.status(lab[1])["regions"], "more may differ than was copied"
    stop_loads(loads)
    mirror.assert_equal_legs()
    mirror.remove()
    lab.assert_same("leg0", "leg2")


@scenario(tags=("legs",), modules=("dm_zero",), timeout=240, default=False,
          rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO))
def first_leg_fails_on_one_node(lab: Lab) -> None:
    """The others give it up as well, and all take it back."""
    fail_and_return(lab, 0, [lab[2]])


@scenario(tags=("legs",), timeout=240, default=False)
def writes_do_not_wait_for_a_long_resync(lab: Lab) -> None:
    """While a new mirror is copied slowly, all nodes write to what is not copied yet, and read what the others wrote."""
    prepare(lab, LEGS)
    lab[1].clogctl("resync-limit", "1M")        # 128 regions: it would take a minute
    mirror = ClusterMirror(lab, words=["devices:5"]).create()
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    stripes = stripes_for(lab, mirror.path, size_mb=2)
    lab.each(lambda node: stripes[node.ident].write(node))
    verify_on_another_node(lab, stripes)
    assert all(helpers(node) for node in lab.nodes), "all was copied before the writes had ended"
    lab[1].clogctl("resync-limit", "none")
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "the mirror is as it was made", 60)
    verify_on_another_node(lab, stripes)
    mirror.end()
    assert_replicas_agree(lab)


@scenario(tags=("legs",), timeout=240, default=False)
def somebody_reads_what_clogd_removes(lab: Lab) -> None:
    """A program that looks at all disks has a device of clogd's own open when that is to go: the mirror is left alone."""
    prepare(lab, LEGS)
    lab[1].clogctl("resync-limit", "1M")
    mirror = ClusterMirror(lab, words=["devices:5"]).create()
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    lab.each(lambda node: node.run("dmsetup mknodes"))
    readers = [node.start("while dd if=/dev/mapper/m-clogd-write bs=4k count=1 iflag=direct of=/dev/null; do sleep 0.01; done")
               for node in lab.nodes]
    openers = [node.start("exec sleep 600 </dev/mapper/m-clogd-write") for node in lab.nodes]
    lab[1].clogctl("resync-limit", "none")
    mirror.wait_in_sync()
    wait_until(lambda: all(reader.poll() for reader in readers), "nobody reads it any more", 60)
    for opener in openers:
        opener.kill()
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "the mirror is as it was made", 60)
    assert not any("changing" in node.run("ls /run/clogd/legs").out for node in lab.nodes)
    mirror.end()


@scenario(tags=("legs",), modules=("dm_zero",), default=False)
def mirror_is_removed_without_a_leg(lab: Lab) -> None:
    """Whoever removes the mirror need not know of the devices beside it, nor if he makes another one at once."""
    prepare(lab, LEGS)
    mirror = create(lab)
    lab.each(lambda node: node.dm_fail("dleg1"))
    lab[1].run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 oflag=direct", timeout=60)
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "the leg is out of use", 60)
    lab.each(lambda node: node.dm_undelay("dleg1", "leg1"))
    mirror.remove()
    other = create(lab, uuid="lab-other")
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "nothing is left", 30)
    other.remove()
    lab.assert_same(*LEGS)


@scenario(tags=("legs",), modules=("dm_zero",), timeout=240, default=False)
def mirror_is_removed_while_its_legs_change(lab: Lab) -> None:
    """At the end of a long resync clogd suspends it for a moment; nothing is left, and the next one can be made."""
    prepare(lab, LEGS)
    for turn in range(6):
        lab[1].clogctl("resync-limit", "1M")
        mirror = ClusterMirror(lab, uuid=f"lab-{turn}", legs=[f"/dev/mapper/d{leg}" for leg in LEGS],
                               words=["devices:5"]).create()
        wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
        lab[1].clogctl("resync-limit", "none")
        wait_until(lambda last=mirror: last.status(lab[1])["in_sync"] == last.status(lab[1])["regions"], "all is copied")
        time.sleep(turn / 6)
        mirror.remove()
        wait_until(lambda: not any(helpers(node) for node in lab.nodes), "nothing is left", 30)


def prepare_with_spare(lab: Lab) -> None:
    """The third disk stays empty, as a spare must be."""
    prepare(lab, LEGS, options=SOON)
    lab.each(lambda node: node.dm_linear("dleg2", "leg2"))


@scenario(tags=("legs",), modules=("dm_zero",), disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"},
          timeout=300, rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO), default=False)
def spare_takes_the_place_of_a_leg(lab: Lab) -> None:
    """A disk does not come back: all is copied to the spare, which stays, also when the mirror is made anew."""
    prepare_with_spare(lab)
    mirror = ManagedMirror(lab, spares=["leg2"]).create()
    mirror.wait_in_sync()
    assert leg_of(mirror, lab[1], 3)["state"] == "spare" and lab[1].clogctl_run("status").status == 0
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 10)
    lab.each(lambda node: node.dm_fail("dleg1"))
    wait_until(lambda: all(mirror.status(node)["degraded"] for node in lab.nodes), "the leg is out of use", 60)
    wait_until(lambda: all(leg_of(mirror, node, 3)["state"] == "in use" for node in lab.nodes), "the spare has all", 180)
    await_more_writes(loads, 10)
    told = lab[3].clogctl_run("status")
    assert told.status == 1 and "leg 2 of 3 is a spare" in told.out and "replace it" in told.out, told
    lab.each(lambda node: node.dm_undelay("dleg1", "leg1"))
    wait_until(lambda: all(node.clogctl_run("status").status == 0 for node in lab.nodes), "all disks work", 60)
    stop_loads(loads)
    mirror.assert_equal_legs()
    mirror.remove()
    lab.assert_same("leg0", "leg2")
    mirror.create()
    stripes = stripes_for(lab, mirror.path, size_mb=2)
    lab.each(lambda node: stripes[node.ident].write(node))
    verify_on_another_node(lab, stripes)
    assert leg_of(mirror, lab[2], 2)["state"] == "spare"
    mirror.remove()
    lab.assert_same("leg0", "leg2")


def make_three_devices(lab: Lab, mirror: ManagedMirror, is_missing: bool) -> list[VerifiedLoad]:
    """All nodes write to the new mirror, whose second leg is missing, or is copied slowly."""
    if not is_missing:
        lab[1].clogctl("resync-limit", "256K")      # it would take minutes
    loads = start_loads(lab.nodes, mirror.create().path)
    if is_missing:
        wait_well(mirror)
        fail_disk(lab, "leg1")
        wait_degraded(mirror)
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    await_more_writes(loads, 10)
    return loads


def reload_in_turn(mirror: ManagedMirror, loads: list[VerifiedLoad]) -> None:
    for node in mirror.nodes:
        mirror.reload_on(node)
        await_more_writes(loads, 4 * DEPTH, 30)


WITH_THREE_DEVICES = {"while-a-leg-is-missing": {"is_missing": True}, "during-a-resync": {"is_missing": False}}


@scenario(tags=("legs",), modules=("dm_zero",), disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"},
          timeout=240, variants=WITH_THREE_DEVICES, default=False)
def spare_is_named(lab: Lab, is_missing: bool) -> None:
    """Its table takes the place of the three devices that clogd has made of the mirror: writes go on, and the spare is used."""
    prepare_with_spare(lab)
    mirror = ManagedMirror(lab)
    loads = make_three_devices(lab, mirror, is_missing)
    mirror.spares = ["/dev/mapper/dleg2"]
    reload_in_turn(mirror, loads)
    if not is_missing:
        lab[1].clogctl("resync-limit", "none")
        wait_well(mirror)
        fail_disk(lab, "leg1")
    wait_until(lambda: all([leg["state"] for leg in mirror.status(node)["legs"]] == ["in use", "spare", "in use"]
                           for node in lab.nodes), "the spare has all", 60)
    stop_loads(loads)
    mirror.assert_equal_legs()
    mirror.remove()
    lab.assert_same("leg0", "leg2")


@scenario(tags=("legs",), modules=("dm_zero",), timeout=240, variants=WITH_THREE_DEVICES, default=False)
def mirror_is_enlarged(lab: Lab, is_missing: bool) -> None:
    """One node after the other loads a longer table: all keep that length, and in the end the new part is on both legs."""
    prepare(lab, LEGS, options=SOON)
    mirror = ManagedMirror(lab, size_mb=48)
    loads = make_three_devices(lab, mirror, is_missing)
    mirror.size_mb = 64
    reload_in_turn(mirror, loads)
    stripes = stripes_for(lab, mirror.path, 2, at_mb=lambda ident: 48 + 4 * ident, first_number=10)
    lab.each(lambda node: stripes[node.ident].write(node))
    verify_on_another_node(lab, stripes)
    lab[1].clogctl("resync-limit", "none")
    mend_disk(lab, "leg1")
    wait_well(mirror)
    assert all(node.device_sectors(mirror.path) == 64 * SECTORS_PER_MB for node in lab.nodes)
    verify_on_another_node(lab, stripes)
    stop_loads(loads)
    mirror.end()
    assert_replicas_agree(lab)


def open_count(node: Node, name: str) -> int:
    return int(node.run(f"dmsetup info -c --noheadings -o open {name}").out)


def restart_daemon(mirror: ClusterMirror, node: Node) -> None:
    """The others tell the new one what the leg has missed."""
    node.kill_clogd()
    start_daemon(node, options=EXACT)
    wait_until(lambda: mirror.status(node)["state"] == "active", "its kernel has met the new daemon")
    wait_until(lambda: mirror.status(node)["missed"] == REGIONS_PER_LOAD * len(mirror.nodes), "it knows what is missed")


def take_out_and_return(lab: Lab, mirror: ClusterMirror) -> None:
    """The second leg, by the administrator's commands, while all nodes write."""
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 10)
    absent = lab[1].clogctl_run("leg", "m", "fail", "3")
    assert absent.status == 1 and "has no leg 3" in absent.err, absent
    out = lab[2].clogctl_run("leg", "m", "fail", "2", timeout=60)
    assert out.status == 0 and "out of use on all nodes" in out.out, out
    wait_until(lambda: not any(open_count(node, "dleg1") for node in lab.nodes), "the disk is closed", 5)
    last = lab[1].clogctl_run("leg", "m", "fail", "1")
    assert last.status == 1 and "the only complete leg" in last.err, last
    untouched = [node.sysfs_line("dleg1", "stat") for node in lab.nodes]
    for node in lab.nodes:
        restart_daemon(mirror, node)
    before = copied(mirror)
    await_more_writes(loads, 10)
    time.sleep(TAKEN_BACK_S)
    assert all(leg_of(mirror, node, 2)["state"] == "not in use" for node in lab.nodes)
    assert [node.sysfs_line("dleg1", "stat") for node in lab.nodes] == untouched
    told = lab[3].clogctl_run("status")
    assert told.status == 1 and "taken out by hand" in told.out and "'clogctl leg m return 2'" in told.out, told
    back = lab[3].clogctl_run("leg", "m", "return", "2", timeout=60)
    assert back.status == 0 and "in use again" in back.out, back
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "the mirror is as it was made", 60)
    status = mirror.status(lab[1])
    assert copied(mirror) - before < status["regions"], "all was copied"
    stop_loads(loads)


@scenario(tags=("legs",), modules=("dm_zero",), timeout=120, rounds=Rounds(default=1, full=20, timeout_s=180), default=False)
def leg_is_taken_out_by_hand(lab: Lab, rounds: int) -> None:
    """Nobody uses its disk until it is returned, whatever is started anew; then only what it missed is copied."""
    prepare(lab, LEGS, options=EXACT)
    mirror = create(lab)
    for _ in range(rounds):
        take_out_and_return(lab, mirror)
    mirror.end()
    assert_replicas_agree(lab)


@scenario(tags=("legs",), rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO),
          variants={"": {}, "and-is-suspended": {"suspends": True}, "and-is-the-first": {"failing": 0}},
          only_in_full=("and-is-suspended", "and-is-the-first"))
def leg_fails_a_cache_flush(lab: Lab, suspends: bool = False, failing: int = 1) -> None:
    """The kernel would write to the other leg only, and not say so: the table is reloaded, and no write is lost."""
    fill_legs(lab)
    start_daemons(lab)
    bad = LEGS[failing]
    lab.each(lambda node: node.dm_linear(f"d{bad}", bad))
    mirror = ClusterMirror(lab, legs=[f"/dev/mapper/d{leg}" if leg == bad else leg for leg in LEGS]).create()
    mirror.wait_in_sync()
    node = lab[1]
    write(node, mirror, 1)      # its kernel knows by now that all is in sync
    node.dm_fail_writes(f"d{bad}", bad)
    flushed = node.start(f"dd if=/dev/null of={mirror.path} bs=4k count=0 conv=notrunc,fsync")
    wait_until(lambda: node.mirror_status("m").health != "AA", "the flush has failed")
    node.dm_undelay(f"d{bad}", bad)
    write(node, mirror, 3)
    assert_written(node, lab[2], mirror)
    if suspends:
        node.dm_suspend("m", flush=False)
        node.dm_resume("m")
    flushed.wait(60)
    mirror.wait_in_sync()
    assert_written(node, lab[2], mirror)
    write(node, mirror, 3)
    mirror.wait_in_sync()
    assert_written(node, lab[3], mirror)
    mirror.end()
    assert_replicas_agree(lab)


WRITTEN = (1, 40, 90)       # regions


def write(node: Node, mirror: ClusterMirror, times: int) -> None:
    """The same blocks, in some regions; the node keeps what it wrote last."""
    for _ in range(times):
        for region in WRITTEN:
            node.run(f"dd if=/dev/urandom of=/run/written-{region} bs=4k count=2 && "
                     f"dd if=/run/written-{region} of={mirror.path} bs=4k oflag=direct seek={128 * region}")


def assert_written(writer: Node, reader: Node, mirror: ClusterMirror) -> None:
    for region in WRITTEN:
        read = reader.run(f"dd if={mirror.path} bs=4k count=2 iflag=direct skip={128 * region} | sha256sum").out
        assert read == writer.run(f"sha256sum </run/written-{region}").out, f"region {region} has lost its last write"


@scenario(tags=("legs",), nodes=1, corosync=False,
          variants={"": {"cache": "write back"}, "but-not-without-caches": {"cache": "write through"}},
          only_in_full=("but-not-without-caches",))
def legs_are_flushed_before_regions_are_clean(lab: Lab, cache: str) -> None:
    """Else a power failure could leave them different where clogd says that they are alike."""
    node = lab[1]
    queues = [f"/sys/block/{node.device(leg).rpartition('/')[2]}" for leg in LEGS]

    def flushes() -> list[int]:
        return [int(node.run(f"cat {queue}/stat").out.split()[15]) for queue in queues]

    for queue in queues:
        node.run(f"echo '{cache}' >{queue}/queue/write_cache")
    node.start_clogd("--standalone --hold 10000")
    path = node.mirror_create("m", "lab-flush", log="clustered-core", words=["nosync"])
    before = flushes()
    node.run(f"dd if=/dev/urandom of={path} bs=4k count=2 oflag=direct")
    assert node.clogctl("status", "--json")["logs"][0]["dirty"] > 0
    wait_until(lambda: node.clogctl("status", "--json")["logs"][0]["dirty"] == 0, "the region is clean", 60)
    made = [after - old for after, old in zip(flushes(), before)]
    assert all(made) if cache == "write back" else not any(made), made
    node.dm_remove("m")
