# SPDX-License-Identifier: GPL-2.0-or-later
"""Another disk takes the place of a leg or of the log device of a mirror in use."""
import time
from typing import Callable

from lablib.cluster import Lab
from lablib.clustered import (ClusterMirror, assert_replicas_agree, fill_legs, start_daemons, stripes_for,
                              verify_on_another_node, wait_until)
from lablib.effort import Repeat, Rounds
from lablib.host.channel import Result
from lablib.legs import (LEGS, SOON, TAKEN_BACK_S, ManagedMirror, fail_disk, helpers, hold_lock, mend_disk, prepare,
                         start_daemon, wait_degraded, wait_well)
from lablib.load import await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.dm import UDEVLESS
from lablib.scenario import scenario
from scenarios.legs import create

DISKS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}
SIGKILL, SIGTERM = 9, 15
NEW_SET = 6         # the mirror's table has 5


def device_set(mirror: ClusterMirror, node: Node) -> int:
    return mirror.status(node)["device_set"]


def is_open(node: Node, name: str) -> bool:
    return int(node.run(f"dmsetup info -c --noheadings -o open {name}").out) > 0


def make_mirror(lab: Lab) -> ClusterMirror:
    prepare(lab, LEGS)
    lab.disks.write("leg2", 0, bytes(1 << 20))      # nobody's
    return create(lab)


def on_one_node(lab: Lab, number: int, paths: dict[int, str]) -> list[Result]:
    return [lab[1].start_replace_leg("m", number, paths[1]).wait(90)]


def on_all_at_once(lab: Lab, number: int, paths: dict[int, str]) -> list[Result]:
    commands = [node.start_replace_leg("m", number, paths[node.ident]) for node in lab.nodes]
    return [command.wait(90) for command in commands]


def on_one_after_the_other(lab: Lab, number: int, paths: dict[int, str]) -> list[Result]:
    return [node.start_replace_leg("m", number, paths[node.ident]).wait(90) for node in lab.nodes]


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300,
          rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO),
          variants={"": {}, "that-failed": {"fails": True, "give": on_all_at_once},
                    "that-is-the-first": {"number": 1, "give": on_one_after_the_other}}, only_in_full=("", "that-failed"))
def leg_is_replaced(lab: Lab, number: int = 2, fails: bool = False, give: Callable[..., list[Result]] = on_one_node) -> None:
    """Under verified writes, by a disk that has no identity and another name on one node; nobody can use the old leg then."""
    mirror = make_mirror(lab)
    old, stays = f"dleg{number - 1}", f"leg{2 - number}"
    former_line = lab[3].mirror_line(mirror.uuid, **mirror.options)
    loads = start_loads(lab.nodes, mirror.path, size_mb=1)
    await_more_writes(loads, 10)
    if fails:
        lab.each(lambda node: node.dm_fail(old))
        wait_until(lambda: all(helpers(node) for node in lab.nodes), "the leg is out of use", 60)
    paths = {1: lab[1].device("leg2"), 2: lab[2].dm_linear("new", "leg2"), 3: lab[3].device("leg2")}
    for result in give(lab, number, paths):
        assert "is a leg of m now" in result.out, result
        assert f"'--devices-id {NEW_SET}', and these legs: the present leg {3 - number}, /dev/" in result.out, result
    assert all(device_set(mirror, node) == NEW_SET for node in lab.nodes)
    await_more_writes(loads, 10)
    wait_until(lambda: all(node.clogctl_run("status").status == 0 for node in lab.nodes), "all is copied", 120)
    wait_until(lambda: not any(helpers(node) for node in lab.nodes), "nothing is left of before", 60)
    assert not any(is_open(node, old) for node in lab.nodes)
    stop_loads(loads)
    # This node starts with the table of before. It may be refused at once; else clogd gives it the legs of the others.
    mirror.remove_on(lab[3])
    if lab[3].run(f"dmsetup create {UDEVLESS} m --table '{former_line}'", check=False).status == 0:
        wait_until(lambda: mirror.status(lab[3])["state"] == "active" and not is_open(lab[3], old), "the new leg is used")
    if "m" in lab[3].dm_names():
        mirror.remove_on(lab[3])
    lab.each(mirror.remove_on, lab.nodes[:2])
    lab.assert_same(stays, "leg2")
    assert_replicas_agree(lab)


def assert_refused(node: Node, words: str, said: str) -> None:
    result = node.clogctl_run("leg", "m", "replace", words, timeout=60)
    assert result.status == 1 and said in result.err, result


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300, default=False)
def leg_is_not_replaced(lab: Lab) -> None:
    """What cannot be is refused with a reason; where a node could not follow, all go on with the old leg."""
    mirror = make_mirror(lab)
    loads = start_loads(lab.nodes, mirror.path, size_mb=1)
    new, node = lab[1].device("leg2"), lab[1]
    node.dm_create("small", f"0 2048 linear {new} 0")
    for words, said in ((f"3 {new}", "m has no leg 3"), ("2 /dev/absent", "/dev/absent: No such file"),
                        ("2 /dev/mapper/dleg0", "is leg 1 of this mirror"),
                        ("2 /dev/mapper/dleg1", "is in use"),
                        (f"2 {node.device('log')}", "has the log of this mirror"), (f"2 {new}", "is in use"),
                        ("2 /dev/mapper/small", "has 2048 sectors"), ("2 /etc/passwd", "not a block device")):
        assert_refused(node, words, said)
    node.dm_remove("small")
    node.run(f"mkswap {new}")
    assert_refused(node, f"2 {new}", "is not empty")
    node.run(f"wipefs --all {new}")

    # What only another node can know is refused too, and the disk is left as it was.
    before = lab.disks.read("leg2", 0, 1 << 20)
    lab[2].dm_create("part", f"0 2048 linear {lab[2].device('leg2')} 0")
    assert_refused(node, f"2 {new}", f"node 2: {lab[2].device('leg2')} is in use")
    lab[2].dm_remove("part")
    node.dm_create("local", "0 131072 zero")
    assert_refused(node, "2 /dev/mapper/local", "it does not see the disk /dev/mapper/local")
    lock = hold_lock(lab[3], "m")
    assert_refused(node, f"2 {new}", "node 3: the mirror is suspended or locked there")
    lock.kill()
    assert lab.disks.read("leg2", 0, 1 << 20) == before, "the disk was changed"
    told = node.clogctl_run("leg", "m", "replace", "2", new, "--dry-run")
    assert told.status == 0 and f"{new} becomes leg 2" in told.out and "(leg 2) leaves the mirror" in told.out, told
    await_more_writes(loads, 10)
    assert all(device_set(mirror, each) == 5 and mirror.status(each)["state"] == "active" for each in lab.nodes)
    stop_loads(loads)
    mirror.end()
    assert_replicas_agree(lab)


def restart_daemons(mirror: ClusterMirror, options: str) -> None:
    for node in mirror.nodes:
        assert node.kill_clogd(SIGTERM).status == 0
        start_daemon(node, options=options)
        mirror.wait_active(node)


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300,
          variants={"": {"fails": False}, "while-a-leg-is-missing": {"fails": True}}, default=False)
def replace_legs_is_switched_off(lab: Lab, fails: bool) -> None:
    """The mirror starts anew with all its data, its first leg is replaced by hand, and that holds when it is on again."""
    prepare(lab, LEGS)
    lab.disks.write("leg2", 0, bytes(1 << 20))
    mirror = ManagedMirror(lab).create()
    mirror.wait_in_sync()
    wait_well(mirror)
    stripes = stripes_for(lab, mirror.path, 2)
    if fails:
        fail_disk(lab, LEGS[0])
    lab.each(lambda node: stripes[node.ident].write(node))
    if fails:
        wait_degraded(mirror)
    restart_daemons(mirror, "--replace-legs off")
    mirror.remove()
    mend_disk(lab, LEGS[0])
    mirror.create()
    verify_on_another_node(lab, stripes)
    lab.each(mirror.wait_active)
    assert all(mirror.status(node)["degraded"] == fails for node in lab.nodes)
    told = lab[1].clogctl_run("status")
    assert ("stays out of use while a node has 'replace-legs = off'" in told.out) == fails, told

    for command in [node.start_replace_leg("m", 1, node.device("leg2")) for node in lab.nodes]:
        assert "is a leg of m now" in command.wait(90).out
    wait_well(mirror)
    restart_daemons(mirror, "--replace-legs on")
    wait_well(mirror)
    assert all(device_set(mirror, node) == NEW_SET for node in lab.nodes)
    verify_on_another_node(lab, stripes)
    mirror.remove()
    lab.assert_same("leg1", "leg2")
    assert_replicas_agree(lab)


def prepare_for_new_log(lab: Lab, replaces: bool) -> ClusterMirror:
    """With a log device that can be made to fail, and an empty disk."""
    if replaces:
        prepare(lab, LEGS)
    else:
        fill_legs(lab, LEGS)
        start_daemons(lab, "--replace-legs off")
        for leg in LEGS:
            lab.each(lambda node, leg=leg: node.dm_linear(f"d{leg}", leg))
    lab.disks.write("leg2", 0, bytes(1 << 20))
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    return create(lab, logdev="/dev/mapper/dlog")


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300,
          rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO),
          variants={"": {}, "that-failed": {"fails": True}, "without-which-writes-wait": {"fails": True, "replaces": False}},
          default=False)
def log_device_is_replaced(lab: Lab, fails: bool = False, replaces: bool = True) -> None:
    """Under verified writes; all is resynced, and the new device says so after all nodes have removed the mirror."""
    mirror = prepare_for_new_log(lab, replaces)
    loads = start_loads(lab.nodes, mirror.path, size_mb=1)
    await_more_writes(loads, 10)
    if fails:
        lab.each(lambda node: node.dm_fail("dlog"))
        wait_until(lambda: all(mirror.status(node)["degraded"] or mirror.status(node)["state"] == "failed"
                               for node in lab.nodes), "the log device is out of use", 60)
    new = lab[1].device("leg2")
    for command in [node.start_replace_leg("m", "log", new) for node in lab.nodes[:2]]:
        result = command.wait(90)
        assert f"{new} has the log of m now" in result.out, result
        assert f"'--devices-id {NEW_SET}' and '--log {new}'" in result.out, result
    assert all(device_set(mirror, node) == NEW_SET and mirror.status(node)["log_device"]["device"] == new
               for node in lab.nodes)
    await_more_writes(loads, 10)
    wait_until(lambda: all(node.clogctl_run("status").status == 0 for node in lab.nodes), "all is resynced", 120)
    stop_loads(loads)
    mirror.end()
    log = lab.disks.read_log("leg2")
    assert log.clean == frozenset(range(log.region_count)), "the new device does not say that all is in sync"
    mirror.options |= {"words": [f"devices:{NEW_SET}"], "logdev": "leg2"}
    mirror.create()
    status = mirror.status(lab[1])
    assert status["in_sync"] == status["regions"], "the new device is not believed"
    mirror.remove()
    assert_replicas_agree(lab)


def is_suspended(node: Node) -> bool:
    return node.run("dmsetup info -c --noheadings -o suspended m").out.strip() == "Suspended"


def kill_daemons(lab: Lab, nodes: list[Node]) -> None:
    lab.each(lambda node: node.kill_clogd(SIGKILL), nodes)
    lab.each(start_daemon, nodes)


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300,
          variants={"": {}, "with-its-daemon": {"daemons": 1}, "with-all-daemons": {"daemons": 3},
                    "with-a-node": {"node_dies": True}, "with-its-daemon-during-the-vote": {"daemons": 1, "is_decided": False}},
          default=False)
def replace_is_killed(lab: Lab, daemons: int = 0, node_dies: bool = False, is_decided: bool = True) -> None:
    """Once it is decided, all nodes change to the new leg, also if some are suspended already. Before, none does."""
    mirror = make_mirror(lab)
    loads = start_loads(lab.nodes[:2], mirror.path, size_mb=1)
    delay = hold_lock(lab[2], "m")
    command = lab[1].start_replace_leg("m", 2, lab[1].device("leg2"))
    lab[3].run("until ls /run/clogd/legs/*.next; do sleep 0.1; done")
    command.kill()
    if is_decided:
        # The third node has voted, and now cannot follow.
        delay, voter = hold_lock(lab[3], "m"), delay
        voter.kill()
        wait_until(lambda: all(is_suspended(node) for node in lab.nodes[:2]), "they wait for the third node", 60)
    kill_daemons(lab, lab.nodes[:daemons])
    if node_dies:
        lab[3].power_off()
        mirror.nodes = lab.nodes[:2]
    else:
        delay.kill()
    await_more_writes(loads, 10, 90)
    wait_until(lambda: all(mirror.status(node)["state"] == "active"
                           and device_set(mirror, node) == (NEW_SET if is_decided else 5) for node in mirror.nodes),
               "all have the same legs", 60)
    if not is_decided:
        assert "is a leg of m now" in lab[2].start_replace_leg("m", 2, lab[2].device("leg2")).wait(90).out
    wait_well(mirror)
    stop_loads(loads)
    mirror.remove()
    lab.assert_same("leg0", "leg2")


def put_log(node: Node, disk: str) -> None:
    """Another disk, where the log device was: the kernel gives it the same number."""
    number = node.dm_number("dlog")
    node.dm_remove("dlog")
    node.dm_linear("dlog", disk)
    assert node.dm_number("dlog") == number, "the kernel has other numbers now"


@scenario(disks=DISKS, tags=("legs", "leg-replace"), modules=("dm_zero",), timeout=300, default=False)
def other_disk_is_in_the_place_of_the_log_device(lab: Lab) -> None:
    """With a file system or the like it is left alone; an empty one gets the log."""
    prepare(lab, LEGS, options=SOON)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = create(lab, logdev="/dev/mapper/dlog")
    loads = start_loads(lab.nodes, mirror.path, size_mb=1)
    lab.each(lambda node: node.dm_fail("dlog"))
    wait_until(lambda: all(mirror.status(node)["degraded"] for node in lab.nodes), "the log is in memory", 60)
    other = lab[1].device("leg2")
    lab[1].run(f"dd if=/dev/zero of={other} bs=1M count=64 oflag=direct && mkswap {other}")
    before = lab.disks.read("leg2", 0, 1 << 20)
    lab.each(lambda node: put_log(node, "leg2"))
    stop_loads(loads)
    mirror.wait_in_sync()
    time.sleep(TAKEN_BACK_S + 10)
    assert all(mirror.status(node)["degraded"] for node in lab.nodes), "it belongs to somebody else"
    assert lab.disks.read("leg2", 0, 1 << 20) == before, "it was written to"
    lab[1].run("wipefs --all --force /dev/mapper/dlog")
    wait_until(lambda: not any(mirror.status(node)["degraded"] for node in lab.nodes), "it has the log", 120)
    mirror.end()
