# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs scenarios, each in a lab that fits, and says how each went."""
import code
import contextlib
import ctypes
import io
import os
import signal
import sys
import time
import traceback
from typing import Iterator, NamedTuple

from .cluster import DEFAULT_MODULES, Lab
from .effort import Effort
from .host.debian_kernel import DebianKernel
from .host.errors import LabError, LabTimeout
from .host.patience import limit, slowness
from .host.rundir import RunDir
from .scenario import Needs, Scenario
from .schedule import PROCESSES, Platform, Run, Schedule, State

PR_SET_PDEATHSIG = 1
INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Options(NamedTuple):
    build: str
    effort: Effort
    keep: bool          # the logs, also when all passed
    jobs: int


def run_all(schedule: Schedule, options: Options) -> bool:
    """True when all passed."""
    if slowness() > 1:
        print(f"slow machine: limits that find what hangs are {slowness():.1f} times as long", flush=True)
    for run in schedule.having(State.FAILED):
        print(f"FAIL {run}, as the journal says", flush=True)
    jobs = [PROCESSES.Process(target=_work, args=(schedule, options, job)) for job in range(options.jobs)]
    try:
        for job in jobs:
            job.start()
        for job in jobs:
            job.join()
    finally:
        for job in filter(PROCESSES.Process.is_alive, jobs):
            job.terminate()
            job.join()
    for state, text in ((State.WAITING, "not run"), (State.RUNNING, "FAIL without a result")):
        if runs := schedule.having(state):
            print(f"{text}: {len(runs)}: {' '.join(map(str, runs))}")
    failed = len(schedule.having(State.FAILED) + schedule.having(State.RUNNING))
    print(f"{len(schedule.having(State.PASSED))} passed, {failed} failed", flush=True)
    return not failed and not any(job.exitcode for job in jobs)


def unwind_on_signals() -> None:
    """The first one raises KeyboardInterrupt; a job gets a second one from its parent. The reaper cleans up what that misses."""
    def interrupt(_number, _frame):
        for number in INTERRUPTS:
            signal.signal(number, signal.SIG_IGN)
        raise KeyboardInterrupt

    for number in INTERRUPTS:
        signal.signal(number, interrupt)


def _work(schedule: Schedule, options: Options, job: int) -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)
    with contextlib.suppress(KeyboardInterrupt), Runner(options, job) as runner:
        run = None
        while (index := schedule.take(run)) is not None:
            run = schedule.runs[index]
            with _output_at_once() if options.jobs > 1 else contextlib.nullcontext():
                schedule.end(index, runner.run(index + 1, run))


@contextlib.contextmanager
def _output_at_once() -> Iterator[None]:
    """So that the lines of two jobs do not mix."""
    text = io.StringIO()
    try:
        with contextlib.redirect_stdout(text):
            yield
    finally:
        sys.stdout.write(text.getvalue())
        sys.stdout.flush()


class Runner(contextlib.AbstractContextManager):
    """One job: it has one lab at a time."""

    def __init__(self, options: Options, job: int = 0) -> None:
        self.options = options
        self.rundir = RunDir(job=job)
        self.keeps_logs = options.keep
        self.lab: Lab | None = None
        self.lab_kind: tuple[Needs, Platform] | None = None

    def __exit__(self, error, *_) -> None:
        self._close_lab()
        keep = self.keeps_logs or error is not None
        self.rundir.remove(keep_logs=keep)
        if keep:
            print(f"logs: {self.rundir.path}", flush=True)

    def shell(self, needs: Needs, platform: Platform) -> None:
        """A Python prompt with `lab`, booted."""
        code.interact("lab.nodes, lab[1].run(...), lab.partition([1], [2, 3]), ...; end it with Ctrl-D",
                      local={"lab": self._lab_for(needs, platform)}, exitmsg="")

    def run(self, number: int, run: Run) -> bool:
        """True if it passes."""
        started = time.monotonic()
        try:
            lab = self._lab_for(*run.lab)
            prepared_s = time.monotonic() - started
            started = time.monotonic()
            with alarm(limit(run.scenario.time_limit_s(self.options.effort))):
                run.scenario.run(lab, self.options.effort)
                lab.finish()
        except Exception as error:
            self.keeps_logs = True
            taken_s = time.monotonic() - started
            last_words = [line for node in self.lab.nodes for line in node.last_words()] if self.lab else []
            place = self._save_failure(number, run.scenario)
            reason = (str(error) or type(error).__name__).partition("\n")[0]
            print(f"FAIL {number}  {run} ({taken_s:.1f} s) {place}: {reason}", flush=True)
            print("".join(f"     {line[:200]}\n" for line in last_words), end="", flush=True)
            return False
        print(f"ok {number}  {run} ({time.monotonic() - started:.1f} s, lab ready in {prepared_s:.1f} s)", flush=True)
        return True

    def _lab_for(self, needs: Needs, platform: Platform) -> Lab:
        if self.lab is not None and self.lab_kind == (needs, platform):
            return self.lab.reset()
        self._close_lab()
        if needs.bus and not platform.kernel:
            raise LabError("it needs QEMU: give --kernel")
        self.lab_kind = needs, platform
        self.lab = Lab(self.rundir, needs.nodes, dict(needs.disks), needs.memory, needs.corosync,
                       needs.token_ms, DEFAULT_MODULES + needs.modules, self.options.build, needs.debian,
                       platform.kernel_log, needs.san, DebianKernel(platform.kernel) if platform.kernel else None, needs.bus,
                       needs.thin)
        return self.lab.boot()

    def _close_lab(self) -> None:
        if self.lab is not None:
            self.lab.close()
            self.lab = None

    def _save_failure(self, number: int, scenario: Scenario) -> str:
        """Keeps all that explains the failure, and gives the lab up: nothing of it is to be trusted."""
        trace = traceback.format_exc()
        place = self.rundir.file(f"{number}-{scenario.name}")
        os.makedirs(place, exist_ok=True)
        with open(os.path.join(place, "failure"), "w", encoding="utf-8") as file:
            file.write(trace)
        print("".join(f"     # {line}\n" for line in trace.rstrip().split("\n")[-12:]), end="")
        if self.lab is not None:
            self.lab.save_state(place)
            self._close_lab()
            for name in os.listdir(self.rundir.path):
                if name.endswith(".log") or name.startswith("core."):
                    os.rename(self.rundir.file(name), os.path.join(place, name))
        return place


@contextlib.contextmanager
def alarm(seconds: float) -> Iterator[None]:
    """Raises LabTimeout in the body when it takes longer."""
    def ring(_number, _frame):
        raise LabTimeout(f"the scenario took longer than {seconds:g} s")

    former = signal.signal(signal.SIGALRM, ring)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, former)
