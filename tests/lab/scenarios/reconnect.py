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
STANDBY = "pgrep -x clogd-standby"


def hold_in_reconnect(lab: Lab, mirror: ClusterMirror, node: Node) -> Handle:
    """A write makes the kernel reconnect, and its RESUME waits for quorum. Returns the writer."""
    node.kill_clogd()
    lab.cut_off(node)
    node.run("dmesg -C")
    writer = node.start(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek=1000 oflag=direct")
    wait_until(lambda: "server not found" in node.run("dmesg").out, "the kernel to miss its daemon")
    node.start_clogd()
    wait_until(lambda: "DM_ULOG_CTR complete" in node.run("dmesg").out, "the kernel to reconnect")
    return writer


@scenario(tags=("restart",), timeout=240, variants={"alone": {"with_standby": False}, "with-its-standby": {"with_standby": True}})
def daemon_dies_in_a_reconnect(lab: Lab, with_standby: bool) -> None:
    """The write reaches both legs: at once if the standby lives, and by a full resync if it was killed too."""
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab).create()
    regions = mirror.status(lab[1])["regions"]
    mirror.wait_in_sync()
    node = lab[3]
    before = copied(mirror) - mirror.status(node)["counters"]["regions_recovered"]
    writer = hold_in_reconnect(lab, mirror, node)
    if with_standby:
        node.run(f"kill -KILL $({STANDBY})")
    node.kill_clogd()
    time.sleep(REPEATED_S)
    assert (GIVEN_UP in node.run("dmesg").out) == with_standby
    assert node.run(STANDBY, check=False).status != 0, "the standby ends when it has answered"
    lab.heal()
    lab.wait_quorate()
    node.start_clogd()
    writer.wait(60)
    wait_until(lambda: not node.run("find /run/clogd -path '*/interrupted/*' -o -path '*/reconnecting/*'").out,
               "the reconnect to be over")
    mirror.wait_in_sync()
    lab.assert_same("leg0", "leg1")
    assert (copied(mirror) - before >= regions) == with_standby
    assert ("was killed while the kernel was reconnecting" in node.all_clogd_logs()) == with_standby
    mirror.end()
