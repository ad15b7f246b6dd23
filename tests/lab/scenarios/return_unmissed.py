# SPDX-License-Identifier: GPL-2.0-or-later
"""A node loses power under writes and is in the cluster again before it was missed, with Corosync and without clogd."""
import random

from lablib.cluster import Lab
from lablib.clustered import assert_replicas_agree, fill_legs, start_daemons, wait_until
from lablib.scenario import scenario
from scenarios.node_death import ATTENTION, LATE_LEG, REPAIR_S, create, write_and_die

TOKEN_MS = 15000            # nobody misses a node that boots within this time


@scenario(tags=("death",), token_ms=TOKEN_MS, timeout=180,
          variants={"": {"fencing": False}, "with-fencing": {"fencing": True}}, default=False)
def node_is_back_before_it_is_missed(lab: Lab, fencing: bool) -> None:
    """What a dead node was writing is copied, though it is back without clogd; with fencing, once the word is said."""
    args = "--fencing on" if fencing else ""
    fill_legs(lab)
    start_daemons(lab, args)
    mirror = create(lab)
    *survivors, victim = lab.nodes
    assert write_and_die(lab, mirror, victim, random.Random(1)), "nothing differed at the cut: this proves nothing"
    victim.boot()
    victim.start_corosync()
    lab.wait_quorate()
    if fencing:
        for node in survivors:
            wait_until(lambda: mirror.status(node)["waits_for_fencing"], f"{node} waits for fencing")
            result = node.clogctl_run("status")
            assert result.status == ATTENTION and f"clogctl fenced {victim.ident}" in result.out, result
        assert lab.compare("leg0", "leg1"), "repaired without a word about fencing"
        result = survivors[0].clogctl_run("fenced", str(victim.ident))
        assert result.status == 0, result
    wait_until(lambda: not lab.compare("leg0", "leg1"), "identical legs", REPAIR_S)
    for node in survivors:
        node.wait_in_sync(mirror.name, REPAIR_S)
        result = node.clogctl_run("status")
        assert result.status == 0, result
    victim.start_clogd(args)
    assert victim.dm_linear("late", "leg1") == LATE_LEG
    mirror.create_on(victim)
    assert victim.mirror_status(mirror.name).is_in_sync
    assert_replicas_agree(lab)
    mirror.end()
