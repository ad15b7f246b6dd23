# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing as it is without any setting: it is on, no single node switches it off, and Pacemaker's fencings count."""
import time

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, stripes_for, wait_until
from lablib.labelled import LabelledMirror, connect_all, must, refusal
from lablib.legs import lasting_state, start_daemon, start_daemons_anew
from lablib.node import Node
from lablib.programs import pacemaker
from lablib.programs.clogd import AS_INSTALLED, SIGTERM
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario

TAGS = ("fencing", "fencing-defaults")
LABELLED = {"disks": {"leg0": "24M", "leg1": "24M"}, "modules": ("dm_zero",), "tags": TAGS}
CLUSTER_S = 90
RESTING_S = 4               # long enough for what must not happen


def unfenced(node: Node) -> list[int]:
    return node.clogctl("status", "--json")["node"]["unfenced"]


def status_text(node: Node) -> str:
    return " ".join(node.clogctl_run("status").out.split())


@scenario(nodes=3, **LABELLED, timeout=180)
def one_node_cannot_switch_fencing_off(lab: Lab) -> None:
    """Node 1 serves the cluster and has `fencing = off`. It waits for a lost node like the others, until they have off too."""
    one, two, three = lab.nodes
    start_daemon(one, options="--fencing off")
    lab.each(lambda node: start_daemon(node, options=AS_INSTALLED), (two, three))
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    assert "has no effect until it is also set on nodes 2,3" in status_text(one), status_text(one)
    mirror.write(three)
    lab.partition([1, 2], [3])
    wait_until(lambda: unfenced(one) == [3], "node 1 waits for node 3")
    time.sleep(RESTING_S)
    assert unfenced(one) == unfenced(two) == [3]
    lab.heal()
    wait_until(lambda: not unfenced(one), "node 3 is back")
    for node in (two, three):
        assert one.clogctl("status", "--json")["node"]["settings"]["fencing"]
        node.kill_clogd(SIGTERM)
        start_daemon(node, options="--fencing off")
    wait_until(lambda: not any(node.clogctl("status", "--json")["node"]["settings"]["fencing"] for node in lab.nodes),
               "fencing is off on all nodes")
    mirror.verify(one)


@scenario(nodes=2, **LABELLED | {"tags": (*TAGS, "labelled")}, timeout=180)
def survivor_of_two_is_told_to_confirm(lab: Lab) -> None:
    """Both nodes lose power, and one stays off. `up` and the status name the command that lets the other one go on."""
    one = lab[1]
    start_daemons_anew(lab, lasting_state, AS_INSTALLED)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(one)
    lab.each(Node.power_off)
    one.boot()
    one.start_corosync()
    wait_until(lambda: one.run("corosync-cmapctl -s quorum.cancel_wait_for_all u8 1", check=False).status == 0, "Corosync")
    lab.wait_quorate([1])
    start_daemon(one, lasting_state, AS_INSTALLED)
    connect_all(lab, nodes=[one])
    assert "clogctl fenced 2" in refusal(one, "up", "data")
    assert "clogctl fenced 2" in status_text(one), status_text(one)
    must(one, "fenced", "2")
    mirror.up()
    mirror.verify(one)


def await_pacemaker(node: Node, online: int) -> None:
    wait_until(lambda: node.run("crm_mon -1 --output-as xml", check=False).out.count('online="true"') == online,
               f"{online} nodes are online in Pacemaker", CLUSTER_S)


@scenario(nodes=3, memory=pacemaker.MEMORY, modules=pacemaker.MODULES, tags=(*TAGS, "pacemaker"), timeout=300, default=False)
def pacemakers_fencing_counts_without_agents(lab: Lab) -> None:
    """An administrator fences a node, which later returns and is partitioned. The first fencing does not count again."""
    one, _, three = lab.nodes
    names = [node.name for node in lab.nodes]
    fill_legs(lab)
    lab.each(lambda node: node.install_agents())
    lab.each(lambda node: node.start_clogd(AS_INSTALLED))
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    stripe = stripes_for(lab, mirror.path, 8)[3]
    with Fencing(lab) as fencing:
        configuration = pacemaker.cib(names, pacemaker.fence_device(fencing.directory, names))
        managers = lab.each(lambda node: node.start_pacemaker(configuration))
        await_pacemaker(one, 3)
        stripe.write(three)
        wait_until(lambda: "fence" in one.run(f"stonith_admin --list {three.name}").out, "the fence device", CLUSTER_S)
        one.run(f"stonith_admin --fence {three.name}", CLUSTER_S)
        wait_until(lambda: "Pacemaker has fenced node 3" in one.clogd_log() + lab[2].clogd_log(), "clogd learns of it", CLUSTER_S)
        wait_until(lambda: not unfenced(one), "nothing waits for node 3")

        fencing.held.set()
        three.boot()
        three.start_corosync()
        lab.wait_quorate()
        three.start_clogd(AS_INSTALLED)
        mirror.create_on(three)
        stripe.write(three)
        lab.partition([1, 2], [3])
        wait_until(lambda: unfenced(one) == [3], "node 1 waits for node 3")
        time.sleep(RESTING_S)
        assert three.is_up and unfenced(one) == [3], "an earlier fencing has counted"
        three.power_off()
        one.run(f"stonith_admin --confirm {three.name}")
        wait_until(lambda: not unfenced(one), "clogd learns of the confirmation", CLUSTER_S)
        mirror.nodes = lab.nodes[:2]
        mirror.wait_in_sync()
        stripe.verify(one)
        fencing.held.clear()
        pacemaker.end_pacemaker(managers[:2], CLUSTER_S)
    lab.assert_same("leg0", "leg1")
