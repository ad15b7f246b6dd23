# SPDX-License-Identifier: GPL-2.0-or-later
"""One User-Mode Linux kernel as a process group of the host, and the kernel's modules."""
import contextlib
import os
import signal
import string
import subprocess
from typing import Iterator

from .cache import building_in
from .errors import LabError
from .kernel import Kernel
from .preload import build_preloaded
from .processors import confine

PACKAGED_KERNEL = "/usr/bin/linux.uml"
# A built source tree, whose kernel the nodes run instead.
KERNEL_TREE = os.environ.get("CLOGD_LAB_KERNEL", "")
KERNEL = os.path.join(KERNEL_TREE, "linux") if KERNEL_TREE else PACKAGED_KERNEL
# A slow kernel loses signals more often (host/lost_signals.c); a periodic timer makes up for one at the next tick.
KERNEL_WORDS = ["nohz=off", "highres=off"] if KERNEL_TREE else []
# Code with KASAN's checks is so large that a node of the usual size would run out of memory.
KERNEL_EXTRA_MB = 128 if KERNEL_TREE else 0
MODULE_TREES = "/usr/lib/uml/modules"


def prepare_modules() -> None:
    """Makes modprobe work in the nodes, which see this host's /lib/modules. Done once a machine."""
    if not os.path.exists(KERNEL):
        raise LabError(f"{KERNEL} is missing: run 'scripts/deps test' first")
    with building_in(MODULE_TREES):
        for version in os.listdir(MODULE_TREES):
            link = os.path.join("/lib/modules", version)
            if not os.path.exists(link):
                os.makedirs("/lib/modules", exist_ok=True)
                os.symlink(os.path.join(MODULE_TREES, version), link)
            if not os.path.exists(os.path.join(link, "modules.dep.bin")):
                subprocess.run(["depmod", version], check=True)


def processor_for(ident: int) -> int:
    """
    The processor on which a node runs with all it does. A system call of a node is four switches between the kernel
    and the traced process: they wait for each other, and across processors each switch is a wake-up more.
    """
    allowed = sorted(os.sched_getaffinity(0))
    return allowed[ident % len(allowed)]


class UmlKernel(Kernel):
    """Its root file system is the host's. A whole Debian is a tree of the host, below a layer that is in memory or, if the
    machine has a disk "system" with its ID, on that."""

    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.processor = processor_for(self.equipment.ident + self.rundir.job)

    def device(self, disk: str) -> str:
        return f"/dev/ubd{string.ascii_lowercase[self.images.names.index(disk)]}"

    def _launch(self, line: int) -> None:
        has = self.equipment
        system = f"system{has.ident}"
        words = ["taskset", "-c", str(self.processor), KERNEL, f"mem={has.memory_mb + KERNEL_EXTRA_MB}M",
                 "rootfstype=hostfs", "rootflags=/", "ro", f"umid={self.name}", f"uml_dir={self.rundir.images}/",
                 "con=null", "con0=null,fd:1", "ssl=null", f"ssl0=fd:{line}", "noreboot", *KERNEL_WORDS,
                 self.switch.port(has.ident), *self._boot_words(), *([f"lab.tree={has.debian}"] if has.debian else []),
                 *([f"lab.system={self.device(system)}"] if system in has.disks else [])]
        # c: shared, that is without a lock of the host on the file; d: never a copy-on-write file.
        words += [f"ubd{self.images.names.index(disk)}cd={self.images.path(disk)}" for disk in has.disks]
        with contextlib.ExitStack() as opened:
            logs = [opened.enter_context(open(path, "ab")).fileno() for path in has.logs]
            words += [f"ssl{number}=null,fd:{log}" for number, log in enumerate(logs, 1)]
            self._spawn(words, [line, *logs], TMPDIR=self.rundir.images, LD_PRELOAD=build_preloaded(self.rundir))

    def run_on(self, processor: int) -> None:
        """Moves there all that the node does; what it starts from now on follows."""
        for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
            with contextlib.suppress(ProcessLookupError, FileNotFoundError):    # it has ended meanwhile
                if os.getsid(pid) == self.process.pid:
                    confine(pid, {processor})
        self.processor = processor

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Its clock runs on."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)
