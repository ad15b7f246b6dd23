# SPDX-License-Identifier: GPL-2.0-or-later
"""How often a scenario repeats its failure: few times in each check, often enough to be counted in a full one."""
from dataclasses import dataclass
from enum import Enum, auto


@dataclass(frozen=True)
class Effort:
    """What this run was asked for."""
    full: bool = False
    rounds: int | None = None       # that many, whatever a scenario's own numbers are
    seed: int = 1                   # for a scenario that chooses its faults
    minutes: int | None = None      # and how long it goes on


class Repeat(Enum):
    """What a round consists of."""
    FAILURE = auto()                # the scenario gets the number as an argument, and repeats its failure
    SCENARIO = auto()               # a whole run, for scenarios that do not leave a mirror as they found it
    CLEANED = auto()                # the same in one lab, which is only cleaned in between: a SAN boots slowly


@dataclass(frozen=True)
class Rounds:
    """A scenario's own numbers. Without rounds (full is 0) it is called without the argument."""
    default: int = 0                # 0: by default it does not run
    full: int = 0
    timeout_s: float = 0            # of each round
    repeat: Repeat = Repeat.FAILURE

    def count(self, effort: Effort) -> int:
        if not self.full:
            return 0
        return effort.rounds or (self.full if effort.full else max(1, self.default))

    def words(self) -> tuple[str, ...]:
        """For a list of scenarios."""
        return (f"{self.default} rounds, {self.full} in full",) if self.full else ()
