# SPDX-License-Identifier: GPL-2.0-or-later
"""What nodes, storage arrays and the quorum device have in common."""
import abc

from .errors import LabError
from .kernel import Kernel


class Machine(abc.ABC):
    name: str
    kernel: Kernel

    def __repr__(self) -> str:
        return self.name

    @property
    def is_up(self) -> bool:
        return self.kernel.is_up

    def boot(self, wait: bool = True) -> None:
        """Switches it on. Without `wait`, the caller calls wait_ready()."""
        if self.is_up:
            raise LabError(f"{self.name} is up already")
        self.kernel.start()
        if wait:
            self.wait_ready()

    @abc.abstractmethod
    def wait_ready(self) -> None:
        """Waits for its kernel, and sets up what it needs after each boot."""

    def power_off(self) -> None:
        """Pulls the plug. No write that has completed is lost."""
        self.kernel.power_off()
