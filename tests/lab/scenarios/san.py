# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror of two iSCSI arrays behind multipath. The first array also has the log device."""
import time

from lablib.cluster import Lab
from lablib.clustered import Stripe, assert_replicas_agree, fill_legs, stripes_for, verify_on_another_node, wait_until
from lablib.effort import Rounds
from lablib.host.san import Array, San
from lablib.legs import LEGS, SOON, ManagedMirror, start_daemons_anew, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {"leg0": "9M", "leg1": "9M", "log": "1M"}
PART_MB = 3         # of each node: one megabyte for its load, and one for the outage of each array
SOME_WRITES = 50


def runs_without(mirror: ManagedMirror, node: Node, array: Array) -> bool:
    status = mirror.status(node)
    missing = [leg for leg, state in zip(LEGS, status["legs"]) if state["state"] == "not in use"]
    missing += ["log"] if status["log_device"]["in_memory"] else []
    return set(missing) == set(array.disks) and status["state"] == "active" and not status["changing_legs"]


def switch_off_and_on(mirror: ManagedMirror, array: Array, loads: list[VerifiedLoad], stripes: dict[int, Stripe]) -> None:
    """`stripes` are written while it is off and never again, so only the resync can bring them to its leg."""
    lab = mirror.lab
    await_more_writes(loads, SOME_WRITES)
    array.power_off()
    switched_off = time.monotonic()
    wait_until(lambda: all(runs_without(mirror, node, array) for node in lab.nodes), f"all go on without {array}", 90)
    await_more_writes(loads, SOME_WRITES)
    outage_s = time.monotonic() - switched_off
    lab.each(lambda node: stripes[node.ident].write(node))
    assert lab.compare(*LEGS), "the leg has missed nothing: this proves nothing"
    array.boot()
    switched_on = time.monotonic()
    wait_well(mirror)
    lab.note(f"{array}: writes went on {outage_s:.0f} s after it was off; "
             f"in sync {time.monotonic() - switched_on:.0f} s after it was back")


@scenario(tags=("san", "legs", "fencing"), nodes=3, disks=DISKS, san=San(paths=2), modules=("dm_zero",), timeout=120,
          rounds=Rounds(default=1, full=5, timeout_s=360), default=False)
def san_arrays_fail_in_turn(lab: Lab, rounds: int) -> None:
    """Three nodes write and verify while each array in turn is switched off and on. No write fails or is lost."""
    fill_legs(lab)
    start_daemons_anew(lab, options=f"{SOON} --fencing on")
    mirror = ManagedMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    wait_well(mirror)
    loads = [VerifiedLoad(node, mirror.path, PART_MB * (node.ident - 1), 1, rate_iops=100).start() for node in lab.nodes]
    for number in range(rounds):
        written = []
        for index, array in enumerate(lab.arrays, 1):
            written.append(stripes_for(lab, mirror.path, 1, lambda ident: PART_MB * (ident - 1) + index,
                                       first_number=100 * number + 10 * index))
            switch_off_and_on(mirror, array, loads, written[-1])
        for stripes in written:
            verify_on_another_node(lab, stripes)
    stop_loads(loads)
    assert_replicas_agree(lab)
    mirror.end()
