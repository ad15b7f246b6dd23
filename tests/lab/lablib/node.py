# SPDX-License-Identifier: GPL-2.0-or-later
"""A node of the lab: what scenarios work with."""
import contextlib
import os
import pathlib
import shutil

from .host.channel import Handle, Result
from .host.errors import LabError, NodeDown
from .host.kernel import Equipment
from .host.machine import Machine
from .host.network import address
from .host.qemu import QemuKernel
from .host.uml import UmlKernel
from .programs.clogd import Clogd
from .programs.corosync import Corosync
from .programs.dm import DeviceMapper
from .programs.fio import FioHandle, FioResult, fio_command
from .programs.gfs2 import Gfs2
from .programs.initiator import Initiator
from .programs.kernel_module import load_module, load_target
from .programs.lvm import Lvm
from .programs.pacemaker import Pacemaker
from .programs.released import TODAY

# No signal for dmsetup: with one pending, a kernel that has lost its daemon retries without a pause, and floods the console.
STATE_COMMANDS = ("dmsetup table", "dmsetup status", "dmsetup info -c",
                  "timeout 20 corosync-quorumtool -s -i", "ps -eLo pid,tid,stat,wchan:32,args",
                  "grep -sH . /sys/block/dm-*/inflight /sys/block/dm-*/stat", "dmesg | tail -n 200")
LOG_LINES = 10      # of the daemon's log, among the last words
CLEAN_TIMEOUT_S = 20
# On a SAN the multipath devices stay. Elsewhere one program removes all, also what was open only for a device above it.
CLEAN_COMMAND = """
pkill -KILL -x 'fio|stripe'
for pass in 1 2 3 4 5 6; do
	names=
	while IFS=: read -r state name uuid; do
		case $name:$san$uuid in :* | *:yesmpath-*) continue ;; esac
		names="$names $name"
		[ "$state" = Active ] || dmsetup resume --noudevsync --noudevrules "$name" </dev/null
	done <<END
$(dmsetup info -c --noheadings -o suspended,name,uuid)
END
	[ -z "$names" ] && break
	if [ "$san" ]; then
		for name in $names; do
			dmsetup remove --noudevsync --noudevrules "$name" && rm -f "/dev/mapper/$name"
		done
	else
		dmsetup remove_all --noudevsync --noudevrules
	fi
	[ $pass = 1 ] || sleep 0.3
done 2>/dev/null
[ -z "$names" ]"""


class Node(Machine, Corosync, Clogd, DeviceMapper, Gfs2, Initiator, Lvm, Pacemaker):
    def __init__(self, lab, ident: int) -> None:
        self.lab = lab
        self.ident = ident
        self.name = f"node{ident}"
        self.address = address(ident)
        self.logs = {kind: lab.rundir.file(f"{self.name}.{kind}.log") for kind in ("console", "corosync", "clogd", "san")}
        self.lasting_state = lab.rundir.file(f"{self.name}.state.d")    # on the host: see legs.lasting_state()
        shutil.rmtree(self.lasting_state, ignore_errors=True)           # an earlier lab may have had more nodes
        self._off_file = pathlib.Path(lab.rundir.file(f"{self.name}.off"))      # for node/fence_if_off
        equipment = Equipment(self.name, ident, int(lab.memory.removesuffix("M")), lab.modules, lab.attached_disks,
                              [lab.rundir.path, lab.build], [self.logs["corosync"], self.logs["clogd"]], lab.debian)
        parts = (equipment, lab.rundir, lab.disks, lab.switch)
        self.kernel = QemuKernel(lab.linux, lab.bus, *parts) if lab.linux else UmlKernel(*parts)

    # Power

    def boot(self, wait: bool = True) -> None:
        """Switches the node on. Nothing but the agent runs then: start_corosync is the next step."""
        self._off_file.unlink(missing_ok=True)
        super().boot(wait=False)
        self.corosync = self.clogd = None
        if wait:
            self.wait_ready()

    def wait_ready(self) -> None:
        self.kernel.wait_ready()
        self.load_modules()

    def load_modules(self) -> None:
        """Those of clogd that the lab has asked for."""
        if self.lab.kernel_log == "clogd":
            load_module(self.lab, [self])
        if self.lab.has_own_target:
            load_target(self.lab, [self])

    def power_off(self) -> None:
        super().power_off()
        self._off_file.touch()

    # Commands

    def start(self, command: str) -> Handle:
        """A shell command, in the background."""
        if not self.is_up:
            raise NodeDown(f"{self.name} is off: {command}")
        handle = self.kernel.channel.run(command)
        self.lab.commands.append(handle)
        return handle

    def run(self, command: str, timeout: float = 60, check: bool = True) -> Result:
        """A shell command and its result; a status that is not 0 raises CommandFailed, unless check is off."""
        return self.start(command).wait(timeout, check)

    def start_fio(self, filename: str, **options) -> FioHandle:
        """See fio.fio_command. For example start_fio("/dev/mapper/m", rw="randwrite", runtime=5)."""
        return FioHandle(self.start(fio_command(filename, **options)))

    def fio(self, filename: str, timeout: float = 120, **options) -> FioResult:
        return self.start_fio(filename, **options).wait(timeout)

    # Disks

    def device(self, disk: str) -> str:
        """The device of one of the lab's disks; a path stays itself."""
        if disk.startswith("/"):
            return disk
        return self.kernel.device(disk) if disk in self.lab.attached_disks else self.lun_device(disk)

    def device_sectors(self, disk: str) -> int:
        if disk.startswith("/"):
            return int(self.run(f"blockdev --getsz {disk}").out)
        return self.lab.disks.sizes[disk] // 512

    # For the harness

    def clean(self) -> None:
        """Removes what a scenario may have left, or switches the node off where that is too late.

        Raises AssertionError if clogd ended by itself or does not end well, which is a finding.
        """
        self.version = TODAY
        if not self.is_up:
            self.forget_mirrors()
            return
        devices = " ".join(self.device(disk) for disk in self.lab.attached_disks)
        flush = f"blockdev --flushbufs {devices}" if devices else "true"
        try:
            self.run(f"san={'yes' if self.lab.san else ''}{CLEAN_COMMAND} && sync && {flush}", CLEAN_TIMEOUT_S)
        except LabError:
            self.power_off()
        self.check_clogd()
        self.forget_mirrors()

    def forget_mirrors(self) -> None:
        """As a new installation: it has saved nothing of any mirror's disks or comparisons. Its daemon must not run."""
        for kind in ("legs", "verify"):
            shutil.rmtree(os.path.join(self.lasting_state, kind), ignore_errors=True)
        if self.is_up:
            self.run("rm -rf /run/clogd/legs /run/clogd/unsaved /var/log/legs /run/lab/legs /run/lab/verify")

    def last_words(self) -> list[str]:
        """What still runs, and how the daemon's log ends: where only the output is kept, it has to explain a failure."""
        running = list(self.kernel.channel.handles.values()) if self.kernel.channel else []
        lines = [f"still running: {' '.join(handle.command.split())}" for handle in running
                 if handle not in (self.clogd, self.corosync)]
        with contextlib.suppress(FileNotFoundError):
            lines += self.all_clogd_logs().splitlines()[-LOG_LINES:]
        return [f"{self.name}: {line}" for line in lines]

    def save_state(self, path: str) -> None:
        """For whoever looks into a failure. Never raises for what the node does."""
        clogctl = f"timeout 10 {self.lab.rundir.file('clogctl')} status --json"
        with open(path, "w", encoding="utf-8") as state:
            # A daemon that Pacemaker has started logs nowhere else; qb-blackbox(8) prints the file.
            dump = (f"timeout 10 {self.lab.rundir.file('clogctl')} dump && "
                    f"cp /run/clogd/blackbox {self.lab.rundir.file(self.name + '.blackbox')}")
            for command in (*STATE_COMMANDS, clogctl, dump, *(["journalctl -b --no-pager"] if self.lab.debian else [])):
                try:
                    result = self.run(command, 30, check=False)
                    state.write(f"# {command}\n{result.out}{result.err}\n")
                except LabError as error:
                    state.write(f"# {command}\n{error}\n")
