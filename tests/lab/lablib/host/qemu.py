# SPDX-License-Identifier: GPL-2.0-or-later
"""One of Debian's kernels in QEMU: a machine with two processors, which can be paused, and whose disks can be unplugged."""
import contextlib
import functools
import json
import os
import re
import shutil
import socket
import string
import time
from enum import Enum
from typing import Any, Iterator

from .cache import run_tool
from .debian_kernel import BUSYBOX, DebianKernel
from .errors import LabError, LabTimeout
from .kernel import NODE_FILES, Kernel
from .network import Cable, hardware_address
from .patience import deadline, limit, nap
from .san import wwn

QEMU = "qemu-system-x86_64"
PROCESSORS = 2
LARGE_HOST = 8      # processors: one for each of three nodes' own, and some to spare
# This kernel needs so much more for itself than User-Mode Linux does.
EXTRA_MB = 256
# The serial lines 0 to 2 are the lab's. The other words spare an emulated machine seconds of work.
KERNEL_WORDS = ["console=ttyS3", "net.ifnames=0", "mitigations=off", "cryptomgr.notests", "tsc=reliable", "no_timer_check",
                "norandmaps", "audit=0"]
CONSOLE_LINE = 3
MONITOR_TIMEOUT_S = 30
POLL_S = 0.05
# What a whole Debian needs of NODE_FILES before it sees the host's files.
DEBIAN_FILES = ("init-debian", "mount-host", "agent.py")


class Bus(Enum):
    """How the shared disks are attached. The last two need udev on the nodes, which names them."""
    VIRTIO = "virtio"
    NVME = "nvme"
    SCSI = "scsi"


def check_installed() -> None:
    for program in (QEMU, BUSYBOX):
        if not shutil.which(program):
            raise LabError(f"{program} is missing: run 'scripts/deps qemu' first")


@functools.cache
def is_emulated() -> bool:
    """A /dev/kvm without the processor's help, as some sandboxes have, cannot run an ordinary kernel."""
    with open("/proc/cpuinfo", encoding="ascii") as processors:
        return not (re.search(r"\b(vmx|svm)\b", processors.read()) and os.access("/dev/kvm", os.R_OK | os.W_OK))


class QemuKernel(Kernel):
    """Its root file system is the host's. A whole Debian has a disk of its own instead, and boots the kernel and the initramfs
    that are on it."""

    def __init__(self, linux: DebianKernel, bus: Bus, *arguments) -> None:
        super().__init__(*arguments)
        self.linux = linux
        self.bus = bus
        self._system = self.rundir.file(f"{self.name}.system")
        self._unplugged: set[str] = set()
        self._cable: Cable | None = None

    def device(self, disk: str) -> str:
        if self.bus is Bus.VIRTIO:
            return f"/dev/vd{string.ascii_lowercase[self.equipment.disks.index(disk)]}"
        if self.bus is Bus.NVME:
            return f"/dev/disk/by-id/nvme-QEMU_NVMe_Ctrl_{disk}"
        return f"/dev/disk/by-id/wwn-{_wwn64(disk):#x}"

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """So does its clock: the machine cannot tell that time has passed."""
        self._ask("stop")
        try:
            yield
        finally:
            if self.is_up:
                self._ask("cont")

    def unplug(self, disk: str) -> None:
        """It is gone until plug(), also after a boot."""
        self._ask("device_del", id=disk)
        until = deadline(MONITOR_TIMEOUT_S)
        while any(child["name"] == disk for child in self._ask("qom-list", path="/machine/peripheral")):
            if time.monotonic() > until:
                raise LabTimeout(f"{self.name} does not let go of {disk}")
            nap(POLL_S)
        self._unplugged.add(disk)

    def plug(self, disk: str) -> None:
        """Returns before the kernel has found it."""
        self._ask("device_add", **self._disk_device(disk))
        self._unplugged.remove(disk)

    def power_off(self) -> None:
        super().power_off()
        if self._cable:
            self._cable.close()
            self._cable = None

    def remove(self) -> None:
        super().remove()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._system)

    def _launch(self, line: int) -> None:
        has = self.equipment
        self._cable = Cable(self.switch)
        cable = self._cable.end.fileno()
        command = [QEMU, "-nodefaults", "-display", "none", "-no-reboot", *_processor_options(self.linux),
                   "-m", str(has.memory_mb + EXTRA_MB), "-qmp", f"unix:{self._monitor},server=on,wait=off",
                   "-netdev", f"socket,id=cable,fd={cable}",
                   "-device", f"virtio-net-pci,netdev=cable,mac={hardware_address(has.ident)},romfile=",
                   *self._serial_options(line), *self._disk_options(),
                   *(self._debian_options() if has.debian else self._host_root_options())]
        for number, directory in enumerate(has.writable, 1):
            command += _shared_directory(f"host{number}", directory)
        self._spawn(command, [line, cable])

    def _serial_options(self, line: int) -> list[str]:
        ends = {0: f"socket,fd={line}"}
        for number, path in (*enumerate(self.equipment.logs, 1), (CONSOLE_LINE, self.console)):
            ends[number] = f"file,path={path},append=on"
        return [word for number, end in ends.items()
                for word in ("-chardev", f"{end},id=line{number}", "-device", f"isa-serial,chardev=line{number},index={number}")]

    def _disk_options(self) -> list[str]:
        options = ["-device", "virtio-scsi-pci"] if self.bus is Bus.SCSI else []
        for disk in self.equipment.disks:
            options += ["-blockdev", f"driver=file,node-name={disk}-image,filename={self.images.path(disk)},locking=off"]
            if disk not in self._unplugged:
                options += ["-device", json.dumps(self._disk_device(disk))]
        return options

    def _disk_device(self, disk: str) -> dict[str, Any]:
        kind = {Bus.VIRTIO: {"driver": "virtio-blk-pci"}, Bus.NVME: {"driver": "nvme"},
                Bus.SCSI: {"driver": "scsi-hd", "wwn": _wwn64(disk)}}[self.bus]
        return {**kind, "id": disk, "serial": disk, "drive": f"{disk}-image", "share-rw": True}

    def _host_root_options(self) -> list[str]:
        return ["-kernel", self.linux.image, "-initrd", self.linux.initramfs(self.rundir),
                "-append", " ".join([*KERNEL_WORDS, *self._boot_words()]), *_shared_directory("root", "/", ",readonly=on")]

    def _debian_options(self) -> list[str]:
        """Does the work of a boot loader."""
        if not os.path.exists(self._system):
            run_tool(["cp", "--sparse=always", "--reflink=auto", self.equipment.debian, self._system])
            for name in DEBIAN_FILES:
                run_tool(["debugfs", "-w", "-R", f"write {NODE_FILES}/{name} lab/{name}", self._system])
        options = []
        for option, name in (("-kernel", "vmlinuz"), ("-initrd", "initrd.img")):
            copy = self.rundir.image(f"{self.name}.{name}")
            run_tool(["debugfs", "-c", "-R", f"dump boot/{name}-{self.linux.release} {copy}", self._system])
            options += [option, copy]
        words = [*KERNEL_WORDS, "root=/dev/disk/by-id/virtio-system", "rw", *self._boot_words("/lab")]
        return [*options, "-append", " ".join(words), "-device", "virtio-blk-pci,drive=system,serial=system",
                "-blockdev", f"driver=file,node-name=system,filename={self._system},cache.no-flush=on"]

    @property
    def _monitor(self) -> str:
        return self.rundir.image(f"{self.name}.monitor")

    def _ask(self, command: str, **arguments) -> Any:
        """In the QEMU Machine Protocol."""
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(limit(MONITOR_TIMEOUT_S))
            monitor.connect(self._monitor)
            monitor.sendall((json.dumps({"execute": "qmp_capabilities"}) +
                             json.dumps({"execute": command, "arguments": arguments, "id": command})).encode())
            answer = next((line for line in map(json.loads, monitor.makefile()) if line.get("id") == command), {})
        if "return" not in answer:
            raise LabError(f"{self.name}: {command} {arguments}: {answer.get('error', 'QEMU has ended')}")
        return answer["return"]


def _processor_options(linux: DebianKernel) -> list[str]:
    """On a small host, a machine's processors take turns in one thread: with two, one would spin while the other is off."""
    if linux.counts_instructions:
        return ["-accel", "tcg", "-icount", "shift=0", "-cpu", "qemu64"]
    if not is_emulated():
        return ["-smp", str(PROCESSORS), "-accel", "kvm", "-cpu", "host"]
    threads = "multi" if len(os.sched_getaffinity(0)) >= LARGE_HOST else "single"
    return ["-smp", str(PROCESSORS), "-accel", f"tcg,thread={threads}", "-cpu", "qemu64"]


def _wwn64(disk: str) -> int:
    """QEMU has only the short form, NAA 5."""
    return int("5" + wwn(disk)[1:16], 16)


def _shared_directory(tag: str, directory: str, more: str = "") -> list[str]:
    return ["-virtfs", f"local,mount_tag={tag},path={directory},security_model=none,multidevs=remap{more}"]
