# SPDX-License-Identifier: GPL-2.0-or-later
"""One User-Mode Linux kernel as a process group of the host, and the kernel's modules."""
import contextlib
import os
import re
import signal
import subprocess
from typing import Iterator

from .channel import Channel
from .errors import LabError
from .processors import confine
from .reaper import Reaper, kill_group
from .rundir import RunDir

PACKAGED_KERNEL = "/usr/bin/linux.uml"
# A built source tree, whose kernel the nodes run instead.
KERNEL_TREE = os.environ.get("CLOGD_LAB_KERNEL", "")
KERNEL = os.path.join(KERNEL_TREE, "linux") if KERNEL_TREE else PACKAGED_KERNEL
# A slow kernel loses signals more often (host/lost_signals.c); a periodic timer makes up for one at the next tick.
KERNEL_WORDS = ["nohz=off", "highres=off"] if KERNEL_TREE else []
# Code with KASAN's checks is so large that a node of the usual size would run out of memory.
KERNEL_EXTRA_MB = 128 if KERNEL_TREE else 0
MODULE_TREES = "/usr/lib/uml/modules"
BOOT_TIMEOUT_S = 600     # a whole Debian takes two minutes where a system call is dear
COMPLAINT = re.compile(r"^.*(?:BUG: |Oops|Kernel panic|WARNING: (?:CPU|possible|inconsistent)).*$", re.MULTILINE)
LAB_FILES = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
NODE_FILES = os.path.join(LAB_FILES, "node")


def prepare_modules() -> None:
    """Makes modprobe work in the nodes, which see this host's /lib/modules. Done once a machine."""
    if not os.path.exists(KERNEL):
        raise LabError(f"{KERNEL} is missing: run scripts/deps first")
    for version in os.listdir(MODULE_TREES):
        link = os.path.join("/lib/modules", version)
        if not os.path.exists(link):
            os.makedirs("/lib/modules", exist_ok=True)
            os.symlink(os.path.join(MODULE_TREES, version), link)
        if not os.path.exists(os.path.join(link, "modules.dep.bin")):
            subprocess.run(["depmod", version], check=True)


def build_preloaded(rundir: RunDir) -> str:
    """What lets the kernel run on any processor, sooner, and without hanging; built once a run."""
    library = rundir.file("preloaded.so")
    if not os.path.exists(library):
        sources = [os.path.join(LAB_FILES, "host", name) for name in ("extended_registers.c", "lost_signals.c")]
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, *sources], check=True)
    return library


def processor_for(ident: int) -> int:
    """
    The processor on which a node runs with all it does. A system call of a node is four switches between the kernel
    and the traced process: they wait for each other, and across processors each switch is a wake-up more.
    """
    allowed = sorted(os.sched_getaffinity(0))
    return allowed[ident % len(allowed)]


class Kernel:
    """A booted kernel: from start() until power_off(), which is what pulling the plug is."""

    def __init__(self, name: str, processor: int, rundir: RunDir, arguments: list[str], logs: list[str],
                 init: str = "init") -> None:
        """Each of `logs` is a file of the host: serial line 1, 2, ... of the node. `init` is in NODE_FILES."""
        self.name = name
        self.processor = processor
        self.rundir = rundir
        self.arguments = arguments
        self.logs = logs
        self.init = init
        self.console = rundir.file(f"{name}.console.log")
        self.process: subprocess.Popen | None = None
        self.channel: Channel | None = None

    @property
    def reaper(self) -> Reaper:
        return self.rundir.reaper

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
        self.channel = Channel(self.name)
        line = self.channel.node_end.fileno()
        console = open(self.console, "ab")
        log_files = [open(path, "ab") for path in self.logs]
        words = ["taskset", "-c", str(self.processor), KERNEL,
                 "rootfstype=hostfs", "rootflags=/", "ro", f"init={NODE_FILES}/{self.init}",
                 f"lab.agent={NODE_FILES}/agent.py", f"umid={self.name}", f"uml_dir={self.rundir.images}/",
                 "con=null", "con0=null,fd:1", "ssl=null", f"ssl0=fd:{line}", "loglevel=5", "log_buf_len=2M", "panic=-1",
                 "noreboot", *KERNEL_WORDS]
        words += [f"ssl{number}=null,fd:{log.fileno()}" for number, log in enumerate(log_files, 1)]
        self.process = subprocess.Popen(
            words + self.arguments, stdin=subprocess.DEVNULL, stdout=console, stderr=console,
            start_new_session=True, pass_fds=[line] + [log.fileno() for log in log_files],
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "TMPDIR": self.rundir.images,
                 "LD_PRELOAD": build_preloaded(self.rundir)})
        self.reaper.add_group(self.process.pid)
        self.channel.start()
        for opened in [console, *log_files]:
            opened.close()

    def run_on(self, processor: int) -> None:
        """Moves there all that the node does; what it starts from now on follows."""
        for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
            with contextlib.suppress(ProcessLookupError, FileNotFoundError):    # it has ended meanwhile
                if os.getsid(pid) == self.process.pid:
                    confine(pid, {processor})
        self.processor = processor

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """The machine stands still, though its clock runs on."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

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
        # A group is killed one process after the other, and the kernel panics if it sees one of its own go first.
        self.process.send_signal(signal.SIGSTOP)
        kill_group(self.process.pid)
        self.process.wait()     # its status was collected with the group's
        self.reaper.drop_group(self.process.pid)
        self.channel.close()
        self.process = None
