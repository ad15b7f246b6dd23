# SPDX-License-Identifier: GPL-2.0-or-later
"""A node stands still, like a virtual machine that is paused, and runs again before anybody has fenced it."""
import random

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, wait_until
from lablib.labelled import must
from lablib.scenario import scenario
from scenarios.node_death import ATTENTION, LATE_LEG, REPAIR_S, write_and_die


@scenario(tags=("death", "fencing"), timeout=180, default=False)
def paused_node_misses_a_writer(lab: Lab) -> None:
    """Another node writes with the vote of a node without clogd, and dies: the paused node resyncs what it never heard of."""
    paused, writer, standby = lab.nodes
    fill_legs(lab)
    lab.each(lambda node: (node.start_clogd("--fencing on"), node.dm_linear("late", "leg1")), [paused, writer])
    mirror = ClusterMirror(lab, legs=["leg0", LATE_LEG], nodes=[paused]).create()
    mirror.wait_in_sync()
    # Last, so that the paused node is the log writer, and has no other reason to read the log device.
    mirror.create_on(writer)
    with paused.kernel.paused():
        lab.wait_quorate([writer.ident, standby.ident])
        assert write_and_die(lab, mirror, writer, random.Random(1)), "nothing differed at the cut: this proves nothing"
        # With a node missing, Corosync would wait for it, and report that the paused one is alone.
        writer.boot()
        writer.start_corosync()
        lab.wait_quorate([writer.ident, standby.ident])
    lab.wait_quorate()
    wait_until(lambda: f"node {writer.ident} is gone" in paused.clogd_log(), "the daemon has noticed the death")
    assert "quorum lost" not in paused.clogd_log(), "the paused node heard that it had no quorum: this proves nothing"
    must(paused, "fenced", str(writer.ident))
    wait_until(lambda: "may have missed writes" in paused.clogd_log(), "the log device is read again")
    status = paused.clogctl_run("status")
    assert status.status == ATTENTION, status
    lab.note(status.out)
    writer.start_clogd("--fencing on")
    wait_until(lambda: not lab.compare("leg0", "leg1"), "identical legs", REPAIR_S)
    mirror.wait_in_sync()
    mirror.remove()
