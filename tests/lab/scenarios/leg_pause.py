# SPDX-License-Identifier: GPL-2.0-or-later
"""How long writes wait when a leg fails."""
import itertools
import statistics
from typing import Callable, Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, stripes_for, verify_on_another_node
from lablib.effort import Rounds
from lablib.host.patience import nap
from lablib.labelled import LabelledMirror, connect_all
from lablib.legs import LEGS, prepare, start_daemons_anew, wait_degraded
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.legs import create as create_in_sync

DISKS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}
TWO_AND_THREE = (LEGS, (*LEGS, "leg2"))
ENDLESS_S = 600
BEFORE_AND_AFTER_S = 3
PAUSE_WANTED_S = 5      # median


def longest_pause_s(lab: Lab, mirror: ClusterMirror, device: str, nodes: Sequence[Node]) -> float:
    """How long a write took at most, while all nodes wrote without a break and that device failed on some.

    Each command takes tenths of a second of a node's only processor. So the failure is prepared beforehand, and nobody asks
    for the status during the pause.
    """
    sectors = lab[1].run(f"blockdev --getsz /dev/mapper/{device}").out.strip()
    lab.each(lambda node: node.dm_reload(device, f"0 {sectors} error"), nodes)
    stripes = stripes_for(lab, mirror.path, 8)
    lab.each(lambda node: stripes[node.ident].write(node))
    writers = [stripes[node.ident].start_write(node, runtime=ENDLESS_S, iodepth=1) for node in lab.nodes]
    nap(BEFORE_AND_AFTER_S)
    lab.each(lambda node: node.dm_resume(device), nodes)
    nap(BEFORE_AND_AFTER_S)
    wait_degraded(mirror)
    # A later step of the change may suspend the mirror again.
    nap(BEFORE_AND_AFTER_S)
    results = [writer.stop() for writer in writers]
    assert not any(result.error for result in results), "an I/O error"
    verify_on_another_node(lab, stripes)
    return max(result.longest_write_s for result in results)


def measure(lab: Lab, legs: Sequence[str], rounds: int, create: Callable[[int], ClusterMirror]) -> None:
    """Each leg fails in turn, on all nodes and on one."""
    pauses = []
    # Each time another mirror: a leg that keeps failing is taken back later and later.
    for turn, (nodes, leg) in zip(range(rounds), itertools.cycle(itertools.product((lab.nodes, [lab[2]]), legs))):
        mirror = create(turn)
        device = f"d{leg}"
        table = lab[1].run(f"dmsetup table {device}").out.strip()
        pauses.append(longest_pause_s(lab, mirror, device, nodes))
        lab.note(f"{leg} fails on {len(nodes)} nodes: {pauses[-1]:.2f} s")
        if isinstance(mirror, LabelledMirror):
            mirror.down()
        else:
            mirror.remove()
        for node in nodes:
            node.dm_reload(device, table)
            node.dm_resume(device)
    lab.note(f"median {statistics.median(pauses):.2f} s, longest {max(pauses):.2f} s")
    assert statistics.median(pauses) <= PAUSE_WANTED_S, pauses


@scenario(tags=("legs",), modules=("dm_zero",), disks=DISKS, rounds=Rounds(full=20, timeout_s=240),
          variants={f"{log}-{len(legs)}-legs": {"log": f"clustered-{log}", "legs": legs}
                    for log, legs in itertools.product(("disk", "core"), TWO_AND_THREE)})
def writes_pause_for_a_leg(lab: Lab, log: str, legs: Sequence[str], rounds: int) -> None:
    """How long writes wait when a leg of a table with a device-set number fails."""
    prepare(lab, legs)
    measure(lab, legs, rounds, lambda turn: create_in_sync(lab, legs, uuid=f"lab-{turn}", log=log))


@scenario(tags=("legs", "labelled"), modules=("dm_zero",), disks=DISKS, rounds=Rounds(full=20, timeout_s=240),
          variants={f"{len(legs)}-legs": {"legs": legs} for legs in TWO_AND_THREE})
def writes_pause_for_a_leg_labelled(lab: Lab, legs: Sequence[str], rounds: int) -> None:
    """How long writes wait when a leg of a labelled mirror fails."""
    def create(turn: int) -> ClusterMirror:
        mirror = LabelledMirror(lab, f"data{turn}", legs).create("--force", "--nosync")
        mirror.wait_complete(len(legs))
        return mirror

    start_daemons_anew(lab)
    connect_all(lab, legs)
    measure(lab, legs, rounds, create)
