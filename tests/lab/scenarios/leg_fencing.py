# SPDX-License-Identifier: GPL-2.0-or-later
"""A leg fails and a node dies, with fencing on. The node may only be cut off and still write to the legs that it has,
so the others must not change theirs before it is fenced."""
import time

from lablib.cluster import Lab
from lablib.clustered import Stripe, assert_replicas_agree, wait_until
from lablib.legs import (LEGS, SOON, TAKEN_BACK_S, ManagedMirror, copied, fail_disk, leg_of, mend_disk, prepare, wait_degraded,
                         wait_well)
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

NEEDS = {"tags": ("legs", "fencing"), "modules": ("dm_zero",), "timeout": 180}
ATTENTION = 1
SOME_WRITES = 100
DROPPED_S = 5       # a failed leg would be out of use by then


def start_writing(lab: Lab) -> tuple[ManagedMirror, list[VerifiedLoad]]:
    prepare(lab, options=f"{SOON} --fencing on")
    mirror = ManagedMirror(lab).create()
    wait_well(mirror)
    loads = start_loads(lab.nodes, mirror.path, size_mb=1, rate_iops=200)
    await_more_writes(loads, SOME_WRITES)
    return mirror, loads


def write_and_die(mirror: ManagedMirror, victim: Node) -> Stripe:
    """Returns its last completed writes."""
    last = Stripe(mirror.path, 1, 10, 1)
    last.write(victim)
    victim.power_off()
    mirror.nodes.remove(victim)
    return last


def wait_for_fencing(mirror: ManagedMirror, victim: Node) -> None:
    mirror.lab.wait_quorate([node.ident for node in mirror.nodes])
    for node in mirror.nodes:
        wait_until(lambda: mirror.status(node)["waits_for_fencing"], f"{node} waits for fencing")
        result = node.clogctl_run("status")
        assert result.status == ATTENTION and f"clogctl fenced {victim.ident}" in result.out, result


def assert_nothing_is_lost(mirror: ManagedMirror, loads: list[VerifiedLoad], last: Stripe) -> None:
    wait_well(mirror)
    await_more_writes(loads, SOME_WRITES)
    stop_loads(loads)
    last.verify(mirror.nodes[0])
    assert_replicas_agree(mirror.lab, mirror.nodes)
    mirror.remove()
    mirror.lab.assert_same(*LEGS)


@scenario(**NEEDS)
def failed_leg_waits_for_fencing(lab: Lab) -> None:
    """The first leg fails just as a writer dies. Writes wait for its fencing, and then continue on the other leg."""
    mirror, (_, *loads) = start_writing(lab)
    victim = lab[1]
    last = write_and_die(mirror, victim)
    copied_before = copied(mirror)
    fail_disk(lab, LEGS[0], mirror.nodes)
    waiting = Stripe(mirror.path, 2, 12, 1)
    writer = waiting.start_write(lab[2])
    wait_for_fencing(mirror, victim)

    time.sleep(DROPPED_S)
    assert not writer.poll(), "a write has ended before the fencing"
    assert copied(mirror) == copied_before
    for node in mirror.nodes:
        assert mirror.status(node)["changing_legs"] == [victim.ident]

    assert lab[2].clogctl_run("fenced", str(victim.ident)).status == 0
    assert writer.wait().error == 0
    wait_degraded(mirror)
    waiting.verify(lab[3])
    last.verify(lab[3])
    mend_disk(lab, LEGS[0], mirror.nodes)
    assert_nothing_is_lost(mirror, loads, last)


@scenario(**NEEDS, default=False)
def returning_leg_waits_for_fencing(lab: Lab) -> None:
    """A writer dies while the first leg is missing. The others write on, but take the leg back only after its fencing."""
    mirror, (_, *loads) = start_writing(lab)
    victim = lab[1]
    fail_disk(lab, LEGS[0])
    wait_degraded(mirror)
    last = write_and_die(mirror, victim)
    stale = lab.disks.read(LEGS[0])
    mend_disk(lab, LEGS[0], mirror.nodes)
    wait_for_fencing(mirror, victim)

    await_more_writes(loads, SOME_WRITES)
    time.sleep(TAKEN_BACK_S)
    assert all(leg_of(mirror, node, 1)["state"] == "not in use" for node in mirror.nodes)
    assert lab.disks.read(LEGS[0]) == stale, "the missing leg was written before the fencing"

    assert lab[2].clogctl_run("fenced", str(victim.ident)).status == 0
    assert_nothing_is_lost(mirror, loads, last)


@scenario(**NEEDS, default=False)
def writes_do_not_wait_for_fencing(lab: Lab) -> None:
    """With all legs working, the others can overwrite what a dead node had marked, also after all were suspended at once."""
    mirror, (_, *loads) = start_writing(lab)
    victim = lab[1]
    write_and_die(mirror, victim)
    wait_for_fencing(mirror, victim)
    mirror.suspend()
    mirror.resume()
    last = Stripe(mirror.path, 2, 10, 1)
    last.write(lab[2])
    last.verify(lab[3])
    await_more_writes(loads, SOME_WRITES)

    assert lab[2].clogctl_run("fenced", str(victim.ident)).status == 0
    assert_nothing_is_lost(mirror, loads, last)
