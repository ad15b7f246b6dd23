# SPDX-License-Identifier: GPL-2.0-or-later
"""A daemon dies between the CTR and the RESUME of its kernel's reconnect.

If nobody listens to that RESUME, the kernel gives up its question whether a region is in sync, and writes one leg only.
"""
import time

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, start_daemons, wait_until
from lablib.host.channel import Handle
from lablib.legs import copied
from lablib.node import Node
from lablib.scenario import scenario

REPEATED_S = 18     # the kernel repeats an unanswered request after 15 s
GIVEN_UP = "Error trying to resume userspace log"
OTHER_TABLE = "0 8 mirror userspace 3 other clustered-core 8"
CONTROL = "/dev/mapper/control"


def runs(node: Node, name: str) -> bool:
    """A process of that name has a thread that has not ended."""
    return any(not line.startswith("Z") for line in node.run(f"ps -L -o stat= -C {name}", check=False).out.splitlines())


def hold_in_reconnect(lab: Lab, mirror: ClusterMirror, node: Node, has_anchor: bool) -> Handle:
    """A write makes the kernel reconnect, and its RESUME waits for quorum. Returns the writer."""
    node.kill_clogd()
    lab.cut_off(node)
    node.run("dmesg -C")
    writer = node.start(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek=1000 oflag=direct")
    wait_until(lambda: "server not found" in node.run("dmesg").out, "the kernel to miss its daemon")
    if not has_anchor:
        node.run(f"mount --bind /dev/null {CONTROL}")
    node.start_clogd()
    wait_until(lambda: "DM_ULOG_CTR complete" in node.run("dmesg").out, "the kernel to reconnect")
    if not has_anchor:
        node.run(f"umount --lazy {CONTROL}")
    return writer


@scenario(tags=("restart",), timeout=240, variants={"alone": {"kills_all": False, "has_anchor": True},
                                                    "with-its-standby": {"kills_all": True, "has_anchor": True},
                                                    "without-an-anchor": {"kills_all": True, "has_anchor": False}})
def daemon_dies_in_a_reconnect(lab: Lab, kills_all: bool, has_anchor: bool) -> None:
    """The write waits for the next daemon, and reaches both legs. Without an anchor it takes a full resync to get there."""
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab).create()
    regions = mirror.status(lab[1])["regions"]
    mirror.wait_in_sync()
    node = lab[3]
    before = copied(mirror) - mirror.status(node)["counters"]["regions_recovered"]
    earlier = len(node.all_clogd_logs())
    writer = hold_in_reconnect(lab, mirror, node, has_anchor)
    assert runs(node, "clogd-anchor") == has_anchor
    assert ("cannot start clogd-anchor" in node.all_clogd_logs()[earlier:]) != has_anchor
    if kills_all:
        node.run("pkill -KILL -x 'clogd-standby|clogd-anchor'")
    node.kill_clogd()
    time.sleep(REPEATED_S)
    assert (GIVEN_UP in node.run("dmesg").out) != has_anchor
    assert not runs(node, "clogd-standby"), "the standby ends when it has answered"
    assert runs(node, "clogd-anchor") == (kills_all and has_anchor), "a killed anchor stays, and a living standby ends it"
    other = node.run(f"dmsetup create other --noudevsync --table '{OTHER_TABLE}'", check=False, timeout=10)
    assert other.status != 0, "other requests than RESUME find no listener, and fail at once"
    assert "anchor" not in node.run("dmsetup ls").out
    lab.heal()
    lab.wait_quorate()
    node.start_clogd()
    writer.wait(60)
    wait_until(lambda: not node.run("find /run/clogd -path '*/interrupted/*' -o -path '*/reconnecting/*'").out,
               "the reconnect to be over")
    mirror.wait_in_sync()
    lab.assert_same("leg0", "leg1")
    assert (copied(mirror) - before >= regions) == kills_all
    assert ("was killed while the kernel was reconnecting" in node.all_clogd_logs()[earlier:]) == kills_all
    wait_until(lambda: not runs(node, "clogd-anchor"), "all anchors to end", 2 * REPEATED_S)
    mirror.end()
