# SPDX-License-Identifier: GPL-2.0-or-later
"""The unit of docs/tables.md starts a mirror, unchanged, after its disks have gone, been renamed or exchanged."""
import random
import re
from typing import Callable, Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, ClusterMirror, Stripe, fill_legs, wait_until
from lablib.host.channel import Handle, Result
from lablib.host.san import Array, San, disk_identity
from lablib.legs import (LEGS, SOON, ManagedMirror, lasting_state, prepare, start_daemon, start_daemons_anew, take_back,
                         wait_degraded, wait_well)
from lablib.node import Node
from lablib.programs.dm import table_lock
from lablib.scenario import scenario

NAMES = "/run/names"    # as /dev/disk/by-id, but a scenario decides where they lead
LEG_MB = 8
DISKS = {"leg0": "12M", "leg1": "12M", "leg2": "12M", "other": "12M", "log": "1M"}
SAN_DISKS = {"leg0": "8M", "leg1": "8M", "other": "8M", "log": "1M"}
SAN = San(arrays=(("leg0", "log", "other"), ("leg1",)), unexported=("other",))
START_S = 90
REFUSED = 2
FENCING = f"{SOON} --fencing on"


class Unit(ManagedMirror):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab, legs=[f"{NAMES}/leg-a", f"{NAMES}/leg-b"], logdev=f"{NAMES}/log", devices_id=1)
        self.written: list[Stripe] = []

    def make_table(self, node: Node, *options: str) -> Result:
        words = " ".join([*self.table_words(node), *options])
        return node.run(f"STATE_DIRECTORY={lasting_state(node)} {self.lab.binary('clogctl')} {words}", START_S, check=False)

    def start_on(self, node: Node, *options: str) -> str:
        """At the first try, as the resource agent must. Returns the warnings."""
        table = self.make_table(node, *options)
        assert table.status == 0, table
        node.dm_create(self.name, table.out.strip())
        self.wait_active(node)
        return table.err

    def start(self) -> str:
        return "".join(self.lab.each(self.start_on))

    def stop_on(self, node: Node) -> None:
        node.dm_remove_mirror(self.name)
        node.run(f"for way in write read; do dmsetup remove --retry {self.name}-clogd-$way; done", check=False)

    def stop(self) -> None:
        self.lab.each(self.stop_on)

    def refusal_on(self, node: Node) -> str:
        table = self.make_table(node)
        assert table.status == REFUSED and not table.out, table
        self.lab.note(table.err.strip())
        return table.err

    def write(self, node: Node) -> None:
        """One more megabyte, which is never written again."""
        self.written.append(Stripe(self.path, len(self.written), len(self.written), 1))
        self.written[-1].write(node)

    def verify(self, nodes: Sequence[Node] | None = None) -> None:
        self.lab.each(lambda node: [stripe.verify(node) for stripe in self.written], nodes)

    def show(self, node: Node, warnings: str = "") -> None:
        for line in (warnings + node.clogctl("status")).splitlines():
            self.lab.note(line)


def name_disks(node: Node, leg_a: str = "leg0", leg_b: str = "leg1") -> None:
    links = {"leg-a": leg_a, "leg-b": leg_b, "log": "log"}
    paths = {name: node.device(disk) if node.lab.san else f"/dev/mapper/d{disk}" for name, disk in links.items()}
    node.run(f"mkdir -p {NAMES} && " + " && ".join(f"ln -sfn {path} {NAMES}/{name}" for name, path in paths.items()))


def restart_daemons(lab: Lab) -> None:
    lab.each(Node.check_clogd)
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))


# --- disks that are attached to the nodes ---

def resize_legs(node: Node, size_mb: int) -> None:
    node.run(" && ".join(f"dmsetup load d{leg} --table '0 {size_mb * SECTORS_PER_MB} linear {node.device(leg)} 0' && "
                         f"dmsetup resume --noudevsync d{leg}" for leg in LEGS))


def deploy(lab: Lab) -> Unit:
    prepare(lab, state=lasting_state, options=SOON, wwids=True)
    lab.each(lambda node: [node.dm_lun(f"d{disk}", disk) for disk in ("leg2", "other", "log")])
    lab.each(lambda node: resize_legs(node, LEG_MB))
    lab.each(name_disks)
    unit = Unit(lab)
    assert not unit.start()
    wait_well(unit)
    unit.write(lab[1])
    return unit


def start_with_exchanged_names(unit: Unit, node: Node) -> None:
    unit.stop_on(node)
    name_disks(node, "leg1", "leg0")
    warnings = unit.start_on(node)
    assert f"leg-a is leg 2 ({disk_identity('leg1')})" in warnings, warnings
    unit.show(node, warnings)
    assert node.clogctl_run("leg", unit.name, "fail", "2", timeout=60).status == 0
    unit.write(node)
    take_back(unit, node, 2)
    unit.verify()


def start_with_a_stranger(unit: Unit, node: Node) -> None:
    unit.stop_on(node)
    name_disks(node, leg_b="other")
    node.dm_remove("dleg1")
    assert "other nodes use the right one" in unit.refusal_on(node)
    assert unit.lab[1].clogctl_run("status").status == 0, "the other nodes have given up the leg"
    node.dm_lun("dleg1", "leg1")
    resize_legs(node, LEG_MB)
    assert f"leg-b is another disk ({disk_identity('other')}" in unit.start_on(node)
    unit.write(node)


def start_on_larger_legs(unit: Unit, node: Node) -> None:
    lab = unit.lab
    unit.stop_on(node)
    name_disks(node)
    lab.each(lambda each: resize_legs(each, LEG_MB + 4))
    assert "sectors that other nodes use" in unit.start_on(node)
    assert node.device_sectors(unit.path) == LEG_MB * SECTORS_PER_MB
    unit.reload_on(lab[1])
    wait_until(lambda: "different sizes" in node.clogctl("status"), "the status warns")
    for other in lab.nodes[1:]:
        unit.reload_on(other)
    wait_well(unit)
    assert node.device_sectors(unit.path) == (LEG_MB + 4) * SECTORS_PER_MB


@scenario(tags=("legs", "start"), nodes=3, disks=DISKS, modules=("dm_zero",), timeout=300, default=False)
def node_starts_with_other_names_and_sizes(lab: Lab) -> None:
    """On one node the legs have each other's names, a name leads to a stranger's disk, and the legs have grown."""
    strangers = random.Random(1).randbytes(lab.disks.sizes["other"])
    lab.disks.write("other", 0, strangers)
    unit = deploy(lab)
    assert f"in use, {disk_identity('leg1')}\n" in lab[3].clogctl("status", unit.name)
    start_with_exchanged_names(unit, lab[3])
    start_with_a_stranger(unit, lab[3])
    start_on_larger_legs(unit, lab[3])
    unit.verify()
    unit.end()
    assert lab.disks.read("other") == strangers


@scenario(tags=("legs", "start"), nodes=3, disks=DISKS, modules=("dm_zero",), timeout=300, default=False)
def unit_is_not_edited_after_a_replacement(lab: Lab) -> None:
    """All nodes start with the former number and the former first leg, which is neither read nor written."""
    unit = deploy(lab)
    for command in [node.start_replace_leg(unit.name, 1, "/dev/mapper/dleg2") for node in lab.nodes]:
        command.wait(120)
    wait_well(unit)
    former = lab.disks.read("leg0")
    unit.write(lab[2])
    unit.stop()
    restart_daemons(lab)
    warnings = lab.each(unit.start_on)[0]
    assert "number 1 was replaced by 2" in warnings, warnings
    unit.show(lab[1], warnings)
    unit.write(lab[3])
    wait_well(unit)
    unit.verify()
    unit.stop()
    lab.assert_same("leg1", "leg2", LEG_MB << 20)
    assert lab.disks.read("leg0") == former


def stop_without_first_leg(lab: Lab) -> Unit:
    unit = deploy(lab)
    assert lab[1].clogctl_run("leg", unit.name, "fail", "1", timeout=60).status == 0
    unit.stop()
    restart_daemons(lab)
    return unit


@scenario(tags=("legs", "start"), nodes=3, disks=DISKS, modules=("dm_zero",), timeout=300, default=False)
def only_complete_leg_is_unreadable_at_the_start(lab: Lab) -> None:
    """The status and the journal name that leg, and the mirror goes on when it works."""
    unit, node = stop_without_first_leg(lab), lab[1]
    node.dm_fail("dleg1")
    node.dm_create(unit.name, unit.make_table(node).out.strip())
    wait_until(lambda: "leg 2 of 2 fails" in node.clogctl("status"), "the leg is named", 10)
    unit.show(node)
    assert "leg 2" in node.clogd_log() and "device-set number" not in node.clogd_log(), node.clogd_log()
    resize_legs(node, LEG_MB)
    unit.wait_active(node)
    unit.verify([node])


@scenario(tags=("legs", "start"), nodes=3, disks=DISKS, modules=("dm_zero",), timeout=300, default=False)
def new_mirror_has_the_number_of_a_removed_one(lab: Lab) -> None:
    """The first leg of that one was out of use. The new mirror is refused, and copied the right way under another number."""
    unit = stop_without_first_leg(lab)
    lab.disks.write("log", 0, bytes(4096))
    assert "was erased" in unit.refusal_on(lab[1])
    lab.disks.write("leg1", 0, bytes(LEG_MB << 20))
    assert "another device-set number" in unit.refusal_on(lab[2])
    unit.devices_id += 1
    unit.start()
    wait_well(unit)
    unit.verify()
    unit.stop()
    lab.assert_same(*LEGS, LEG_MB << 20)


@scenario(tags=("legs", "start"), nodes=3, disks=DISKS, modules=("dm_zero",), timeout=300)
def agent_starts_without_an_array(lab: Lab) -> None:
    """The first leg and the log device, which have no identity, vanish while the mirror is down. They return by their names."""
    prepare(lab, (*LEGS, "log"), options=SOON)
    lab.disks.write("log", 0, bytes(lab.disks.sizes["log"]))
    lab.each(Node.install_agents)
    unit = Unit(lab)
    unit.uuid = "clogd-m"
    parameters = {"name": unit.name, "legs": "/dev/mapper/dleg0 /dev/mapper/dleg1", "log": "/dev/mapper/dlog"}
    lab.each(lambda node: node.agent_does("mirror", "start", parameters))
    wait_well(unit)
    assert "cannot verify" in lab[1].clogctl("status", unit.name)
    unit.write(lab[1])
    lab.each(lambda node: node.agent_does("mirror", "stop", parameters))
    lab.each(lambda node: [node.dm_remove(name) for name in ("dleg0", "dlog")])
    lab.each(lambda node: node.agent_does("mirror", "start", parameters))
    unit.write(lab[2])
    unit.verify()
    monitor = lab[1].run_agent("mirror", "monitor", parameters)
    assert "leg 1 of 2" in monitor.err, monitor
    lab.each(lambda node: [node.dm_linear(f"d{disk}", disk) for disk in ("log", "leg0")])
    wait_well(unit)
    lab.each(lambda node: node.agent_does("mirror", "monitor", parameters))
    unit.verify()
    unit.end()


# --- the SAN ---

def deploy_on_san(lab: Lab, options: str = SOON) -> Unit:
    fill_legs(lab)
    start_daemons_anew(lab, lasting_state, options)
    lab.each(name_disks)
    unit = Unit(lab)
    unit.start()
    wait_well(unit)
    unit.write(lab[1])
    return unit


def boot(lab: Lab, nodes: Sequence[Node], leg_a: str = "leg0", options: str = SOON) -> None:
    """Up to where the unit starts. The nodes log in to the arrays that are on."""
    def start_services(node: Node) -> None:
        node.wait_ready()
        node.start_initiator()
        node.log_in(*(array for array in lab.arrays if array.is_up))
        name_disks(node, leg_a)
        node.start_corosync()

    for node in nodes:
        node.boot(wait=False)
    lab.each(start_services, nodes)
    idents = [node.ident for node in lab.nodes if node.is_up]
    if len(idents) == 1:    # two_node implies wait_for_all
        wait_until(lambda: nodes[0].quorum().members == idents, "Corosync has a ring")
        nodes[0].run("corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
    lab.wait_quorate(idents)
    lab.each(lambda node: start_daemon(node, lasting_state, options), nodes)


def switch_off_under_writes(unit: Unit, array: Array, nodes: Sequence[Node]) -> None:
    array.power_off()
    unit.write(nodes[0])
    wait_degraded(unit, nodes)


@scenario(tags=("san", "legs", "start"), nodes=3, disks=SAN_DISKS, san=SAN, modules=("dm_zero",), timeout=600, default=False)
def san_nodes_start_without_an_array(lab: Lab) -> None:
    """The array with the first leg and the log is off. A node reboots, then all do. The array returns, and is used again."""
    unit = deploy_on_san(lab)
    array = lab.arrays[0]
    switch_off_under_writes(unit, array, lab.nodes)
    lab[3].power_off()
    lab.wait_quorate([1, 2])
    boot(lab, [lab[3]])
    unit.show(lab[3], unit.start_on(lab[3]))
    unit.write(lab[3])
    lab.power_off()
    boot(lab, lab.nodes)
    unit.start()
    unit.verify()
    unit.write(lab[2])
    assert " degraded " in lab[1].clogctl("status")
    array.boot()
    lab.each(lambda node: node.log_in(array))
    wait_well(unit)
    unit.verify()
    unit.end()


def exchange_first_leg(unit: Unit) -> None:
    lab, array = unit.lab, unit.lab.arrays[0]
    unit.stop()
    lab.each(lambda node: node.log_out(array))
    array.export("other", "log")
    lab.each(lambda node: node.log_in(array))
    lab.each(lambda node: name_disks(node, "other"))
    restart_daemons(lab)
    unit.show(lab[1], lab.each(unit.start_on)[0])
    unit.verify()
    wait_well(unit)
    unit.assert_equal_legs()


def make_a_witness_forget(unit: Unit, leg_a: str, forget: Callable[[Node], object]) -> None:
    """Only nodes 1 and 2 know that the first leg is behind. `forget` gets node 1, while it is off."""
    lab, array = unit.lab, unit.lab.arrays[0]
    unit.stop_on(lab[3])
    lab[3].power_off()
    lab.wait_quorate([1, 2])
    switch_off_under_writes(unit, array, lab.nodes[:2])
    lab.power_off()
    array.boot()
    forget(lab[1])
    boot(lab, [lab[1], lab[3]], leg_a)
    for refusal in lab.each(unit.refusal_on, [lab[1], lab[3]]):
        assert "node 2" in refusal, refusal
    boot(lab, [lab[2]], leg_a)
    unit.start()
    unit.verify()


@scenario(tags=("san", "legs", "start"), nodes=3, disks=SAN_DISKS, san=SAN, modules=("dm_zero",), timeout=600, default=False)
def san_disk_is_exchanged_and_a_node_reinstalled(lab: Lab) -> None:
    """No node reads a blank disk that has the first leg's name, or an old leg that only an absent node knows to be old."""
    unit = deploy_on_san(lab)
    exchange_first_leg(unit)
    make_a_witness_forget(unit, "other", Node.forget_mirrors)
    wait_well(unit)
    unit.verify()
    unit.stop()
    lab.assert_same("other", "leg1")


@scenario(tags=("san", "legs", "start"), nodes=3, disks=SAN_DISKS, san=SAN, modules=("dm_zero",), timeout=600,
          variants={"damaged-record": {"spoil": "truncate -s -3", "message": "is damaged"},
                    "missing-record": {"spoil": "rm", "message": "/legs/[0-9a-f]+ is missing"}},
          default=False)
def san_node_has_a(lab: Lab, spoil: str, message: str) -> None:
    """Its other files are intact. It names the file, and does not vouch for a leg that only an absent node knows to be old."""
    def spoil_record(node: Node) -> None:
        node.boot()
        node.run(f"{spoil} {lasting_state(node)}/legs/???????????????? && sync")
        node.power_off()

    unit = deploy_on_san(lab)
    make_a_witness_forget(unit, "leg0", spoil_record)
    last_logs = [node.all_clogd_logs().rsplit("connected to Corosync", 1)[1] for node in lab.nodes]
    assert [len(re.findall(message, log)) for log in last_logs] == [1, 0, 0], last_logs
    wait_well(unit)
    unit.verify()
    unit.end()


def confirm_fencing(survivor: Node, victim: Node) -> None:
    wait_until(lambda: survivor.clogctl_run("fenced", str(victim.ident)).status == 0, f"{victim} counts as fenced")


@scenario(tags=("san", "legs", "start"), nodes=2, disks=SAN_DISKS, san=SAN, modules=("dm_zero",), timeout=600, default=False)
def san_nodes_have_quorum_in_turn(lab: Lab) -> None:
    """Node 1 alone gives up the first leg and the log device. Node 2 alone sees healthy disks, and does not start."""
    unit, array = deploy_on_san(lab, FENCING), lab.arrays[0]
    unit.stop()
    lab[2].power_off()
    lab.wait_quorate([1])
    confirm_fencing(lab[1], lab[2])
    lab[1].check_clogd()
    start_daemon(lab[1], lasting_state, FENCING)
    unit.start_on(lab[1])
    switch_off_under_writes(unit, array, [lab[1]])
    lab[1].power_off()
    array.boot()

    boot(lab, [lab[2]], options=FENCING)
    confirm_fencing(lab[2], lab[1])
    assert "only node 1 can tell" in unit.refusal_on(lab[2])
    boot(lab, [lab[1]], options=FENCING)
    unit.start()
    unit.verify()
    wait_well(unit)
    unit.stop()
    lab.assert_same("leg0", "leg1")

    lab.power_off()
    boot(lab, [lab[2]], options=FENCING)
    confirm_fencing(lab[2], lab[1])
    unit.start_on(lab[2], "--force")
    unit.verify([lab[2]])
    lab.power_off()


def lose_node_2_in_a_change(mirror: ClusterMirror, fail_leg: Callable[[], object]) -> Handle:
    """Leaves node 1 with the mirror suspended and without a daemon. Returns a write that waits there."""
    lab, node = mirror.lab, mirror.lab[1]
    # A table that was loaded by hand keeps node 2 from following the change.
    lab[2].run(f"dmsetup load {mirror.name} --table '0 8 zero'")
    fail_leg()
    writer = node.start(f"dd if={mirror.path} of={mirror.path} bs=4k count=1 iflag=direct oflag=direct")
    device = lab.device_for("write") if mirror.is_labelled else mirror.name
    # Under its lock: a mere reload suspends it too, and the kernel shows a suspend before clogd has heard of its end.
    wait_until(lambda: "SUSPENDED" in node.run(f"{table_lock(device)} dmsetup info {device}").out, "the change has begun")
    node.kill_clogd()
    lab[2].power_off()
    lab.wait_quorate([1])
    return writer


@scenario(tags=("san", "legs", "start"), nodes=2, disks=SAN_DISKS, san=SAN, modules=("dm_zero",), timeout=300, default=False)
def san_survivor_waits_in_a_change(lab: Lab) -> None:
    """Node 2 dies while node 1 has the mirror suspended and no daemon. The status says what ends the wait."""
    unit, node = deploy_on_san(lab, FENCING), lab[1]
    writer = lose_node_2_in_a_change(unit, lab.arrays[1].power_off)
    start_daemon(node, lasting_state, FENCING)
    confirm_fencing(node, lab[2])
    wait_until(lambda: "only node 2 can tell" in " ".join(node.clogctl_run("status", unit.name).out.split()),
               "the status names the missing node")
    assert "Invalid argument" not in node.clogctl_run("status", unit.name).out
    wait_until(lambda: node.run("dmesg").out.count("Error creating mirror dirty log") >= 5, "several attempts")
    assert node.clogd_log().count("table refused") == 1
    assert unit.make_table(node, "--force").status == 0
    unit.wait_active(node)
    assert writer.wait().status == 0
    unit.write(node)
    unit.verify([node])
    lab.power_off()
