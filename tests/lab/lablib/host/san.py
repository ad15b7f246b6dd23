# SPDX-License-Identifier: GPL-2.0-or-later
"""Storage arrays: kernels of their own on the nodes' network, which export disks with the Linux iSCSI target."""
import hashlib
import itertools
from dataclasses import dataclass

from .disks import SECTOR_BYTES, Disks
from .errors import LabError, NodeDown
from .kernel import Equipment
from .machine import Machine
from .network import Switch, address
from .rundir import RunDir
from .uml import UmlKernel

MEMORY_MB = 128
MODULES = ("dm-mod", "target_core_mod", "target_core_iblock", "iscsi_target_mod")
CONFIGFS = "/sys/kernel/config"
BACKSTORES = f"{CONFIGFS}/target/core/iblock_0"
# Any initiator may log in and write.
OPEN_ACCESS = {"authentication": 0, "generate_node_acls": 1, "cache_dynamic_acls": 1, "demo_mode_write_protect": 0}
# UNMAP, WRITE SAME with unmapping, and the promise that unmapped blocks read as zeros.
THIN_ATTRIBUTES = ("emulate_tpu", "emulate_tpws", "unmap_zeroes_data")
FIRST_PORT = 3260
LARGE_SECTOR_BYTES = 4096
# The target makes a disk's WWN of this prefix and the first digits of its serial number.
WWN_PREFIX = "6001405"
SERIAL_DIGITS = 25
COMMAND_TIMEOUT_S = 60


@dataclass(frozen=True)
class San:
    """Which of a lab's disks are in arrays, and how the nodes reach them. Other disks are attached to the nodes."""
    arrays: tuple[tuple[str, ...], ...] = (("leg0", "log"), ("leg1",))      # the disks of each, in the order of their LUNs
    multipath: bool = True
    paths: int = 1                          # from each node to each array
    no_path_retry: str = "fail"             # as in multipath.conf(5)
    large_sectors: tuple[str, ...] = ()     # disks whose sectors have 4096 bytes
    unexported: tuple[str, ...] = ()        # disks that are no LUN until Array.export() names them
    growing: tuple[str, ...] = ()           # disks whose LUNs have half their size until Array.enlarge()
    quorum_device: bool = False             # one more machine, which runs corosync-qnetd

    @property
    def disks(self) -> list[str]:
        return [disk for disks in self.arrays for disk in disks]


def serial_number(disk: str) -> str:
    return hashlib.sha256(disk.encode()).hexdigest()[:SERIAL_DIGITS]


def wwn(disk: str) -> str:
    """In hexadecimal digits, without a prefix. It belongs to the disk, whichever LUN that is."""
    return WWN_PREFIX + serial_number(disk)


def disk_identity(disk: str) -> str:
    """As clogd prints it."""
    return f"naa.{wwn(disk)}"


class Array(Machine):
    """It boots with the LUNs that it had. Nodes that are still logged in reconnect by themselves."""

    def __init__(self, san: San, index: int, ident: int, rundir: RunDir, images: Disks, switch: Switch) -> None:
        """It has the disks san.arrays[index]. `ident` gives its address, and must be that of no node."""
        self.san = san
        self.ident = ident
        self.name = f"array{index}"
        self.target = f"iqn.2001-01.invalid.lab:{self.name}"
        self.portals = [f"{address(ident)}:{FIRST_PORT + path}" for path in range(san.paths)]
        self.images = images
        self.disks = san.arrays[index]
        self.luns = self._first_luns()
        self._halved = set(san.growing)
        self._portal_group = f"{CONFIGFS}/target/iscsi/{self.target}/tpgt_1"
        self.kernel = UmlKernel(Equipment(self.name, ident, MEMORY_MB, MODULES, self.disks), rundir, images, switch)

    def wait_ready(self) -> None:
        """The portals open last: a node that reconnects must find all its LUNs."""
        self.kernel.wait_ready()
        group = self._portal_group
        self._run(f"mount -t configfs configfs {CONFIGFS}", *(self._add_backstore(disk) for disk in self.disks),
                  f"mkdir -p {group}", *(f"echo {value} >{group}/attrib/{name}" for name, value in OPEN_ACCESS.items()),
                  *(self._add_lun(number, disk) for number, disk in enumerate(self.luns)),
                  f"echo 1 >{group}/enable", *(f"mkdir {group}/np/{portal}" for portal in self.portals))

    def reset(self) -> None:
        """Off, and with the LUNs of the beginning."""
        self.power_off()
        self.luns = self._first_luns()
        self._halved = set(self.san.growing)

    def export(self, *disks: str) -> None:
        """These are LUN 0, 1, ... from now on, or from the next boot. Nodes are not told: they log in again, or rescan."""
        if not set(disks) <= set(self.disks):
            raise LabError(f"{self.name} has the disks {self.disks}, and cannot export {disks}")
        changes = [(number, old, new) for number, (old, new) in enumerate(itertools.zip_longest(self.luns, disks))
                   if old != new]
        if self.is_up:
            self._run(*(self._remove_lun(number) for number, old, _ in changes if old),
                      *(self._add_lun(number, new) for number, _, new in changes if new))
        self.luns = disks

    def enlarge(self, disk: str) -> None:
        """Its LUN gets the size of the whole disk. Nodes are not told: they rescan."""
        self._halved.remove(disk)
        self._run(f"dmsetup load {disk} --table '{self._table(disk)}'", f"dmsetup resume --noudevsync --nolockfs {disk}")

    def hang(self) -> None:
        """It completes no read or write until resume(), but still answers pings, so the connections stay up."""
        self._run(*(f"dmsetup suspend --noudevsync --nolockfs {disk}" for disk in self.disks))

    def resume(self) -> None:
        self._run(*(f"dmsetup resume --noudevsync {disk}" for disk in self.disks))

    def limit_reads(self, per_second: int) -> None:
        """Of each disk, from all nodes together; 0: no limit."""
        groups = "/run/blkio"
        self._run(f"mountpoint -q {groups} || {{ mkdir -p {groups} && mount -t cgroup -o blkio none {groups}; }}",
                  *(f'echo "$(stat -c %Hr:%Lr {self.kernel.device(disk)}) {per_second}" '
                    f">{groups}/blkio.throttle.read_iops_device" for disk in self.disks))

    def _first_luns(self) -> tuple[str, ...]:
        return tuple(disk for disk in self.disks if disk not in self.san.unexported)

    def _table(self, disk: str) -> str:
        sectors = self.images.sizes[disk] // SECTOR_BYTES
        return f"0 {sectors // 2 if disk in self._halved else sectors} linear {self.kernel.device(disk)} 0"

    def _add_backstore(self, disk: str) -> str:
        """On a linear device, which hang() can suspend."""
        store = f"{BACKSTORES}/{disk}"
        provisioning = "".join(f"\necho 1 >{store}/attrib/{name}" for name in THIN_ATTRIBUTES if disk in self.images.thin)
        return (f"dmsetup create --noudevsync {disk} --table '{self._table(disk)}'\n"
                f"dmsetup mknodes {disk}\n"
                f"mkdir -p {store}\n"
                f"echo udev_path=/dev/mapper/{disk} >{store}/control\n"
                f"echo 1 >{store}/enable\n"
                f"echo {serial_number(disk)} >{store}/wwn/vpd_unit_serial\n"
                f"echo {LARGE_SECTOR_BYTES if disk in self.san.large_sectors else SECTOR_BYTES} >{store}/attrib/block_size"
                + provisioning)

    def _add_lun(self, number: int, disk: str) -> str:
        lun = f"{self._portal_group}/lun/lun_{number}"
        return f"mkdir {lun}\nln -s {BACKSTORES}/{disk} {lun}/disk"

    def _remove_lun(self, number: int) -> str:
        lun = f"{self._portal_group}/lun/lun_{number}"
        return f"rm {lun}/disk\nrmdir {lun}"

    def _run(self, *commands: str) -> None:
        if not self.is_up:
            raise NodeDown(f"{self.name} is off")
        self.kernel.channel.run("\n".join(["set -e", *commands])).wait(COMMAND_TIMEOUT_S)


class QuorumDevice(Machine):
    """A machine in a third place, which all nodes reach even when they do not reach each other."""

    def __init__(self, ident: int, rundir: RunDir, images: Disks, switch: Switch) -> None:
        self.name = "qnetd"
        self.address = address(ident)
        self.kernel = UmlKernel(Equipment(self.name, ident, MEMORY_MB, ["dm-mod"]), rundir, images, switch)

    def wait_ready(self) -> None:
        self.kernel.wait_ready()
        self.kernel.channel.run("mkdir -p /run/corosync-qnetd && exec corosync-qnetd -f -4 -s off >/dev/console 2>&1")
