# SPDX-License-Identifier: GPL-2.0-or-later
"""A kernel that runs as a process group of the host: in User-Mode Linux (uml.py), or in QEMU (qemu.py)."""
import abc
import os
import re
import signal
import subprocess
from dataclasses import dataclass
from typing import ContextManager, Sequence

from .channel import Channel
from .disks import Disks
from .network import Switch, address
from .reaper import kill_group
from .rundir import RunDir

BOOT_TIMEOUT_S = 600     # a whole Debian takes two minutes where a system call is dear
COMPLAINT = re.compile(r"^.*(?:BUG: |Oops|Kernel panic|WARNING: (?:CPU|possible|inconsistent)).*$", re.MULTILINE)
LAB_FILES = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
NODE_FILES = os.path.join(LAB_FILES, "node")


@dataclass(frozen=True)
class Equipment:
    """What a machine has, whichever kind of kernel it runs."""
    name: str
    ident: int                      # gives its addresses
    memory_mb: int
    modules: Sequence[str]          # loaded at boot
    disks: Sequence[str] = ()
    writable: Sequence[str] = ()    # directories of the host; it sees the others read-only
    logs: Sequence[str] = ()        # files of the host: serial line 1, 2, ...
    debian: str = ""                # what it boots as a whole Debian system: see programs/debian.py


class Kernel(abc.ABC):
    """It runs from start() until power_off(), which is what pulling the plug is."""

    def __init__(self, equipment: Equipment, rundir: RunDir, images: Disks, switch: Switch) -> None:
        self.equipment = equipment
        self.name = equipment.name
        self.rundir = rundir
        self.images = images
        self.switch = switch
        self.console = rundir.file(f"{self.name}.console.log")
        self.process: subprocess.Popen | None = None
        self.channel: Channel | None = None

    @abc.abstractmethod
    def device(self, disk: str) -> str:
        """The path of one of its disks."""

    @abc.abstractmethod
    def paused(self) -> ContextManager[None]:
        """The machine stands still meanwhile."""

    @abc.abstractmethod
    def _launch(self, line: int) -> None:
        """Calls _spawn(). The descriptor `line` is to be its serial line 0."""

    @property
    def is_up(self) -> bool:
        """Popen.poll() would take a stop of a traced kernel away from its tracer (signals.py), and report it as its end."""
        if self.process is None or self.process.returncode is not None:
            return False
        try:
            event = os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        except ChildProcessError:
            return False
        return event is None or event.si_code == os.CLD_TRAPPED

    def start(self) -> None:
        self.power_off()    # one that has ended by itself has left its channel
        self.channel = Channel(self.name)
        self._launch(self.channel.node_end.fileno())
        self.channel.start()

    def wait_ready(self, timeout: float = BOOT_TIMEOUT_S) -> None:
        self.channel.wait_ready(timeout)

    def complaints(self) -> list[str]:
        """Lines of the console in which the kernel says that something is wrong with itself."""
        if not os.path.exists(self.console):
            return []
        with open(self.console, encoding="utf-8", errors="replace") as console:
            return COMPLAINT.findall(console.read())

    def power_off(self) -> None:
        if self.process is None:
            return
        # A group is killed one process after the other, and User-Mode Linux panics if it sees one of its own go first.
        self.process.send_signal(signal.SIGSTOP)
        kill_group(self.process.pid)
        self.process.wait()     # its status was collected with the group's
        self.rundir.reaper.drop_group(self.process.pid)
        self.channel.close()
        self.process = None

    def remove(self) -> None:
        """For good: also what it keeps from one boot to the next."""
        self.power_off()

    def _spawn(self, command: list[str], descriptors: list[int], **environment: str) -> None:
        """Its output goes to the console's log."""
        with open(self.console, "ab") as console:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                                            start_new_session=True, pass_fds=descriptors,
                                            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", **environment})
        self.rundir.reaper.add_group(self.process.pid)

    def _boot_words(self, node_files: str = NODE_FILES) -> list[str]:
        """For the kernel's command line; most are for node/init and node/init-debian."""
        has = self.equipment
        return [f"init={node_files}/{'init-debian' if has.debian else 'init'}", "loglevel=5", "log_buf_len=2M", "panic=-1",
                f"lab.name={has.name}", f"lab.address={address(has.ident)}", f"lab.cores={self.rundir.path}",
                *(f"lab.module={module}" for module in has.modules), *(f"lab.writable={path}" for path in has.writable)]
