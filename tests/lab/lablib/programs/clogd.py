# SPDX-License-Identifier: GPL-2.0-or-later
"""clogd and clogctl on a node."""
import json
import os
import pathlib
import time

from ..host.channel import SIGKILL, Handle, Result
from ..host.errors import LabError, LabTimeout
from ..host.patience import deadline, nap
from .released import BEFORE_1_0, TODAY, released

LOG_LINE = "/dev/ttyS2"
NO_DAEMON = 2       # clogctl's exit status
POLL_S = 0.05
USUAL_START_S = 3
SERVING = "serving the kernel"
FENCE_TIMEOUT_S = 5     # the least; two nodes take turns of that and 10 s
SIGTERM = 15
KEPT = "STATE_DIRECTORY=/run/lab"     # where a node can write
FULL_SPEED = "--limit 1G"
AS_INSTALLED = f"--config {pathlib.Path(__file__).resolve().parents[4]}/etc/clogd.conf"     # options for the defaults
PLANTED = "planted"     # a version: today's daemon with the bugs of common/planted.h


class Clogd:
    """The part of a node that knows clogd."""

    clogd = None                # Handle while it runs, and after
    clogd_signalled = False
    clogd_log_start = 0         # bytes of the log that are of former daemons
    version = TODAY             # of the clogd and clogctl that it starts; a scenario may set it to one of RELEASES

    def binary(self, name: str, version: str = "") -> str:
        version = version or self.version
        if version == PLANTED:
            return self.lab.binary(f"tests/lab/{name}-planted")
        return self.lab.binary(name) if version == TODAY else f"{released(version)}/{name}"

    def start_clogd(self, args: str = "", env: str = "", wait: bool = True, timeout: float = 30, version: str = "") -> None:
        """`env` is NAME=value words before the command. Waits until it serves the kernel.

        Unless `args` has an option for fencing or a configuration file, fencing is on in a scenario with the tag labelled, and
        is confirmed for nodes that are off. In other scenarios it is off."""
        if "--fenc" not in args and "--config" not in args:
            args = f"{self._fencing_options(version or self.version)} {args}"
        if self.clogd_is_up():
            raise LabError(f"{self.name}: clogd runs already")
        binary = self.binary("clogd", version)
        self.clogd_signalled = False
        self.clogd_log_start = os.path.getsize(self.logs["clogd"])
        self.clogd = self.start(f"{f'export {env}; ' if env.strip() else ''}exec {binary} -f {args} >{LOG_LINE} 2>&1")
        if wait:
            self.wait_clogd(timeout)

    def _fencing_options(self, version: str) -> str:
        if not self.lab.has_fencing:
            return "--fencing off"
        if version == BEFORE_1_0:   # it has no fence-command
            return "--fencing on"
        return f"--fencing on --fence-command {self.lab.fence_command} --fence-timeout {FENCE_TIMEOUT_S}s"

    def clogd_is_up(self) -> bool:
        return self.is_up and self.clogd is not None and not self.clogd.done.is_set()

    def wait_clogd(self, timeout: float = 30) -> None:
        until = deadline(timeout)
        self._await_start_in_log()
        while not self._serves_kernel():
            result = self.clogd.poll()
            if result is not None:
                raise LabError(f"{self.name}: clogd ended with status {result.status}: see its log")
            if time.monotonic() > until:
                raise LabTimeout(f"{self.name}: clogd is not ready after {timeout} s")
            nap(POLL_S)

    def _await_start_in_log(self) -> None:
        """Asking a daemon that starts would halve its speed. Not for long, because a log level can leave the line out."""
        until = deadline(USUAL_START_S)
        with open(self.logs["clogd"], "rb") as log:
            while self.clogd_is_up() and time.monotonic() < until:
                log.seek(self.clogd_log_start)
                if SERVING.encode() in log.read():
                    return
                time.sleep(POLL_S)

    def _serves_kernel(self) -> bool:
        """It answers clogctl before; its id is known, and not 0, once it has Corosync and listens to the kernel."""
        result = self.clogctl_run("status", "--json")
        return result.status != NO_DAEMON and json.loads(result.out)["node"]["id"] != 0

    def kill_clogd(self, signal: int = SIGKILL, timeout: float = 30) -> Result:
        """Returns how it ended; a status of -N is an end by signal N."""
        self.clogd_signalled = True
        self.clogd.kill(signal)
        return self.clogd.wait(timeout, check=False)

    def check_clogd(self) -> None:
        """A clogd that is up ends well when asked to; one that is not was ended by the scenario."""
        if self.clogd_is_up():
            status = self.kill_clogd(SIGTERM).status
            assert status == 0, f"{self.name}: clogd ended with status {status} on SIGTERM"
        elif self.is_up and self.clogd is not None and not self.clogd_signalled:
            raise AssertionError(f"{self.name}: clogd ended by itself with status {self.clogd.poll().status}")
        self.clogd = None

    def all_clogd_logs(self) -> str:
        """What its daemons have logged; FileNotFoundError if none has run."""
        return pathlib.Path(self.logs["clogd"]).read_text(encoding="utf-8", errors="replace")

    def clogd_log(self) -> str:
        """What its daemon has logged since it serves the kernel."""
        return self.all_clogd_logs().rsplit(SERVING, 1)[1]

    def clogctl_run(self, *words: str, timeout: float = 30) -> Result:
        return self.run(" ".join([self.binary("clogctl"), *words]), timeout, check=False)

    def clogctl(self, *words: str, timeout: float = 30):
        """What it prints: parsed where --json is among the words, text else. Its status may be 0 or 1."""
        result = self.clogctl_run(*words, timeout=timeout)
        if result.status not in (0, 1):
            raise LabError(f"{self.name}: clogctl {' '.join(words)}: status {result.status}: {result.err}")
        return json.loads(result.out) if "--json" in words else result.out

    def start_replace_leg(self, mirror: str, number: int | str, device: str) -> Handle:
        """To be given on each node of the mirror; "log" stands for the log device."""
        return self.start(f"exec {self.binary('clogctl')} leg {mirror} replace {number} {device}")

    def start_verify(self, mirror: str, *words: str) -> Handle:
        return self.start(f"exec env {KEPT} {self.binary('clogctl')} verify {' '.join(words)} {mirror}")

    def verify(self, mirror: str, timeout: float = 150) -> tuple[int, dict]:
        """Compares the legs of a mirror in use: the exit status, and what is said of the mirror."""
        result = self.start_verify(mirror, "--json", FULL_SPEED).wait(timeout, check=False)
        assert result.status in (0, 1) and not result.err, result
        return result.status, json.loads(result.out)["logs"][0]
