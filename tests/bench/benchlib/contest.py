# SPDX-License-Identifier: GPL-2.0-or-later
"""4 KiB reads and writes of cluster mirrors: in sync, during a complete resync, with a leg missing, and up to a crash."""
import math
import statistics
import time
from dataclasses import dataclass, field
from typing import Callable, Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror
from lablib.host.errors import LabError
from lablib.legs import LEGS

from .contenders import Contender, RivalMd, make_legs, make_wide_legs, remove_legs
from .neighbor import LIMITS, Neighbors
from .plot import Curve
from .reference import create_reference, remove_reference
from .report import middle, number, spread, table
from .writers import ENDLESS_S, Load, PausedWriters, PreparedWriters, Writers, Written

LEG_MB = 1024
DISKS = {"leg0": f"{LEG_MB}M", "leg1": f"{LEG_MB}M", "log": "2M"}
HOT_MB = 20             # of each node, its own
# The same for scattered writes: after how many seconds their speed is measured, and for how long full speed is awaited.
WIDE_MB = {4 << 10: (3, 8), 100 << 10: (3, 12), 1 << 20: (30, 60)}
RIVAL_FULL_S = 8        # Cluster MD has its full speed by then, across any area
TURNS_MAX_MB = 100 << 10    # across more, it would lose its marks between its turns
FULL_SPEED = 0.9        # of Cluster MD's
DISK_READS_PER_S = 1000     # in the part "slow-reads"
RIVAL_WARM_S = 4        # of its turns are not counted
MD_CYCLE_S = 5          # Cluster MD clears its bitmap so often, and keeps a mark for up to two cycles
WARM_S = 1              # not counted: first writes are another matter
TURN_S = 0.25           # of a mirror, and of the reference; shorter than any mirror retains marks
WRITE_MS = 10           # of the legs that are copied: as slow as disks, so that it takes a while
COPY_TIMEOUT_S = 180
SETTLE_S = 10           # after a leg has failed

# Writes to what is used all the time, reads, reads from arrays that are the limit, scattered writes, the first copy, writes
# during a resync of this or another mirror, and what a crash costs.
PARTS = ("hot", "reading", "slow-reads", "wide", "first-copy", "copying", "neighbor", "crash")
LOADS = (Load(1, 1), Load(1, 8), Load(3, 1), Load(3, 8))
SEQUENTIAL = (Load(1, 1, "write"), Load(1, 8, "write"))
READING = (Load(1, 1, "randread"), Load(1, 8, "randread"))
LEAST_AND_MOST = (LOADS[0], LOADS[-1])
# With the GB across which one node writes.
BEFORE_A_CRASH = {"10 per second, 100 GB": (Load(1, 1, per_second=10), 100),
                  "1000 per second, 1 TB": (Load(1, 1, per_second=1000), 1024),
                  "sequential, 200 MiB/s": (Load(1, 1, "write", per_second=200, block_kb=1024), 100),
                  "full speed, 4 GB": (LOADS[0], 4),
                  "full speed, 100 GB": (LOADS[0], 100)}


@dataclass
class Results:
    """cells[what][contender][load] has a figure for each round."""
    say: Callable[[str], None]
    cells: dict[str, dict[str, dict[str, list[float]]]] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)
    curves: dict[str, dict[str, Curve]] = field(default_factory=dict)   # [area and load][contender], of the last round

    def add(self, what: str, contender: Contender, load: str, value: float) -> None:
        self.cells.setdefault(what, {}).setdefault(contender.label, {}).setdefault(load, []).append(value)
        self.say(f"{contender.label}; {load}; {what}: {number(value)}")


def time_to_reach(curve: Curve, wanted: float) -> float:
    return next((seconds for seconds, speed in curve if speed >= wanted), math.inf)


def mean_speed(curve: Curve, from_s: float, until_s: float) -> float:
    return statistics.mean(speed for seconds, speed in curve if from_s < seconds <= until_s)


class Contest:
    def __init__(self, lab: Lab, parts: Sequence[str], seconds: float, say: Callable[[str], None]) -> None:
        self.lab = lab
        self.parts = parts
        self.seconds = seconds
        self.say = say
        self.results = Results(say)

    def run(self, kinds: Sequence[type[Contender]], rounds: int) -> Results:
        for count in range(1, rounds + 1):
            for kind in kinds:
                if kind.name not in self.results.left_out:
                    self._run_one(kind(self.lab))
            self.say(f"round {count} of {rounds} is done")
        return self.results

    def _run_one(self, contender: Contender) -> None:
        parts = set(self.parts) & set(contender.parts)
        if not parts:
            return
        try:
            contender.start()
        except LabError as error:
            self.results.left_out[contender.name] = str(error)
            return
        if "hot" in parts:
            self._write_hot_data(contender)
        if "reading" in parts:
            self._read(contender)
        if "slow-reads" in parts and self.lab.arrays:
            self._read_slow_disks(contender)
        if "wide" in parts:
            self._write_widely(contender)
        if "first-copy" in parts:
            self._create_and_copy(contender)
        if "copying" in parts:
            self._write_while_copying(contender)
        if "neighbor" in parts:
            self._write_beside_a_resync(contender)
        if "crash" in parts:
            self._crash(contender)
        contender.stop()
        self.say(f"{contender.label} is done")

    @staticmethod
    def _loads(contender: Contender, loads: Sequence[Load] = LOADS) -> list[Load]:
        return [load for load in loads if load.nodes <= len(contender.nodes)]

    def _note(self, what: str, contender: Contender, load: Load, written: Written) -> None:
        self.results.add(f"{what}: writes per second", contender, load.name, written.per_second)
        self.results.add(f"{what}: 99th percentile, ms", contender, load.name, written.p99_ms)

    def _measure(self, what: str, contender: Contender, size_mb: int, loads: Sequence[Load] = LOADS) -> None:
        for load in self._loads(contender, loads):
            self._note(what, contender, load, Writers(contender, load, size_mb, self.seconds, WARM_S).end())

    def _compare(self, own: PausedWriters, other: PausedWriters, warm_turns: int = 0) -> tuple[float, float]:
        """The medians of the speed of `own`, and of its ratio to that of `other`. Stops both."""
        count = warm_turns + math.ceil(self.seconds / TURN_S)
        turns = [(own.turn(TURN_S), other.turn(TURN_S)) for _ in range(count)][warm_turns:]
        own.stop()
        other.stop()
        return statistics.median(speed for speed, _ in turns), statistics.median(speed / base for speed, base in turns)

    def _take_turns(self, what: str, contender: Contender, reference: ClusterMirror, loads: Sequence[Load]) -> None:
        for load in self._loads(contender, loads):
            other = PausedWriters(reference, load, HOT_MB)
            own = PausedWriters(contender, load, HOT_MB)
            per_second, ratio = self._compare(own, other)
            self.results.add(f"{what}, core log = 1", contender, load.name, ratio)
            self.results.add(f"{what} per second", contender, load.name, per_second)

    def _write_hot_data(self, contender: Contender) -> None:
        self.lab.each(lambda node: make_legs(node, 0), contender.nodes)
        contender.create(in_sync=True)
        reference = create_reference(self.lab)
        self._take_turns("random writes", contender, reference, LOADS)
        self._take_turns("sequential writes", contender, reference, SEQUENTIAL)
        if contender.goes_on_without_a_leg:
            writers = Writers(contender, LOADS[-1], HOT_MB, SETTLE_S)
            self.lab.each(lambda node: node.dm_fail(f"bench-{LEGS[1]}"), contender.nodes)
            writers.end()
            self._take_turns("without a leg: random writes", contender, reference, LEAST_AND_MOST)
        remove_reference(reference)
        self._remove(contender)

    def _read(self, contender: Contender) -> None:
        self.lab.each(lambda node: make_legs(node, 0), contender.nodes)
        contender.create(in_sync=True)
        reference = create_reference(self.lab)
        self._take_turns("random reads", contender, reference, READING)
        remove_reference(reference)
        self._remove(contender)

    def _read_slow_disks(self, contender: Contender) -> None:
        def measure(what: str) -> None:
            for load in (Load(1, 8, "randread"), Load(3, 8, "randread")):
                readers = Writers(contender, load, HOT_MB, ENDLESS_S)
                readers.await_begin()
                self.results.add(f"{what} per second, {DISK_READS_PER_S} of each disk", contender, load.name,
                                 readers.watch(self.seconds))
                readers.stop()

        self.lab.each(lambda node: make_legs(node, 0), contender.nodes)
        contender.create(in_sync=True)
        for array in self.lab.arrays:
            array.limit_reads(DISK_READS_PER_S)
        measure("reads")
        if contender.spread_reads():
            measure("spread reads")
        for array in self.lab.arrays:
            array.limit_reads(0)
        self._remove(contender)

    def _create_wide(self, contender: Contender, gigabytes: int) -> None:
        """With room for that much on each node, behind the part of the legs that keeps data."""
        size_mb = self.lab.node_count * gigabytes * 1024 + 2 * LEG_MB
        self.lab.each(lambda node: make_wide_legs(node, size_mb, contender.legs), contender.nodes)
        contender.create(in_sync=True)

    def _write_widely(self, contender: Contender) -> None:
        rival = RivalMd(self.lab)
        rival.start()
        for mirror in (contender, rival):
            self._create_wide(mirror, contender.widest_gb)
        for load in self._loads(contender, LEAST_AND_MOST):
            for size_mb in WIDE_MB:
                if size_mb <= contender.widest_gb << 10:
                    self._write_across(contender, rival, load, size_mb)
        for mirror in (contender, rival):
            self._remove(mirror)
        rival.stop()

    def _gain_speed(self, mirror: Contender, load: Load, size_mb: int, warm_s: int, full_speed: float) -> tuple[Curve, Written]:
        """From the first write on, until some seconds after `warm_s` and after full speed. fio counts from `warm_s` on."""
        writers = PreparedWriters(mirror, load, size_mb, ENDLESS_S, warm_s, LEG_MB)
        curve: Curve = []
        for seconds, speed in writers.follow():
            curve.append((seconds, speed))
            if seconds > max(warm_s, min(time_to_reach(curve, full_speed), WIDE_MB[size_mb][1])) + self.seconds:
                break
        return curve, writers.end(early=True)

    def _write_across(self, contender: Contender, rival: Contender, load: Load, size_mb: int) -> None:
        """First each mirror alone, and then in turns, which cancel the drift of the machine's speed."""
        what = f"across {size_mb >> 10} GB"
        warm_s = WIDE_MB[size_mb][0]
        rival_curve, base = self._gain_speed(rival, load, size_mb, min(warm_s, RIVAL_FULL_S), 0)
        base_speed = mean_speed(rival_curve, rival_curve[-1][0] - self.seconds, math.inf)
        contender.await_clean()
        curve, alone = self._gain_speed(contender, load, size_mb, warm_s, FULL_SPEED * base_speed)
        for mirror, speeds in ((rival, rival_curve), (contender, curve)):
            self.results.add(f"{what}: {FULL_SPEED} of Cluster MD's full speed after, s", mirror, load.name,
                             time_to_reach(speeds, FULL_SPEED * base_speed))
            if size_mb >= TURNS_MAX_MB:
                self.results.curves.setdefault(f"{what}, {load.name}", {})[mirror.label] = speeds
        self.results.add(f"{what}: writes per second", rival, load.name, base_speed)
        for when, value in ((f", after {warm_s} s", mean_speed(curve, warm_s, warm_s + self.seconds) / base_speed),
                            (", in the end", mean_speed(curve, curve[-1][0] - self.seconds, math.inf) / base_speed),
                            (f": 99th percentile after {warm_s} s", alone.p99_ms / base.p99_ms)):
            self.results.add(f"{what}{when}, Cluster MD = 1", contender, load.name, value)
        if size_mb <= TURNS_MAX_MB:
            own, other = (PausedWriters(mirror, load, size_mb, LEG_MB) for mirror in (contender, rival))
            _, ratio = self._compare(own, other, warm_turns=round(RIVAL_WARM_S / TURN_S / 2))
            self.results.add(f"{what}, in turns, Cluster MD = 1", contender, load.name, ratio)

    def _crash(self, contender: Contender) -> None:
        """Afterwards all nodes start anew: the resync would take long, and Cluster MD would wait for fencing."""
        for name, (load, gigabytes) in BEFORE_A_CRASH.items():
            self._create_wide(contender, gigabytes)
            victim = contender.nodes[-1]
            writers = Writers(contender, load, gigabytes * 1024, ENDLESS_S, offset_mb=LEG_MB, nodes=[victim])
            writers.await_begin()
            self.results.add("before a crash: writes per second", contender, name, writers.watch(2 * MD_CYCLE_S))
            self._watch_dirty(contender, name)
            victim.power_off()
            self.results.add("resynced after a crash, MiB", contender, name, contender.bytes_to_resync() / 2**20)
            self.lab.power_off()
            self.lab.reset()
            contender.start()

    def _watch_dirty(self, contender: Contender, load: str) -> None:
        """Marks end in batches, so the cost of a single crash depends on its moment."""
        until = time.monotonic() + MD_CYCLE_S
        readings = []
        while time.monotonic() < until:
            readings.append(contender.dirty_bytes() / 2**20)
        self.results.add("dirty before a crash, mean, MiB", contender, load, statistics.mean(readings))
        self.results.add("dirty before a crash, most, MiB", contender, load, max(readings))

    def _remove(self, contender: Contender) -> None:
        contender.remove()
        self.lab.each(lambda node: remove_legs(node, contender.legs), contender.nodes)

    def _create_and_copy(self, contender: Contender) -> None:
        """On disks that are as fast as the lab can make them, and that cannot zero themselves."""
        self.lab.disks.clear()
        self.lab.each(lambda node: make_legs(node, 0), contender.nodes)
        begun = time.monotonic()
        contender.create(in_sync=False)
        self.results.add("first copy, s", contender, "until it can be used", time.monotonic() - begun)
        self._await_sync(contender)
        self.results.add("first copy, s", contender, "until it is in sync", time.monotonic() - begun)
        assert contender.is_in_sync()
        self._remove(contender)

    @staticmethod
    def _await_sync(contender: Contender) -> None:
        contender.nodes[0].run(f"timeout {COPY_TIMEOUT_S} {contender.wait_command}", timeout=2 * COPY_TIMEOUT_S, check=False)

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
            writes = Writers(neighbors.written, load, HOT_MB, self.seconds).end().per_second
            self.results.add("another mirror in sync: writes per second", contender, load.name, writes)
            for limit in LIMITS:
                resynced = neighbors.begin_resync(limit)
                writes = Writers(neighbors.written, load, HOT_MB, self.seconds).end().per_second
                neighbors.end_resync(resynced)
                self.results.add(f"another mirror's resync, limit {limit}: writes per second", contender, load.name, writes)
        neighbors.remove()

    def _copy(self, contender: Contender, load: Load | None = None, part_mb: int = 0) -> float:
        """Seconds for all of it."""
        self.lab.each(lambda node: make_legs(node, WRITE_MS), contender.nodes)
        writers = PreparedWriters(contender, load, part_mb, 2 * COPY_TIMEOUT_S) if load else None
        begun = time.monotonic()
        contender.create(in_sync=False)
        if writers:
            writers.begin()
        self._await_sync(contender)
        seconds = time.monotonic() - begun
        if load and writers:
            written = writers.end(early=True)
            self._note("slow legs, resync", contender, load, written)
            self.results.add("slow legs, resync: all nodes wrote for, s", contender, load.name, written.seconds)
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
