# SPDX-License-Identifier: GPL-2.0-or-later
"""What only machines in QEMU can show: a pause that they do not notice, disks that are unplugged, and Debian's own boot."""
import time

from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import fill_legs, wait_until
from lablib.host.qemu import Bus
from lablib.labelled import DATA_OFFSET, LabelledMirror, connect_all
from lablib.ledger import DISK, Ledger
from lablib.legs import LEGS, SOON, lasting_state, start_daemon, wait_degraded, wait_well
from lablib.load import await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs import debian
from lablib.scenario import scenario

QEMU = {"default": False, "tags": ("qemu", "machines"), "timeout": 300}
PAUSE_S = 60
SIZE_MB = 6
SOME_WRITES = 20
BOOT_S = 60
DATA = "/srv/data"


@scenario(**QEMU, nodes=3, bus=Bus.VIRTIO, modules=("dm_zero",), disks={"leg0": "16M", "leg1": "16M", DISK: "1M"})
def machine_is_paused_for_a_minute(lab: Lab) -> None:
    """Nobody fences it. The others write on, and when it continues it neither reads old data nor makes the legs differ."""
    lab.each(lambda node: start_daemon(node, lasting_state, "--fencing on"))
    connect_all(lab)
    mirror = LabelledMirror(lab).create("--nosync", "--size", f"{SIZE_MB}M", "--region-size", "64K")
    ledger = Ledger(mirror, SIZE_MB, seed=1)
    lab.each(ledger.start)

    def await_writes(nodes: list[Node]) -> None:
        lab.each(lambda node: node.start_await_writes(mirror.name, node.writes_done(mirror.name) + SOME_WRITES).wait(), nodes)
        ledger.assert_no_findings()

    await_writes(lab.nodes)
    paused = lab[mirror.status(lab[1])["log_writer"]]
    others = [node for node in lab.nodes if node is not paused]
    with paused.kernel.paused():
        ends = time.monotonic() + PAUSE_S
        lab.wait_quorate([node.ident for node in others])
        await_writes(others)
        assert f"clogctl fenced {paused.ident}" in others[0].clogctl("status")
        time.sleep(max(0.0, ends - time.monotonic()))
    lab.wait_quorate()
    await_writes(lab.nodes)
    wait_well(mirror)
    lab.each(ledger.stop)
    wait_well(mirror)
    ledger.assert_legs_agree(LEGS, SIZE_MB << 20)
    mirror.down()


def is_there(node: Node, disk: str) -> bool:
    return node.run(f"[ -e {node.device(disk)} ]", check=False).status == 0


def unplug_and_plug(lab: Lab) -> None:
    fill_legs(lab)
    lab.each(Node.start_udev)
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    mirror.wait_complete()
    loads = start_loads(lab.nodes, mirror.path, size_mb=1, rate_iops=20)
    for number, nodes in ((1, lab.nodes), (2, lab.nodes[1:])):
        disk = LEGS[number - 1]
        await_more_writes(loads, SOME_WRITES)
        lab.each(lambda node: node.kernel.unplug(disk), nodes)
        wait_until(lambda: not any(is_there(node, disk) for node in nodes), "the disk is gone")
        wait_degraded(mirror)
        await_more_writes(loads, SOME_WRITES)
        told = nodes[0].clogctl("status", mirror.name)
        lab.note(next(line for line in told.splitlines() if line.startswith(f"  leg {number} ")))
        lab.each(lambda node: node.kernel.plug(disk), nodes)
        wait_well(mirror)
    stop_loads(loads)
    mirror.down()
    mirror.assert_same_data(DATA_OFFSET)
    lab.power_off()     # udev runs


PLUGGED = {**QEMU, "nodes": 2, "disks": dict.fromkeys(LEGS, "26M"), "modules": ("dm_zero",)}


@scenario(**PLUGGED, bus=Bus.NVME)
def nvme_disks_are_unplugged(lab: Lab) -> None:
    """Under writes, the first leg from all nodes and then the second from one. Each is taken back when it is plugged in."""
    unplug_and_plug(lab)


@scenario(**PLUGGED, bus=Bus.SCSI)
def scsi_disks_are_unplugged(lab: Lab) -> None:
    """The same with SCSI disks."""
    unplug_and_plug(lab)


def succeeds(node: Node, command: str) -> bool:
    return node.run(command, BOOT_S, check=False).status == 0


@scenario(**QEMU | {"timeout": 900}, nodes=2, bus=Bus.VIRTIO, debian=True, corosync=False,
          memory=debian.MEMORY, disks=dict.fromkeys(("leg0", "leg1", "leg2", "leg3"), "24M"))
def packages_are_installed_and_booted(lab: Lab) -> None:
    """One command installs both packages on node 1, and node 2 gets only clogd. After a reboot node 1 has its mirrors again."""
    node = lab[1]
    package = deploy_page.build_package(lab)
    lab.each(lambda each: each.run(f"apt-get -y install {package} {'/root/clogd-dkms_*.deb' if each is node else ''}", 300))
    assert f"{lab.linux.release}, x86_64: installed" in node.run("dkms status clogd").out
    assert not succeeds(node, "systemctl is-active pacemaker")
    debian.start_cluster(lab, "corosync clogd")
    lab.each(lambda each: each.run("systemctl enable corosync clogd", BOOT_S))
    wait_until(lambda: all("quorate, members 1,2" in each.run("clogctl status", check=False).out for each in lab.nodes),
               "a cluster", BOOT_S)

    # The first leg of the second mirror has no label, so only udev's list keeps others from using its file system.
    a, b, c, d = (f"/dev/disk/by-id/virtio-leg{number}" for number in range(4))
    node.run(f"clogctl create data {a} {b} && mkfs.ext4 -q /dev/mapper/data && mkdir {DATA} && "
             f"echo '/dev/mapper/data {DATA} auto _netdev,x-systemd.after=clogd-up.service 0 0' >>/etc/fstab && "
             f"systemctl daemon-reload && mount {DATA} && echo written before >{DATA}/file", BOOT_S)
    node.run(f"mkfs.ext4 -q -L kept {c} 16M && clogctl create kept {c} {d} --keep-data --size 16M", BOOT_S)
    assert node.run("dmsetup table --target clogd").out.count(" clogd target ") == 2
    node.run("update-initramfs -u", 300)
    packed = node.run("lsinitramfs /boot/initrd.img-$(uname -r)", BOOT_S).out
    assert all(name in packed for name in ("61-clogd.rules", "clogd-disks", "hidden-disks")), packed

    node.start("systemctl reboot")
    wait_until(lambda: not node.is_up, "node 1 has shut down", BOOT_S)
    lab[2].run("echo written meanwhile | dd of=/dev/mapper/kept bs=512 conv=sync oflag=direct", BOOT_S)
    node.boot()
    wait_until(lambda: succeeds(node, f"mountpoint {DATA} && clogctl check"), "the mirrors are back", BOOT_S)
    assert node.run(f"cat {DATA}/file").out == "written before\n"
    assert "written meanwhile" in node.run("dd if=/dev/mapper/kept bs=512 count=1 iflag=direct").out
    assert node.run("dmsetup table --target clogd").out.count(" clogd target ") == 2
    assert node.run(f"lsblk --nodeps --noheadings --output FSTYPE {a} {b} {c} {d}").out.split() == ["clogd_member"] * 4
    assert node.run("realpath /dev/disk/by-label/kept").out == node.run("realpath /dev/mapper/kept").out
    assert not node.run("systemctl --failed --no-legend").out
    lab[2].run("clogctl verify data kept", BOOT_S)

    # As before a downgrade to 1.0. Afterwards one command loads the module and takes it into use.
    node.run("/var/lib/dpkg/info/clogd.prerm upgrade 1.0.1 && rmmod dm-clogd", BOOT_S)
    node.run("clogctl tune --module on data", BOOT_S, check=False)      # node 2 refuses
    assert " clogd target " in node.run("dmsetup table data").out

    node.run(f"umount {DATA} && clogctl down --all && apt-get -y purge clogd-dkms clogd", 300)
    assert not node.run("find /lib/modules -name 'dm-*clogd*'").out
    lab.power_off()
