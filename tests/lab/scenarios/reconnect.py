# SPDX-License-Identifier: GPL-2.0-or-later
"""A daemon dies between the CTR and the RESUME of its kernel's reconnect.

If nobody listens to that RESUME, the kernel gives up its question whether a region is in sync, and writes one leg only.
"""
import time

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, start_daemons, wait_until
from lablib.host.channel import Handle
from lablib.labelled import LabelledMirror
from lablib.legs import SOON, copied, lasting_state, start_daemon
from lablib.node import Node
from lablib.programs.dm import table_lock
from lablib.scenario import scenario
from scenarios.labelled import NEEDS, begin

REPEATED_S = 18     # the kernel repeats an unanswered request after 15 s
GIVEN_UP = "Error trying to resume userspace log"
OTHER_TABLE = "0 8 mirror userspace 3 other clustered-core 8"
CONTROL = "/dev/mapper/control"


def runs(node: Node, name: str) -> bool:
    """A process of that name has a thread that has not ended."""
    return any(not line.startswith("Z") for line in node.run(f"ps -L -o stat= -C {name}", check=False).out.splitlines())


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


@scenario(tags=("restart",), timeout=240, variants={"alone": {"kills_all": False}, "with-its-standby": {"kills_all": True}},
          only_in_full=("with-its-standby",))
def daemon_dies_in_a_reconnect(lab: Lab, kills_all: bool) -> None:
    """The write waits for the next daemon, and reaches both legs. If the standby dies too, all is resynced."""
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab).create()
    regions = mirror.status(lab[1])["regions"]
    mirror.wait_in_sync()
    node = lab[3]
    before = copied(mirror) - mirror.status(node)["counters"]["regions_recovered"]
    earlier = len(node.all_clogd_logs())
    writer = hold_in_reconnect(lab, mirror, node)
    assert runs(node, "clogd-anchor")
    assert "cannot start clogd-anchor" not in node.all_clogd_logs()[earlier:]
    if kills_all:
        node.run("pkill -KILL -x 'clogd-standby|clogd-anchor'")
    node.kill_clogd()
    time.sleep(REPEATED_S)
    assert GIVEN_UP not in node.run("dmesg").out
    assert not runs(node, "clogd-standby"), "the standby ends when it has answered"
    assert runs(node, "clogd-anchor") == kills_all, "a killed anchor stays, and a living standby ends it"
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
    assert node.clogd_log().count("suspending the mirror for a moment") <= 2, "a suspend took the place of the reload"
    wait_until(lambda: not runs(node, "clogd-anchor"), "all anchors to end", 2 * REPEATED_S)
    mirror.end()


def assert_resync_waits(mirror: ClusterMirror) -> None:
    time.sleep(7)       # longer than a resync takes
    said = mirror.lab[1].clogctl_run("status", mirror.name).out
    assert "resync waits" in " ".join(said.split()), said


@scenario(tags=("restart",), timeout=240, default=False)
def interrupted_table_is_resumed(lab: Lab) -> None:
    """The next daemon cannot reload the table at once, and an administrator resumes it. The resync waits for the reload."""
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    node = lab[3]
    node.run(f"dmsetup load {mirror.name} --table '0 8 error'")     # clogd leaves the device alone then
    writer = hold_in_reconnect(lab, mirror, node)
    node.run("pkill -KILL -x 'clogd-standby|clogd-anchor'")
    node.kill_clogd()
    lab.heal()
    lab.wait_quorate()
    node.start_clogd()
    writer.wait(60)
    wait_until(lambda: "cannot suspend and resume" in node.clogd_log(), "the reload to fail")
    assert_resync_waits(mirror)
    node.dm_suspend(mirror.name, flush=False)
    node.run(f"{table_lock(mirror.name)} dmsetup clear {mirror.name} && dmsetup resume --noudevsync {mirror.name} && "
             f"dmsetup load {mirror.name} --table '0 8 error'")
    assert_resync_waits(mirror)
    node.run(f"dmsetup clear {mirror.name}")
    wait_until(lambda: not node.run("find /run/clogd -path '*/interrupted/*'").out, "the reload", 90)
    mirror.wait_in_sync()
    lab.assert_same("leg0", "leg1")
    mirror.end()


@scenario(**NEEDS, timeout=180)
def labelled_mirror_waits_for_its_anchor(lab: Lab) -> None:
    """While clogd-anchor cannot start, the kernel may not reconnect, and the status says so. Then the write goes on by itself."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    node = lab[3]
    node.kill_clogd()
    writer = node.start(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek=1000 oflag=direct")
    node.run(f"mount --bind /dev/null {CONTROL}")
    start_daemon(node, lasting_state, SOON)
    wait_until(lambda: node.clogd_log().count("cannot start clogd-anchor") >= 2, "two attempts")
    status = node.clogctl_run("status")
    assert status.status != 0 and "clogd-anchor" in status.out, status
    lab.note(status.out)
    assert not writer.done.is_set()
    assert node.ident in mirror.status(lab[1])["active_on"], "a mirror that cannot be looked up was taken for removed"
    node.run(f"umount --lazy {CONTROL}")
    writer.wait(60)
    mirror.wait_complete()
    wait_until(lambda: not runs(node, "clogd-anchor") and not runs(node, "clogd-standby"), "both helpers to end", 60)
    mirror.down()
    mirror.assert_same_data()
