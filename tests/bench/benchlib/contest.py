# SPDX-License-Identifier: GPL-2.0-or-later
"""Random 4 KiB writes to cluster mirrors: in sync, during a complete resync, and with a leg missing."""
import time
from dataclasses import dataclass, field
from typing import Callable, Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror
from lablib.host.errors import LabError
from lablib.legs import LEGS

from .contenders import Contender, make_legs, remove_legs
from .neighbor import LIMITS, Neighbors
from .report import middle, spread, table

LEG_MB = 1024
DISKS = {"leg0": f"{LEG_MB}M", "leg1": f"{LEG_MB}M", "log": "1M"}
HOT_MB = 20             # of each node, its own
WRITE_MS = 10           # of the legs that are copied: as slow as disks, so that it takes a while
COPY_TIMEOUT_S = 180
SETTLE_S = 10           # after a leg has failed


@dataclass(frozen=True)
class Load:
    nodes: int
    jobs: int

    @property
    def name(self) -> str:
        return f"{self.nodes} node{'s' if self.nodes > 1 else ''} x {self.jobs}"


# What is written all the time, writes during a resync, and writes during that of another mirror on the same disks.
PARTS = ("hot", "copying", "neighbor")
LOADS = (Load(1, 1), Load(1, 8), Load(3, 1), Load(3, 8))


@dataclass
class Results:
    """cells[what][contender][load] has a figure for each round."""
    cells: dict[str, dict[str, dict[str, list[float]]]] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)

    def add(self, what: str, contender: Contender, load: str, value: float) -> None:
        self.cells.setdefault(what, {}).setdefault(contender.label, {}).setdefault(load, []).append(value)


class Writers:
    """Each node has a part of the mirror: nobody says which of two writes to one block at one time is the last."""

    def __init__(self, contender: Contender | ClusterMirror, load: Load, size_mb: int, runtime_s: float) -> None:
        self.handles = [node.start_fio(contender.path, rw="randwrite", numjobs=load.jobs, thread=1, norandommap=1,
                                       offset=f"{place * size_mb}M", size=f"{size_mb}M", runtime=runtime_s)
                        for place, node in enumerate(contender.nodes[:load.nodes])]

    def end(self, early: bool = False) -> tuple[float, float]:
        """Writes per second of all, and the 99th percentile in ms of the node that has it worst."""
        results = [handle.stop(60) if early else handle.wait() for handle in self.handles]
        assert not any(result.error for result in results), "a write failed"
        writes = [result.job["write"] for result in results]
        return (sum(write["iops"] for write in writes),
                max(write["clat_ns"]["percentile"]["99.000000"] for write in writes) / 1e6)


class Contest:
    def __init__(self, lab: Lab, parts: Sequence[str], seconds: float, say: Callable[[str], None]) -> None:
        self.lab = lab
        self.parts = parts
        self.seconds = seconds
        self.say = say
        self.results = Results()

    def run(self, kinds: Sequence[type[Contender]], rounds: int) -> Results:
        for number in range(1, rounds + 1):
            for kind in kinds:
                if kind.name not in self.results.left_out:
                    self._run_one(kind(self.lab))
            self.say(f"round {number} of {rounds} is done")
        return self.results

    def _run_one(self, contender: Contender) -> None:
        try:
            contender.start()
        except LabError as error:
            self.results.left_out[contender.name] = str(error)
            return
        if "hot" in self.parts:
            self._write_hot_data(contender)
        if "copying" in self.parts:
            self._write_while_copying(contender)
        if "neighbor" in self.parts and contender.limits_resync:
            self._write_beside_a_resync(contender)
        contender.stop()
        self.say(f"{contender.label} is done")

    @staticmethod
    def _loads(contender: Contender) -> list[Load]:
        return [load for load in LOADS if load.nodes <= len(contender.nodes)]

    def _measure(self, what: str, contender: Contender, size_mb: int) -> None:
        for load in self._loads(contender):
            Writers(contender, load, size_mb, 1).end()      # first writes are another matter
            writes, late_ms = Writers(contender, load, size_mb, self.seconds).end()
            self.results.add(f"{what}: writes per second", contender, load.name, writes)
            self.results.add(f"{what}: 99th percentile, ms", contender, load.name, late_ms)

    def _write_hot_data(self, contender: Contender) -> None:
        self.lab.each(lambda node: make_legs(node, 0), contender.nodes)
        contender.create(in_sync=True)
        self._measure("in sync", contender, HOT_MB)
        if contender.goes_on_without_a_leg:
            writers = Writers(contender, LOADS[-1], HOT_MB, SETTLE_S)
            self.lab.each(lambda node: node.dm_fail(f"bench-{LEGS[1]}"), contender.nodes)
            writers.end()
            self._measure("a leg is missing", contender, HOT_MB)
        self._remove(contender)

    def _remove(self, contender: Contender) -> None:
        contender.remove()
        self.lab.each(remove_legs, contender.nodes)

    def _write_while_copying(self, contender: Contender) -> None:
        part_mb = LEG_MB // 4
        self.lab.each(lambda node: make_legs(node, WRITE_MS), contender.nodes)
        contender.create(in_sync=True)
        self._measure("slow legs, in sync", contender, part_mb)
        self._remove(contender)
        self.results.add("resync, s", contender, "no writers", self._copy(contender))
        for load in self._loads(contender):
            self.results.add("resync, s", contender, load.name, self._copy(contender, load, part_mb))

    def _write_beside_a_resync(self, contender: Contender) -> None:
        neighbors = Neighbors(self.lab, WRITE_MS)
        for load in self._loads(contender):
            writes, _ = Writers(neighbors.written, load, HOT_MB, self.seconds).end()
            self.results.add("another mirror in sync: writes per second", contender, load.name, writes)
            for limit in LIMITS:
                resynced = neighbors.begin_resync(limit)
                writes, _ = Writers(neighbors.written, load, HOT_MB, self.seconds).end()
                neighbors.end_resync(resynced)
                self.results.add(f"another mirror's resync, limit {limit}: writes per second", contender, load.name, writes)
        neighbors.remove()

    def _copy(self, contender: Contender, load: Load | None = None, part_mb: int = 0) -> float:
        """Seconds for all of it."""
        self.lab.each(lambda node: make_legs(node, WRITE_MS), contender.nodes)
        begun = time.monotonic()
        contender.create(in_sync=False)
        writers = Writers(contender, load, part_mb, 2 * COPY_TIMEOUT_S) if load else None
        contender.nodes[0].run(f"timeout {COPY_TIMEOUT_S} {contender.wait_command}", timeout=2 * COPY_TIMEOUT_S, check=False)
        seconds = time.monotonic() - begun
        if load and writers:
            writes, late_ms = writers.end(early=True)
            self.results.add("slow legs, resync: writes per second", contender, load.name, writes)
            self.results.add("slow legs, resync: 99th percentile, ms", contender, load.name, late_ms)
        assert seconds >= COPY_TIMEOUT_S or contender.is_in_sync(), f"`{contender.wait_command}` ended before the resync"
        self._remove(contender)
        return seconds


def summarize(results: Results) -> dict:
    return {what: {label: {load: middle(values) for load, values in loads.items()} for label, loads in rows.items()}
            for what, rows in results.cells.items()}


def write(results: Results) -> str:
    parts = []
    for what, rows in summarize(results).items():
        loads = list(dict.fromkeys(load for cells in rows.values() for load in cells))
        parts.append(table(what, ["median (least-most)", *loads],
                           [[label, *(spread(cells.get(load)) for load in loads)] for label, cells in rows.items()]))
    parts += [f"{name} is left out: {why}\n" for name, why in results.left_out.items()]
    return "\n".join(parts)
