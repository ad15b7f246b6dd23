# SPDX-License-Identifier: GPL-2.0-or-later
"""fio on one node of a mirror or on several."""
import signal
import time
from dataclasses import dataclass
from functools import cached_property
from typing import Iterator, NamedTuple, Sequence

from lablib.clustered import ClusterMirror, wait_until
from lablib.node import Node
from lablib.programs.fio import FioHandle, FioResult, fio_command

from .contenders import Contender

JOB_PIPE = "/run/fio-job"
LOAD_S = 3              # for fio to load its libraries
SAMPLE_S = 0.5          # each sample takes some time from the writers
ENDLESS_S = 3600


@dataclass(frozen=True)
class Load:
    nodes: int
    jobs: int
    pattern: str = "randwrite"
    per_second: int = 0     # of each job; 0: as many as it can
    block_kb: int = 4

    @property
    def name(self) -> str:
        return f"{self.nodes} node{'s' if self.nodes > 1 else ''} x {self.jobs}"


class Written(NamedTuple):
    per_second: float   # of all nodes together
    p99_ms: float       # of the node that has it worst
    seconds: float      # for so long all nodes wrote


class Writers:
    """Each node has a part of the mirror: nobody says which of two writes to one block at one time is the last."""

    def __init__(self, mirror: Contender | ClusterMirror, load: Load, size_mb: int, runtime_s: float, warm_s: int = 0,
                 offset_mb: int = 0, nodes: Sequence[Node] = ()) -> None:
        self.lab = mirror.lab
        self.path = mirror.path
        self.jobs = load.jobs
        self.warm_s = warm_s
        self.nodes = list(nodes) or mirror.nodes[:load.nodes]
        self.handles = [self._start(node, rw=load.pattern, numjobs=load.jobs, thread=1, norandommap=1, ramp_time=warm_s,
                                    offset=f"{offset_mb + place * size_mb}M", size=f"{size_mb}M", runtime=runtime_s,
                                    rate_iops=load.per_second or None, bs=f"{load.block_kb}k")
                        for place, node in enumerate(self.nodes)]

    def _start(self, node: Node, **options) -> FioHandle:
        return node.start_fio(self.path, **options)

    def _wait(self, early: bool) -> list[FioResult]:
        results = [handle.stop(60) if early else handle.wait(self.warm_s + 120) for handle in self.handles]
        for result, handle in zip(results, self.handles):
            assert not result.error, f"fio failed with error {result.error}: {handle.handle.wait(check=False).err}"
        return results

    @cached_property
    def numbers(self) -> dict[int, str]:
        return {node.ident: node.run(f"stat -L -c %Hr:%Lr {self.path}").out.strip() for node in self.nodes}

    def _counts(self) -> list[int]:
        """Of each node's reads and writes."""
        def count(node: Node) -> int:
            stat = node.run(f"read -r stat </sys/dev/block/{self.numbers[node.ident]}/stat && echo $stat").out.split()
            return int(stat[0]) + int(stat[4])

        return self.lab.each(count, self.nodes)

    def await_begin(self) -> None:
        at_first = self._counts()
        wait_until(lambda: all(now > before + 10 * self.jobs for now, before in zip(self._counts(), at_first)), "fio has begun")

    def watch(self, seconds: float) -> float:
        """Reads and writes per second of all, from now on."""
        before, begun = sum(self._counts()), time.monotonic()
        time.sleep(seconds)
        return (sum(self._counts()) - before) / (time.monotonic() - begun)

    def stop(self) -> None:
        self._wait(early=True)

    def end(self, early: bool = False) -> Written:
        jobs = [result.job["write"] for result in self._wait(early)]
        return Written(per_second=sum(job["iops"] for job in jobs),
                       p99_ms=max(job["clat_ns"]["percentile"]["99.000000"] for job in jobs) / 1e6,
                       seconds=min(job["runtime"] for job in jobs) / 1000)


class PreparedWriters(Writers):
    """They do nothing until begin(), so the mirror need not exist yet. On a node of the lab, fio needs seconds to start."""

    def __init__(self, mirror: Contender, load: Load, size_mb: int, runtime_s: float, warm_s: int = 0,
                 offset_mb: int = 0) -> None:
        super().__init__(mirror, load, size_mb, runtime_s, warm_s, offset_mb)
        time.sleep(LOAD_S)

    def _start(self, node: Node, **options) -> FioHandle:
        command = fio_command(None, name=None, **options)
        return FioHandle(node.start(f"rm -f {JOB_PIPE} && mkfifo {JOB_PIPE} && exec {command} {JOB_PIPE}"))

    def begin(self) -> None:
        """fio looks at a file as soon as it is told the name."""
        self.lab.each(lambda node: node.run(f"echo '[job]\nfilename={self.path}' >{JOB_PIPE}"), self.nodes)

    def follow(self) -> Iterator[tuple[float, float]]:
        """Begins, and yields the speed of all over time: (seconds since then, writes per second up to there)."""
        done = sum(self._counts())
        self.begin()
        begun = last = time.monotonic()
        while True:
            time.sleep(SAMPLE_S)
            count, now = sum(self._counts()), time.monotonic()
            yield now - begun, (count - done) / (now - last)
            done, last = count, now


class PausedWriters(Writers):
    """They read or write only in turn(), and from resume() to pause()."""

    def __init__(self, mirror: Contender | ClusterMirror, load: Load, size_mb: int, offset_mb: int = 0) -> None:
        super().__init__(mirror, load, size_mb, runtime_s=ENDLESS_S, offset_mb=offset_mb)
        self.await_begin()
        self.pause()

    def _send(self, number: int) -> None:
        for handle in self.handles:
            handle.handle.kill(number)

    def pause(self) -> None:
        """Notes when, and how much they have done by now: the next turn counts from there."""
        self._send(signal.SIGSTOP)
        self.paused_at = time.monotonic()
        self.done = sum(self._counts())

    def resume(self) -> None:
        self._send(signal.SIGCONT)

    def turn(self, seconds: float) -> float:
        """Reads and writes per second of all."""
        before, begun = self.done, time.monotonic()
        self.resume()
        time.sleep(seconds)
        self.pause()
        return (self.done - before) / (self.paused_at - begun)

    def stop(self) -> None:
        self.resume()
        super().stop()
