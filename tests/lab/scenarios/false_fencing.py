# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencings that would do nothing, with real arrays, sbd, Corosync and systemd. tests/unit/check-false-fencing has more cases."""
import pathlib
import shutil

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.host.san import San
from lablib.labelled import must, refusal
from lablib.legs import LEGS
from lablib.node import Node
from lablib.programs import debian
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario
from scenarios.disk_fencing import WATCHDOG_S, start_sbd
from scenarios.fence_command import CLOGD_FENCE, FENCING_S, FILES, NEEDS, Cluster, attempts, configure, power_switch, wait_fenced

WITHOUT_LINK_0 = "s/ring0_addr/ring1_addr/; s/linknumber: 0/linknumber: 1/"


def assert_check_fails(lab: Lab, words: str) -> None:
    said = " ".join(refusal(lab[1], "check-fencing").split())
    assert words in said, said


def can_write(node: Node, leg: str) -> bool:
    """Writes back what it has read, where the mirror is idle. The first command may only get a unit attention."""
    copy = f"dd if={node.device(leg)} of={node.device(leg)} skip=14 seek=14 bs=1M count=1 iflag=direct oflag=direct"
    return node.run(f"{copy} || {copy}", check=False).status == 0


@scenario(nodes=3, **NEEDS, memory="384M", disks={"leg0": "16M", "leg1": "16M"},
          san=San(arrays=(("leg0",), ("leg1",)), multipath=False), default=False)
def reservations_that_fence_nothing(lab: Lab) -> None:
    """A leg that is left out and an array that has lost its reservations fail the check, and confirm no fencing."""
    first, second = (lab[1].device(leg) for leg in LEGS)
    files = f"agent = fence_scsi\ndevices = {first},{second}\nplug = NODE"
    cluster, victim = Cluster(lab).start(files), lab[3]
    must(lab[1], "check-fencing")
    configure(lab[2], files.replace(f",{second}", ""))
    assert_check_fails(lab, "leg 2 of the mirror data")
    configure(lab[2], files)
    lab[1].run(f"sg_persist -n -o --clear -K $(cat /run/cluster.key) -d {second}")
    assert_check_fails(lab, "has no reservation")
    lab.cut_off(victim)
    wait_until(lambda: any(each["state"] != "running" for each in attempts(lab[1])), "an attempt ends", FENCING_S)
    assert attempts(lab[1])[0]["state"] == "failed" and can_write(victim, "leg1"), attempts(lab[1])
    for node in lab.nodes[:2]:
        node.run(f"{CLOGD_FENCE} --unfence")
    wait_fenced(lab[1])
    assert not any(can_write(victim, leg) for leg in LEGS)
    cluster.mirror.write(lab[1])
    lab.power_off()


@scenario(nodes=2, **NEEDS | {"tags": ("fence-command",)}, disks={"leg0": "16M", "leg1": "16M"},
          san=San(arrays=(("leg0",), ("leg1",)), multipath=False), default=False)
def node_is_unfenced_without_an_array(lab: Lab) -> None:
    """It can write to the other array at once, and to the missing one when that is back."""
    files = f"agent = fence_scsi\ndevices = {','.join(lab[1].device(leg) for leg in LEGS)}\nplug = NODE"
    lab.each(lambda node: configure(node, files))
    lab[1].run(f"{CLOGD_FENCE} --unfence")
    assert not can_write(lab[2], "leg1")
    lab[2].log_out(lab.arrays[0])
    lab[2].run(f"{CLOGD_FENCE} --unfence --retry >/dev/console 2>&1")
    assert can_write(lab[2], "leg1")
    lab[2].log_in(lab.arrays[0])
    wait_until(lambda: can_write(lab[2], "leg0"), "the node is registered with the array that is back", FENCING_S)


@scenario(nodes=3, **NEEDS, disks={"leg0": "16M", "leg1": "16M", "pill": "4M"}, memory="384M", default=False)
def sbd_that_does_not_run(lab: Lab) -> None:
    """The check fails although the node has a slot. With sbd it passes, and the node is reset whatever power_timeout says."""
    sbd = f"sbd -d {lab[1].device('pill')}"
    lab[1].run(f"{sbd} -1 {WATCHDOG_S} -4 {2 * WATCHDOG_S} create && {sbd} allocate node3")
    for node in lab.nodes[:2]:
        start_sbd(node, sbd)
    cluster = Cluster(lab).start(f"agent = fence_sbd\ndevices = {lab[1].device('pill')}\nplug = NODE\npower_timeout = 5")
    assert_check_fails(lab, "cannot fence node3 at level 1: sbd does not run here")
    start_sbd(lab[3], sbd)
    must(lab[1], "check-fencing")
    daemon, lab[3].clogd = lab[3].clogd, None
    lab.cut_off(lab[3])
    lab.note(wait_fenced(lab[1])["output"])
    assert daemon.done.is_set(), "the node still runs"
    cluster.mirror.write(lab[1])
    lab.power_off()


@scenario(nodes=3, **NEEDS, corosync=False)
def node_list_without_link_0(lab: Lab) -> None:
    """The nodes are checked, and fenced by their names."""
    lab.each(lambda node: node.start_corosync(edit=WITHOUT_LINK_0))
    lab.wait_quorate()
    with Fencing(lab) as switch:
        files = power_switch(switch.directory)
        cluster = Cluster(lab).start(files)
        lab[1].run(f"rm {FILES}/node3.conf")
        assert_check_fails(lab, "node3.conf: No such file")
        configure(lab[1], files)
        lab.cut_off(lab[3])
        wait_fenced(lab[1])
        assert switch.asked == ["node3"], switch.asked
        cluster.mirror.write(lab[1])
        lab.power_off()


# Debian's tree has no fence agents. The check needs no more of this one than its metadata.
SET_UP_SBD = """set -e
printf '%s\\n' '#!/bin/sh' 'echo "<a><parameter name=\\"devices\\"/><parameter name=\\"plug\\"/></a>"' >/usr/sbin/fence_sbd
chmod +x /usr/sbin/fence_sbd
printf '%s\\n' SBD_DEVICE={disk} SBD_WATCHDOG_DEV=/dev/watchdog1 SBD_PACEMAKER=no SBD_SYNC_RESOURCE_STARTUP=no \\
	'SBD_OPTS=-n node1 -s 1' >/etc/default/sbd
install -d -m 700 /etc/clogd/fence
printf 'agent = fence_sbd\\ndevices = {disk}\\nplug = node1\\n' | install -m 600 /dev/stdin /etc/clogd/fence/node1.conf
printf 'fencing = on\\nfence-command = /usr/sbin/clogd-fence\\n' >/etc/clogd/clogd.conf
cat >/etc/systemd/system/user.service <<'END'
[Unit]
After=clogd.service
[Service]
RemainAfterExit=yes
ExecStart=true
ExecStop=/bin/sh -c 'sleep 3; clogctl check-fencing >{result} 2>&1; echo status $$? >>{result}'
END
systemctl daemon-reload
systemctl enable sbd
"""


@scenario(nodes=1, disks={"pill": "4M"}, memory=debian.MEMORY, modules=(*debian.MODULES, "softdog"), debian=True, corosync=False,
          timeout=400, default=False)
def fencing_works_from_boot_to_shutdown(lab: Lab) -> None:
    """Under systemd, clogd starts only once sbd runs. During a shutdown sbd goes on, and the fence-command can be run."""
    node, result = lab[1], pathlib.Path(lab.rundir.file("check-at-shutdown"))
    debian.install_clogd(lab)
    for path in ("/usr/sbin/sbd", "/lib/systemd/system/sbd.service"):
        node.run(f"cp {shutil.copy(path, lab.rundir.path)} {path}")
    node.run(SET_UP_SBD.format(disk=node.device("pill"), result=result))
    # The disk has no header yet.
    node.run(f"{node.configure_corosync(1)}systemctl start corosync", 120, check=False)
    assert node.run("systemctl start clogd", 120, check=False).status != 0, "clogd has started without sbd"
    assert "sbd does not run here" in node.run("journalctl -u clogd").out
    node.run(f"sbd -d {node.device('pill')} -1 {WATCHDOG_S} -4 {2 * WATCHDOG_S} create")
    wait_until(lambda: node.run("clogctl check-fencing", check=False).status == 0, "sbd and clogd are started again", 40)
    node.run("systemctl start user")
    node.start("systemctl poweroff")
    wait_until(lambda: not node.is_up, "the node is off", 120)
    assert result.read_text(encoding="utf-8").endswith("status 0\n"), result.read_text(encoding="utf-8")
    node.power_off()
