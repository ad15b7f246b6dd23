# SPDX-License-Identifier: GPL-2.0-or-later
"""The programs that must run for the rows of a stage: started before, ended after."""
import contextlib
import os
import subprocess
import time
from typing import Iterator

from lablib.cluster import Lab
from lablib.clustered import SLOTS_REST_S

HERE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
PROGRAMS = {"floor": ["floor.c"],
            "ordered": ["-DORDERED", "floor.c", "ordered.c", "-lcpg"],      # a message for each request that marks
            "cpg_latency": ["cpg_latency.c", "ordered.c", "-lcpg"],
            "time_to_sync": ["time_to_sync.c", "-ldevmapper"]}
# Of a mirror, by the node that has a processor of its own and by two that share one, so that all end at about one time.
PARTS = {1: "0 50", 2: "50 75", 3: "75 100"}


def build(lab: Lab, name: str) -> str:
    """A program of tests/bench, compiled for this run."""
    binary = lab.rundir.file(name)
    if not os.path.exists(binary):
        subprocess.run(["cc", "-O2", "-o", binary, *PROGRAMS[name]], cwd=HERE, check=True)
    return binary


@contextlib.contextmanager
def floor(lab: Lab, program: str, parts: dict[int, str]) -> Iterator[None]:
    """`parts`: what each node's copies."""
    handles = []
    for ident, part in parts.items():
        handles.append(lab[ident].start(f"exec {build(lab, program)} {part} >/run/lab/floor.log"))
        lab[ident].run("until grep -q ready /run/lab/floor.log; do sleep 0.05; done", 10)
    yield
    for handle in handles:
        handle.kill(15)
        handle.wait(10)


@contextlib.contextmanager
def daemons(lab: Lab, idents: list[int], arguments: str, rest_s: float = 0) -> Iterator[None]:
    nodes = [lab[ident] for ident in idents]
    lab.each(lambda node: node.start_clogd(arguments), nodes)
    time.sleep(rest_s)
    yield
    lab.each(lambda node: node.check_clogd(), nodes)


def stage(lab: Lab, name: str, arguments: str = ""):
    """`arguments` are further options of clogd."""
    if name == "bare":
        return contextlib.nullcontext()
    if name in ("floor", "ordered"):
        return floor(lab, name, {1: ""})
    if name == "floors":
        return floor(lab, "floor", PARTS)
    if name == "alone":
        return daemons(lab, [1], f"--standalone {arguments}")
    if name == "no-slots":
        return daemons(lab, [1, 2, 3], f"--slots off {arguments}")
    return daemons(lab, [1, 2, 3], arguments, SLOTS_REST_S)
