# SPDX-License-Identifier: GPL-2.0-or-later
"""Which scenario runs next, when several jobs work through one list. Each job is a process with a lab of its own."""
import dataclasses
import multiprocessing
import pathlib
import time
from enum import IntEnum
from typing import Sequence

from .effort import Effort
from .host.qemu import Bus
from .scenario import Needs, Scenario

PROCESSES = multiprocessing.get_context("fork")
MODULE_WORDS = {"userspace": [], "clogd": ["module"], "target": ["target"]}


@dataclasses.dataclass(frozen=True)
class Platform:
    """What the nodes run."""
    kernel: str = ""                # a version of Debian's kernel, in QEMU; else User-Mode Linux
    # "userspace" without a module, "clogd" with dm-log-clogd, "target" with dm-clogd too. "": plan() chooses for each scenario.
    kernel_log: str = "userspace"

    def words(self) -> list[str]:
        return [*([f"Linux {self.kernel}"] if self.kernel else []), *MODULE_WORDS[self.kernel_log]]


@dataclasses.dataclass(frozen=True)
class Run:
    scenario: Scenario
    needs: Needs                    # with the number of nodes
    platform: Platform

    @property
    def lab(self) -> tuple[Needs, Platform]:
        """Runs for which this is equal can share a booted lab."""
        return self.needs, self.platform

    def __str__(self) -> str:
        words = self.platform.words()
        return self.scenario.name + (f" [{', '.join(words)}]" if words else "")


class State(IntEnum):
    WAITING = 0
    RUNNING = 1                     # or its job has died
    PASSED = 2
    FAILED = 3


def _is_blind_to_module(scenario: Scenario) -> bool:
    """A whole Debian has the module only from a package, and the module has nothing to do with the bus of a disk."""
    return scenario.needs.debian or scenario.needs.bus in (Bus.NVME, Bus.SCSI)


def _usual(scenario: Scenario, platform: Platform) -> Platform:
    """Labelled mirrors normally have the target, and mirrors from tables no module."""
    if platform.kernel_log:
        return platform
    has_target = "labelled" in scenario.tags and "split" not in scenario.tags and not _is_blind_to_module(scenario)
    return Platform(platform.kernel, "target" if has_target else "userspace")


def _fits(scenario: Scenario, platform: Platform, platforms: Sequence[Platform]) -> bool:
    """The tag `split` says that a scenario is about the devices around the kernel's mirror, or about their suspend for a failed
    leg. The own target has neither, and only labelled mirrors use it."""
    if platform.kernel_log == "target" and ("split" in scenario.tags or (len(platforms) > 1 and "labelled" not in scenario.tags)):
        return False
    return not (_is_blind_to_module(scenario) and platform.kernel_log != "userspace" and Platform(platform.kernel) in platforms)


def plan(scenarios: Sequence[Scenario], platforms: Sequence[Platform], nodes: int, effort: Effort) -> list[Run]:
    """Those that can share a lab side by side, else as registered."""
    runs = [Run(scenario, dataclasses.replace(scenario.needs, nodes=scenario.needs.nodes or nodes), _usual(scenario, platform))
            for platform in platforms for scenario in scenarios for _ in range(scenario.runs(effort))
            if _fits(scenario, platform, platforms)]
    labs = list(dict.fromkeys(run.lab for run in runs))
    runs.sort(key=lambda run: labs.index(run.lab))
    return runs


class Schedule:
    """To be made before the jobs are forked: they share it."""

    def __init__(self, runs: Sequence[Run], minutes: float | None = None, journal: pathlib.Path | None = None) -> None:
        """After so many minutes no further run begins. The journal gets each result, and a run that it has keeps its result."""
        self.runs = runs
        self._ends = time.monotonic() + 60 * minutes if minutes else None
        self._states = PROCESSES.Array("b", len(runs))
        self._journal = journal
        for line in journal.read_text(encoding="utf-8").splitlines() if journal and journal.exists() else []:
            result, _, name = line.partition(" ")
            waiting = (index for index, run in enumerate(runs) if str(run) == name and self._states[index] == State.WAITING)
            if (index := next(waiting, None)) is not None:
                self._states[index] = State.PASSED if result == "ok" else State.FAILED

    def take(self, former: Run | None) -> int | None:
        """The index of a job's next run. It keeps its lab if it can, and else prefers one that no other job has booted."""
        if self._ends and time.monotonic() > self._ends:
            return None
        with self._states.get_lock():
            booted = {run.lab for run in self.having(State.RUNNING)}
            waiting = [index for index, state in enumerate(self._states) if state == State.WAITING]
            if not waiting:
                return None
            index = min(waiting, key=lambda at: (not former or self.runs[at].lab != former.lab, self.runs[at].lab in booted))
            self._states[index] = State.RUNNING
            return index

    def end(self, index: int, passed: bool) -> None:
        self._states[index] = State.PASSED if passed else State.FAILED
        if self._journal:
            with self._journal.open("a", encoding="utf-8") as file:
                file.write(f"{'ok' if passed else 'FAIL'} {self.runs[index]}\n")

    def having(self, state: State) -> list[Run]:
        return [run for run, its in zip(self.runs, self._states) if its == state]
