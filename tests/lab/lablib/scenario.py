# SPDX-License-Identifier: GPL-2.0-or-later
"""The register of scenarios.

A scenario is a function of one argument, the Lab; its name is its own with dashes, its docstring tells the
story in a line. It fails by raising. It may leave anything behind: devices, dead nodes, partitions.
"""
import functools
import importlib
import pathlib
import re
from dataclasses import dataclass
from typing import Any, Callable, Collection

from .cluster import DEFAULT_DISKS, DEFAULT_TOKEN_MS, Lab
from .effort import Effort, Repeat, Rounds
from .host.qemu import Bus
from .host.san import San

DEFAULT_NODES = 3
# --full adds all scenarios but those with one of these tags. Benchmarks promise nothing. The others need QEMU or a kernel's
# sources, and scripts/check-release has steps for them.
ONLY_IF_NAMED = frozenset(("bench", "checked", "machines", "module"))
# The tag of scenarios that run a labelled mirror with fencing. tests/lab/check-share counts them.
LABELLED = "labelled"
MAKES_LABELS = re.compile(r"\bclogctl (create|adopt) ")
FENCING_OFF = re.compile(r"fencing[ =]+off")


@dataclass(frozen=True)
class Needs:
    """What a lab must be like. Scenarios with equal needs share one booted lab."""
    nodes: int | None                           # None: as many as --nodes says
    disks: tuple[tuple[str, str], ...]          # name, size
    memory: str
    corosync: bool
    token_ms: int
    modules: tuple[str, ...]                    # beyond the default ones
    debian: bool                                # whole Debian systems: see debian.py
    san: San | None                             # None: all disks are attached to the nodes
    bus: Bus | None                             # of the disks; with one, the nodes must be QEMU's
    thin: tuple[str, ...]                       # disks that can zero themselves


@dataclass
class Scenario:
    name: str
    function: Callable[..., None]
    story: str
    needs: Needs
    timeout_s: float                            # besides that of its rounds
    rounds: Rounds
    default: bool                               # whether it runs when no scenario is named
    in_full: bool                               # or at least with --full
    tags: tuple[str, ...]
    minutes: int                                # not 0: it goes on for so long, or for as long as asked

    @property
    def summary(self) -> str:
        return self.story.strip().split("\n")[0]

    def runs_by_default(self, effort: Effort) -> bool:
        if self.in_full and effort.full:
            return True
        return self.default and (effort.full or self.rounds.default > 0 or self.rounds.full == 0)

    def runs(self, effort: Effort) -> int:
        """How often the runner has to run it."""
        return self.rounds.count(effort) if self.rounds.repeat is Repeat.SCENARIO else 1

    def _rounds_within(self, effort: Effort) -> int:
        return 0 if self.rounds.repeat is Repeat.SCENARIO else self.rounds.count(effort)

    def _minutes(self, effort: Effort) -> int:
        return self.minutes and (effort.minutes or self.minutes)

    def time_limit_s(self, effort: Effort) -> float:
        """Of one run."""
        return self.timeout_s + self.rounds.timeout_s * self._rounds_within(effort) + 60 * self._minutes(effort)

    @property
    def is_labelled(self) -> bool:
        return LABELLED in self.tags

    def run(self, lab: Lab, effort: Effort) -> None:
        lab.has_fencing = self.is_labelled
        lab.commands.clear()
        self._play(lab, effort)
        if self.is_labelled:
            assert any(MAKES_LABELS.search(each.command) and each.result and each.result.status == 0 for each in lab.commands), \
                f"the scenario has the tag {LABELLED}, but has made no labelled mirror"
            assert not any(FENCING_OFF.search(each.command) for each in lab.commands), \
                f"the scenario has the tag {LABELLED}, but has switched fencing off"

    def _play(self, lab: Lab, effort: Effort) -> None:
        if self.minutes:
            self.function(lab, seed=effort.seed, minutes=self._minutes(effort))
            return
        count = self._rounds_within(effort)
        if count and self.rounds.repeat is Repeat.FAILURE:
            self.function(lab, rounds=count)
            return
        self.function(lab)
        for _ in range(1, count):
            lab.finish()
            lab.disks.clear()
            self.function(lab)


REGISTER: dict[str, Scenario] = {}


def load_scenarios() -> None:
    """Fills REGISTER."""
    for path in sorted((pathlib.Path(__file__).resolve().parents[1] / "scenarios").glob("*.py")):
        importlib.import_module(f"scenarios.{path.stem}")


def make_needs(nodes: int | None = None, disks: dict[str, str] | None = None, memory: str = "256M",
               corosync: bool = True, token_ms: int = DEFAULT_TOKEN_MS, modules: tuple[str, ...] = (),
               debian: bool = False, san: San | None = None, bus: Bus | None = None, thin: tuple[str, ...] = ()) -> Needs:
    return Needs(nodes, tuple((disks or DEFAULT_DISKS).items()), memory, corosync, token_ms, tuple(modules), debian, san, bus,
                 tuple(thin))


# For a scenario with one fixed fault of the kind that `random-faults` causes again and again.
LEFT_TO_RANDOM_FAULTS: dict[str, Any] = {"default": False}


def scenario(*, timeout: float = 120, default: bool = True,
             tags: tuple[str, ...] = (), variants: dict[str, dict] | None = None, only_in_full: Collection[str] = (),
             rounds: Rounds = Rounds(), minutes: int = 0, **needs):
    """Registers a scenario. `timeout` (s) does not count the boot; `needs` are those of make_needs.

    With `rounds` the function has an argument of that name: how often it is to repeat its failure. With another
    `Repeat` it has none, and is run that often. With `minutes` it has that argument, and `seed`.

    Each of `variants` becomes a scenario of its own: the key ends its name, the value is passed to the function.
    Those whose keys are in `only_in_full` show little that the others do not, and run only with --full or by name.
    """
    if not set(only_in_full) < set(variants or [""]):
        raise ValueError(f"only_in_full must name some of the variants, and not all: {only_in_full}")

    def register(function: Callable[..., None]) -> Callable[..., None]:
        for suffix, arguments in (variants or {"": {}}).items():
            name = "-".join(filter(None, [function.__name__.replace("_", "-"), suffix]))
            if name in REGISTER:
                raise ValueError(f"two scenarios are called {name}")
            later = suffix in only_in_full
            REGISTER[name] = Scenario(name, functools.partial(function, **arguments), function.__doc__ or "",
                                      make_needs(**needs), timeout, rounds, default and not later,
                                      default or ONLY_IF_NAMED.isdisjoint(tags), tuple(tags), minutes)
        return function

    return register
