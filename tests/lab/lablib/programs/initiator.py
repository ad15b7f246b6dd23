# SPDX-License-Identifier: GPL-2.0-or-later
"""A node's side of the SAN: udev, iscsid and multipathd."""
import os

from ..host.kernel import LAB_FILES, NODE_FILES
from ..host.network import neighbour_command
from ..host.san import Array, wwn

PROJECT_RULES = os.path.normpath(os.path.join(LAB_FILES, "..", "..", "udev"))
TIMEOUT_S = 120
POLL_S = 0.2


class Initiator:
    """The part of a node that uses arrays."""

    def start_initiator(self) -> None:
        """After a boot. The node has no LUN until it logs in."""
        san = self.lab.san
        self.run(f"{NODE_FILES}/start-initiator {self.logs['san']} {san.no_path_retry if san.multipath else ''}", TIMEOUT_S)

    def start_udev(self) -> None:
        """After a boot, for a node without a SAN. Returns when its disks have their names."""
        disks = " ".join(self.device(disk) for disk in self.lab.attached_disks)
        self.run("/lib/systemd/systemd-udevd --daemon && modprobe -a sd_mod virtio_scsi nvme && "
                 f"udevadm trigger --subsystem-match=block && until ls {disks}; do sleep {POLL_S}; done", TIMEOUT_S)

    def load_udev_rules(self) -> None:
        """Those of this project. They apply to the events from now on, until the node is switched off."""
        self.run(f"mkdir -p /run/udev/rules.d && cd {PROJECT_RULES} && for rules in *.rules.in; do "
                 f"sed 's|@sbindir@|{PROJECT_RULES}|g' $rules >/run/udev/rules.d/${{rules%.in}} || exit; done && "
                 "udevadm control --reload")

    def log_in(self, *arrays: Array) -> None:
        """Returns when their LUNs can be used, on all paths."""
        for array in arrays:
            new = "".join(f"iscsiadm -m node -T {array.target} -p {portal} -o new && " for portal in array.portals)
            self.run(f"{new} iscsiadm -m node -T {array.target} --login", TIMEOUT_S)
        self.wait_for_luns(*arrays)

    def log_out(self, array: Array) -> None:
        """Its SCSI disks vanish, also if it is off. A multipath device that is open stays, without paths."""
        self.run(f"iscsiadm -m node -T {array.target} --logout && udevadm settle", TIMEOUT_S)

    def wait_for_luns(self, *arrays: Array) -> None:
        """Until all their LUNs can be read and udev has finished; with multipath, until all paths are active."""
        for disk in (disk for array in arrays for disk in array.luns):
            device = self.lun_device(disk)
            works = f"dd if={device} of=/dev/null iflag=direct bs=4096 count=1"
            if self.lab.san.multipath:
                active = f"$(dmsetup status {device} | grep -o ':[0-9]* A ' | wc -l)"
                works = f"[ {active} = {self.lab.san.paths} ] && {works}"
            self.run(f"until [ -e {device} ] && {works}; do sleep {POLL_S}; done", TIMEOUT_S)
        self.run("udevadm settle", TIMEOUT_S)

    def rescan(self) -> None:
        """The kernel reads the identity and size of each SCSI disk again, and udev renews its names."""
        self.run("for disk in /sys/block/sd*; do echo 1 >$disk/device/rescan && echo change >$disk/uevent || exit; done; "
                 "udevadm settle", TIMEOUT_S)

    def cut_off_from(self, array: Array) -> None:
        """What this node sends to it is lost, until reconnect()."""
        self.run(neighbour_command([], [array.ident]))

    def reconnect(self, array: Array) -> None:
        self.run(neighbour_command([array.ident], []))

    def lun_device(self, disk: str) -> str:
        """The persistent name of a disk in an array: that of its multipath device, if the SAN has multipath."""
        return f"/dev/disk/by-id/{'dm-uuid-mpath-3' if self.lab.san.multipath else 'wwn-0x'}{wwn(disk)}"
