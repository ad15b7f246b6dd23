# SPDX-License-Identifier: GPL-2.0-or-later
"""The disks of an array vanish and return under other device numbers. clogd knows them by their identities."""
import time
from signal import SIGCONT, SIGSTOP

from lablib.cluster import Lab
from lablib.clustered import (ClusterMirror, Stripe, assert_replicas_agree, fill_legs, stripes_for, verify_on_another_node,
                              wait_until)
from lablib.host.san import Array, San, disk_identity
from lablib.labelled import LabelledMirror
from lablib.legs import LEGS, SOON, TAKEN_BACK_S, ManagedMirror, lasting_state, leg_of, start_daemons_anew, take_back, wait_well
from lablib.load import VerifiedLoad, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

ARRAYS = (("leg0", "log", "empty"), ("leg1",))
NEEDS = {"nodes": 2, "disks": {"leg0": "16M", "leg1": "16M", "empty": "16M", "log": "1M"}, "modules": ("dm_zero",),
         "tags": ("san", "legs", "identity"), "timeout": 400}
PART_MB = 3         # of each node: one megabyte for its load, and one for each outage


def number_of(node: Node, disk: str) -> str:
    return node.run(f"stat --dereference --format %Hr:%Lr {node.device(disk)}").out.strip()


def lacks_leg_and_log(mirror: ManagedMirror, node: Node) -> bool:
    status = mirror.status(node)
    return leg_of(mirror, node, 1)["state"] == "not in use" and status["log_device"]["in_memory"] and not status["changing_legs"]


def vanish(mirror: ManagedMirror, array: Array) -> None:
    """It is switched off, and all nodes go on without it and log out, so that the numbers of its disks are free."""
    lab = mirror.lab
    array.power_off()
    wait_until(lambda: all(lacks_leg_and_log(mirror, node) for node in lab.nodes), f"all go on without {array}", 90)
    lab.each(lambda node: node.log_out(array))
    if lab.san.multipath:
        lab.each(lambda node: node.run("multipath -F", check=False))        # it leaves the maps that are in use


def return_with(lab: Lab, array: Array, *disks: str) -> None:
    array.export(*disks)
    array.boot()
    lab.each(lambda node: node.log_in(array))


def assert_leg_is_known(mirror: ManagedMirror) -> None:
    for node in mirror.nodes:
        leg = leg_of(mirror, node, 1)
        assert (leg["id"], leg["verified"], leg["device"]) == (disk_identity("leg0"), True, number_of(node, "leg0")), leg


def renumber_luns(lab: Lab) -> None:
    fill_legs(lab)
    start_daemons_anew(lab, options=f"{SOON} --mark-ahead 0")
    array = lab.arrays[0]
    mirror = ManagedMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    wait_well(mirror)
    assert_leg_is_known(mirror)
    loads = [VerifiedLoad(node, mirror.path, PART_MB * (node.ident - 1), 1, rate_iops=50).start() for node in lab.nodes]
    missed = [stripes_for(lab, mirror.path, 1, lambda ident, outage=outage: PART_MB * (ident - 1) + outage, 10 * outage)
              for outage in (1, 2)]

    # The leg and the log device exchange their numbers. Multipath numbers its devices in the order in which udev reports them.
    before = lab.each(lambda node: number_of(node, "leg0"))
    vanish(mirror, array)
    lab.each(lambda node: missed[0][node.ident].write(node))
    return_with(lab, array, "log", "leg0")
    assert lab.san.multipath or lab.each(lambda node: number_of(node, "log")) == before, "this proves nothing"
    wait_well(mirror)
    assert_leg_is_known(mirror)

    # An empty LUN gets the number of the leg, which comes later.
    before = lab.each(lambda node: number_of(node, "leg0"))
    vanish(mirror, array)
    lab.each(lambda node: missed[1][node.ident].write(node))
    return_with(lab, array, "log", "empty")
    assert lab.san.multipath or lab.each(lambda node: number_of(node, "empty")) == before, "this proves nothing"
    time.sleep(TAKEN_BACK_S)
    lab.note(lab[1].clogctl_run("status").out)
    for node in lab.nodes:
        assert node.ident in leg_of(mirror, node, 1)["failing_on"], f"{node} takes the empty LUN for the leg"
    array.export("log", "empty", "leg0")
    lab.each(lambda node: node.run("iscsiadm -m session --rescan"))
    lab.each(lambda node: node.wait_for_luns(array))
    take_back(mirror, lab[1], 1)
    assert_leg_is_known(mirror)

    stop_loads(loads)
    for stripes in missed:
        verify_on_another_node(lab, stripes)
    assert not any(lab.disks.read("empty")), "the empty LUN was written to"
    assert not any("another disk is in the place" in node.clogd_log() for node in lab.nodes)
    assert_replicas_agree(lab)
    mirror.end()


@scenario(**NEEDS, san=San(arrays=ARRAYS, multipath=False, unexported=("empty",)), default=False)
def san_luns_return_under_other_numbers(lab: Lab) -> None:
    """The mirror takes its leg and its log device back under verified writes, and leaves an empty LUN in their place alone."""
    renumber_luns(lab)


@scenario(**NEEDS, san=San(arrays=ARRAYS, unexported=("empty",)), default=False)
def san_multipath_devices_return_under_other_numbers(lab: Lab) -> None:
    """The same behind multipath, where each LUN appears as a path first."""
    renumber_luns(lab)


@scenario(**NEEDS | {"nodes": 1, "corosync": False}, san=San(arrays=ARRAYS, multipath=False, unexported=("empty",)),
          default=False)
def san_last_leg_returns_as_another_device(lab: Lab) -> None:
    """It cannot be dropped, so the table still has its dead device. Writes wait, and go on when the LUN is back."""
    fill_legs(lab)
    node = lab[1]
    start_daemons_anew(lab, options=f"--standalone {SOON}")
    mirror = ManagedMirror(lab, legs=[node.device(leg) for leg in LEGS]).create()
    wait_well(mirror)
    stripes = [Stripe(mirror.path, number, number, 1) for number in range(2)]
    node.log_out(lab.arrays[0])
    stripes[0].write(node)
    wait_until(lambda: lacks_leg_and_log(mirror, node), "it goes on with one leg")
    before = number_of(node, "leg1")
    node.log_out(lab.arrays[1])
    writer = stripes[1].start_write(node)
    wait_until(lambda: leg_of(mirror, node, 2)["failing_on"], "the last leg fails")
    lab.note(node.clogctl_run("status").out)
    node.log_in(lab.arrays[1])
    assert number_of(node, "leg1") != before, "this proves nothing"
    assert not writer.wait(60).error, "an I/O error"
    node.log_in(lab.arrays[0])
    wait_well(mirror)
    for stripe in stripes:
        stripe.verify(node)
    mirror.end()


def change_legs_without_a_node(mirror: ClusterMirror) -> None:
    lab = mirror.lab
    stripe = Stripe(mirror.path, 0, 0, 1)
    wait_well(mirror)
    # The nodes agree on the legs a moment after the first resync, and take no order about them before.
    wait_until(lambda: lab[1].clogctl_run("leg", mirror.name, "return", "1").status == 0, "the legs are agreed on")
    wait_well(mirror)
    # Its daemon must not see one disk vanish before the others.
    lab[2].clogd.kill(SIGSTOP)
    lab[2].log_out(lab.arrays[0])
    lab[2].clogd.kill(SIGCONT)
    told = lab[1].clogctl_run("leg", mirror.name, "fail", "1", timeout=60)
    assert "node 2 must still change" in told.err, told
    stripe.write(lab[1])
    lab.note(lab[2].clogctl_run("status").out)
    lab[2].log_in(lab.arrays[0])
    stripe.verify(lab[2])
    take_back(mirror, lab[1], 1)


ONE_ARRAY = NEEDS | {"disks": {"leg0": "16M", "leg1": "16M", "log": "1M"},
                     "san": San(arrays=(("leg0", "leg1", "log"),), multipath=False)}


@scenario(**ONE_ARRAY, default=False)
def san_node_without_disks_holds_up_nobody(lab: Lab) -> None:
    """All disks vanish on a node, so it cannot load the next table. The other node changes its legs and writes."""
    start_daemons_anew(lab, options=SOON)
    mirror = ManagedMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    change_legs_without_a_node(mirror)
    mirror.end()


@scenario(**ONE_ARRAY | {"tags": (*ONE_ARRAY["tags"], "labelled")}, default=False)
def san_node_without_disks_holds_up_nobody_labelled(lab: Lab) -> None:
    """The same with a labelled mirror."""
    start_daemons_anew(lab, lasting_state, SOON)
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create("--nosync")
    change_legs_without_a_node(mirror)
    mirror.down()
