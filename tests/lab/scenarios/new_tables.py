# SPDX-License-Identifier: GPL-2.0-or-later
"""New tables under a UUID that is known: the next segment of a pvmove, a second mirror by mistake, and one of before."""
import time

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Gate, assert_replicas_agree, fill_legs, start_daemons, wait_until
from lablib.host.channel import Handle
from lablib.node import Node
from lablib.scenario import scenario

TAGS = ("tables",)
HALF = 65536                # sectors of the lab's legs
HALF_REGIONS = HALF // 1024
DISKS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}


def half(node: Node, at_sector: int, log: str, second_leg: str = "leg1") -> str:
    """A mirror of half a leg. The words for the log do not tell which half."""
    return (f"0 {HALF} mirror userspace {log} 2 {node.device('leg0')} {at_sector} {node.device(second_leg)} {at_sector}"
            " 1 handle_errors")


def segment(node: Node, at_sector: int) -> str:
    return half(node, at_sector, "3 lab-pvmove clustered-core 1024", "/dev/mapper/gate-leg1")


@scenario(tags=TAGS, variants={"": {"restarts": False}, "under-new-daemons": {"restarts": True}},
          only_in_full=("under-new-daemons",))
def next_segment_is_copied(lab: Lab, restarts: bool) -> None:
    """As LVM's pvmove: all nodes load the next segment under the same UUID, all suspend, then one after the other resumes."""
    fill_legs(lab)
    start_daemons(lab)
    gates = [Gate(node, "leg1") for node in lab.nodes]
    lab.each(lambda node: node.dm_create("m", segment(node, 0)))
    lab.each(lambda node: node.wait_in_sync("m"))
    lab.each(lambda node: node.dm_reload("m", segment(node, HALF)))
    lab.each(lambda node: node.dm_suspend("m", flush=False))
    for gate in gates:
        gate.close()
    if restarts:
        for node in (lab[1], lab[3]):
            node.kill_clogd()
            node.start_clogd()
    for node in lab.nodes:
        node.dm_resume("m")
        status = node.mirror_status("m")
        assert status.in_sync == 0, f"{node} believes the first segment's bits: {status}"
    for gate in gates:
        gate.open()
    lab.each(lambda node: node.wait_in_sync("m"))
    assert_replicas_agree(lab)
    # the same table again: nothing is copied
    copied = sum(counter(node, "regions_recovered") for node in lab.nodes)
    lab.each(lambda node: node.dm_suspend("m"))
    lab.each(lambda node: node.dm_resume("m"))
    lab.each(lambda node: node.wait_in_sync("m"))
    assert sum(counter(node, "regions_recovered") for node in lab.nodes) == copied
    status, said = lab[1].verify("m")
    assert status == 0 and said["finished"], said
    lab.each(lambda node: node.dm_remove_mirror("m"))
    lab.assert_same("leg0", "leg1")


def counter(node: Node, name: str) -> int:
    return node.clogctl("status", "--json")["logs"][0]["counters"][name]


@scenario(tags=TAGS, variants={"": {"restarts": False}, "under-a-new-daemon": {"restarts": True}}, default=False)
def second_mirror_with_a_uuid_in_use(lab: Lab, restarts: bool) -> None:
    """Made by a mistake of copy and paste: it is refused by name, its writes wait, and the first one's log works on."""
    fill_legs(lab)
    start_daemons(lab, "--hold 60000")
    mirror = ClusterMirror(lab, length_sectors=HALF).create()
    mirror.wait_in_sync()
    node = lab[1]
    node.dm_create("log2", f"0 1024 linear {node.device('log')} 4096")
    words = f"4 {mirror.uuid} clustered-disk /dev/mapper/log2 1024"
    if restarts:
        # The first one is idle: its kernel has no reason to speak to the next daemon.
        node.kill_clogd()
        node.start_clogd("--hold 60000")
    node.dm_create("twin", half(node, HALF, words))
    if restarts:
        node.run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 oflag=direct")
    wait_until(lambda: "two mirrors" in mirror.status(node)["reason"], "the status names the mistake")
    assert mirror.status(node)["state"] == "active"
    assert "two mirrors" in node.clogctl("status", mirror.uuid)
    assert node.mirror_status("twin").in_sync == 0
    held = node.start("dd if=/dev/zero of=/dev/mapper/twin bs=4k count=1 oflag=direct")
    for block in range(8):
        node.run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 oflag=direct seek={1280 + 128 * block}")
    assert held.poll() is None, "a write to the second mirror has ended"
    dirty = set(range(HALF_REGIONS)) - lab.read_log().clean
    assert {10, 17} <= dirty, f"the first one's log device has {sorted(dirty)} as dirty"
    # a suspend that flushes gives the write an error, so that it can be removed
    node.dm_suspend("twin")
    assert held.wait(check=False).status != 0
    node.dm_resume("twin")
    node.dm_remove("twin")
    assert mirror.status(node)["reason"] == ""
    node.dm_create("twin", half(node, HALF, words.replace(mirror.uuid, "lab-of-its-own")))
    node.wait_in_sync("twin")
    node.dm_remove("twin")
    mirror.end()


def start_read(node: Node, path: str) -> Handle:
    return node.start(f"dd if={path} bs=4k count=1 iflag=direct 2>/dev/null | md5sum")


@scenario(disks=DISKS, tags=TAGS, default=False)
def outdated_devices_are_not_read(lab: Lab) -> None:
    """A node has loaded its table before the first leg was replaced, and resumes it afterwards: it reads nothing with that."""
    args = "--replace-legs off"
    fill_legs(lab, ("leg0", "leg1", "leg2"))
    start_daemons(lab, args)
    mirror = ClusterMirror(lab, words=["devices:1"]).create()
    mirror.wait_in_sync()
    node = lab[3]
    former_line = node.mirror_line(mirror.uuid, **mirror.options)
    mirror.remove_on(node)
    node.run("dmsetup create --noudevsync --notable m")
    node.dm_reload("m", former_line)
    others = ClusterMirror(lab, nodes=lab.nodes[:2], **mirror.options)
    others.reload(flush=False, legs=("leg1", "leg2"), words=["sync", "devices:2"])
    others.wait_in_sync()
    lab[1].run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 oflag=direct")

    node.dm_resume("m")
    node.run("dmsetup mknodes m")
    wait_until(lambda: "suspended until" in mirror.status(node)["reason"], "the outdated table is suspended")
    assert "SUSPENDED" in node.run("dmsetup info m").out
    assert "suspended until" in node.clogctl_run("status").out
    read = start_read(node, mirror.path)
    node.kill_clogd()
    node.start_clogd(args)
    wait_until(lambda: "suspended until" in mirror.status(node)["reason"], "the next daemon knows that it is suspended")
    time.sleep(3)
    assert read.poll() is None, "old data was read"

    node.dm_reload("m", node.mirror_line(mirror.uuid, legs=("leg1", "leg2"), words=["devices:2"]))
    node.dm_resume("m")
    assert read.wait().out == start_read(lab[1], mirror.path).wait().out
    wait_until(lambda: mirror.status(node)["state"] == "active", "the node has the new devices")
    assert mirror.status(node)["reason"] == ""
    node.dm_remove_mirror("m")
    others.assert_equal_legs()
    others.remove()
    lab.assert_same("leg1", "leg2")
