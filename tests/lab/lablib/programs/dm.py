# SPDX-License-Identifier: GPL-2.0-or-later
"""Device-mapper devices of a node."""
import contextlib
import shlex
import time
from typing import Iterator, Sequence

from ..host.channel import Handle
from ..host.errors import LabTimeout
from ..host.patience import deadline, nap
from ..host.san import wwn
from .mirror import MirrorStatus, log_words, mirror_table, parse_mirror_status

UDEVLESS = "--noudevsync --noudevrules"
TABLE_LOCK_S = 10
SYNC_POLL_S = 0.1
STAT_POLL_S = 0.05


def table_lock(name: str) -> str:
    """Before a dmsetup that suspends or loads: clogd does not suspend the mirror itself meanwhile."""
    return f"mkdir -p /run/clogd; exec 9>/run/clogd/{name}.lock; flock --timeout {TABLE_LOCK_S} 9;"


def in_sysfs(name: str) -> str:
    """Before a command that needs the directory of this device, as $at. No program is started."""
    return (f'for at in /sys/block/dm-* none; do read -r name <$at/dm/name && [ "$name" = {name} ] && break; done\n'
            f'[ $at != none ] || {{ echo "no device {name}" >&2; exit 1; }}\n')


def counting_writes(name: str) -> str:
    """Before a command that calls `count`, which sets $complete to the writes to this device that are.

    The device's stat counts writes when they begin (block/blk-core.c of 6.1).
    """
    return (in_sysfs(name) +
            "count() { read -r _ _ _ _ begun _ <$at/stat && read -r _ under_way <$at/inflight && "
            "complete=$((begun - under_way)); }\n")


def becoming(name: str, table: str) -> str:
    """In one command: under load each takes a node tenths of a second."""
    return f"dmsetup load {name} --table {shlex.quote(table)} && dmsetup resume {UDEVLESS} --noflush --nolockfs {name}"


class DeviceMapper:
    """The part of a node that knows dmsetup. A device is named as in dmsetup, a disk as in the lab."""

    @property
    def _udev_options(self) -> str:
        """On a SAN udev runs, and dmsetup works with it as on any server."""
        return "" if self.lab.san else UDEVLESS

    def dm_create(self, name: str, table: str, timeout: float = 30, uuid: str = "") -> str:
        """Creates and activates; returns the path of the new device."""
        options = f"{self._udev_options} --uuid {uuid}" if uuid else self._udev_options
        self.run(f"dmsetup create {options} {name} --table {shlex.quote(table)} && dmsetup mknodes {name}", timeout)
        return f"/dev/mapper/{name}"

    @contextlib.contextmanager
    def dm_locked(self, name: str, then: str = "true", timeout: float = 60) -> Iterator[None]:
        """Holds the mirror's lock, so that clogd cannot change its table here. `then` runs last, still under the lock."""
        flag = "/run/lab/locked"
        holder = self.start(f"{table_lock(name)} touch {flag}; while [ -e {flag} ]; do sleep 0.1; done; {then}")
        self.run(f"until [ -e {flag} ]; do sleep 0.1; done")
        yield
        self.run(f"rm {flag}")
        holder.wait(timeout)

    def dm_reload(self, name: str, table: str, timeout: float = 30) -> None:
        """Loads a table beside the live one; a resume makes it live."""
        self.run(f"{table_lock(name)} dmsetup load {name} --table {shlex.quote(table)}", timeout)

    def dm_suspend(self, name: str, flush: bool = True, timeout: float = 30) -> None:
        self.run(f"{table_lock(name)} dmsetup suspend {'' if flush else '--noflush'} --nolockfs {name}", timeout)

    def dm_resume(self, name: str, timeout: float = 30) -> None:
        self.run(f"dmsetup resume {self._udev_options} {name}", timeout)

    def dm_remove(self, name: str, timeout: float = 30, retry: bool = False) -> None:
        option = "--retry" if retry or self.lab.san else ""     # udev opens a device after each writer has closed it
        self.run(f"dmsetup remove {self._udev_options} {option} {name} && rm -f /dev/mapper/{name}", timeout)

    def dm_remove_mirror(self, name: str) -> None:
        """As docs/tables.md says: clogd may be reading a block of it."""
        self.dm_remove(name, retry=True)

    def dm_names(self) -> list[str]:
        lines = self.run("dmsetup ls").out.splitlines()
        return [line.split()[0] for line in lines if "\t" in line]

    def dm_status(self, name: str, timeout: float = 30) -> str:
        return self.run(f"dmsetup status {name}", timeout).out.strip()

    def dm_delay(self, name: str, disk: str, read_ms: int = 0, write_ms: int = 0) -> str:
        """A slow disk above a disk: delays reads and writes. Returns its path."""
        device = self.device(disk)
        return self.dm_create(name, f"0 {self.device_sectors(disk)} delay {device} 0 {read_ms} {device} 0 {write_ms}")

    def limit_writes(self, disk: str, mb_per_s: int) -> None:
        """All writes of this node to a disk of the lab together; 0: no limit."""
        groups = "/run/blkio"
        self.run(f"mountpoint -q {groups} || {{ mkdir -p {groups} && mount -t cgroup -o blkio none {groups}; }}")
        self.run(f"echo \"$(lsblk --noheadings --nodeps --output MAJ:MIN {self.device(disk)}) {mb_per_s * 1000 * 1000}\" "
                 f">{groups}/blkio.throttle.write_bps_device")

    def dm_undelay(self, name: str, disk: str, offset: int = 0) -> None:
        """From now on it is as fast, and as well, as the disk below, on which it begins at sector `offset`."""
        self._dm_become(name, self._linear(disk, offset))

    def dm_slow_down(self, name: str, disk: str, write_ms: int, offset: int = 0) -> None:
        """From now on its writes are late."""
        start = f"{self.device(disk)} {offset}"
        self._dm_become(name, f"0 {self.device_sectors(disk) - offset} delay {start} 0 {start} {write_ms}")

    def dm_linear(self, name: str, disk: str) -> str:
        """A disk above a disk, whose table can later be reloaded to "error". Returns its path."""
        return self.dm_create(name, self._linear(disk))

    def dm_lun(self, name: str, disk: str) -> str:
        """As dm_linear(), but it looks like a multipath device. Its WWID is the disk's, whatever the name: disk_identity()."""
        return self.dm_create(name, self._linear(disk), uuid=f"mpath-3{wwn(disk)}")

    def dm_fail(self, name: str) -> None:
        """Makes a device fail all I/O from now on."""
        sectors = self.run(f"blockdev --getsz /dev/mapper/{name}").out.strip()
        self._dm_become(name, f"0 {sectors} error")

    def dm_fail_writes(self, name: str, disk: str, offset: int = 0) -> None:
        """Reads go on, writes and cache flushes fail from now on."""
        self._dm_become(name, self._unwritable(disk, offset))

    def dm_fail_a_write(self, name: str, disk: str, mirror: str) -> None:
        """Fails writes until the mirror above, or clogd's device for it, has met that. clogd changes no table meanwhile."""
        has_met = f"dmsetup status | grep -qE '^{mirror}(-clogd-write)?: .* 1 [A-Z]*D[A-Z]* '"
        self.run(f"{table_lock(mirror)} {becoming(name, self._unwritable(disk))} && until {has_met}; do :; done && "
                 f"{becoming(name, self._linear(disk))}")

    def _linear(self, disk: str, offset: int = 0) -> str:
        return f"0 {self.device_sectors(disk) - offset} linear {self.device(disk)} {offset}"

    def _unwritable(self, disk: str, offset: int = 0) -> str:
        return f"0 {self.device_sectors(disk) - offset} flakey {self.device(disk)} {offset} 0 1 1 error_writes"

    def _dm_become(self, name: str, table: str) -> None:
        self.run(becoming(name, table))

    def writes_done(self, name: str) -> int:
        """Writes to a device that are complete."""
        return int(self.run(f"{counting_writes(name)} count && echo $complete").out)

    def has_io_under_way(self, name: str) -> bool:
        """Whether a device has reads or writes that are not complete."""
        return any(map(int, self.sysfs_line(name, "inflight").split()))

    def start_await_writes(self, name: str, count: int) -> Handle:
        """A command that ends when so many writes to the device are complete."""
        return self.start(f"{counting_writes(name)} until count && [ $complete -ge {count} ]; do sleep {STAT_POLL_S}; done")

    def dm_number(self, name: str) -> str:
        """MAJOR:MINOR"""
        return self.run(f"dmsetup info -c --noheadings -o major,minor {name}").out.strip()

    def sysfs_line(self, name: str, file: str) -> str:
        return self.run(f"{in_sysfs(name)} read -r line <$at/{file} && echo $line").out

    def mirror_line(self, uuid: str = "", log: str = "clustered-disk", region_size: int = 1024,
                    legs: Sequence[str] = ("leg0", "leg1"), logdev: str = "log", length_sectors: int | None = None,
                    words: Sequence[str] = (), integrated_flush: bool = False,
                    features: str = "1 handle_errors", kernel_log: str = "") -> str:
        """A mirror's table. Legs and log device are disks of the lab or paths; sizes in sectors."""
        log_device = self.device(logdev) if log.endswith("disk") else ""
        length = length_sectors or min(self.device_sectors(leg) for leg in legs)
        return mirror_table(length, log_words(log, region_size, uuid, log_device, words, integrated_flush,
                                              kernel_log or self.lab.kernel_log), [self.device(leg) for leg in legs], features)

    def mirror_create(self, name: str, uuid: str = "", *, timeout: float = 30, **options) -> str:
        """See mirror_line for the options. Returns the path of the new device."""
        return self.dm_create(name, self.mirror_line(uuid, **options), timeout)

    def mirror_reload(self, name: str, uuid: str = "", *, flush: bool = True, timeout: float = 60,
                      **options) -> None:
        """Load, suspend, resume: the mirror goes on with a new table.

        Writes held since a leg failed end with an error if flush is set, and are done anew if not.
        """
        self.dm_reload(name, self.mirror_line(uuid, **options), timeout)
        self.dm_suspend(name, flush, timeout)
        self.dm_resume(name, timeout=timeout)

    def mirror_status(self, name: str, timeout: float = 30) -> MirrorStatus:
        return parse_mirror_status(self.dm_status(name, timeout))

    def wait_in_sync(self, name: str, timeout: float = 60) -> MirrorStatus:
        until = deadline(timeout)
        while True:
            line = self.dm_status(name, max(1.0, until - time.monotonic()))
            # While a leg lacks data, clogd may have the mirror below this device.
            status = parse_mirror_status(line) if " delay " not in line else None
            if status and status.is_in_sync:
                return status
            if time.monotonic() > until:
                raise LabTimeout(f"{self.name}: {name} is not in sync after {timeout} s: {line}")
            nap(SYNC_POLL_S)
