# SPDX-License-Identifier: GPL-2.0-or-later
"""The tasks of docs/operation.md and docs/disks.md, pasted on nodes with LUNs behind multipath, or on whole Debian systems."""
from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, Stripe, wait_in_use, wait_until
from lablib.host.san import Array, San
from lablib.labelled import LabelledMirror, connect_all, image_of, must, refusal
from lablib.legs import SOON, copied, lasting_state, start_daemon, start_daemons_anew, wait_degraded, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs import debian
from lablib.scenario import scenario

NAME = "mirror-1"
LINKS = {"leg-a": "leg0", "leg-b": "leg1", "leg-c": "leg2", "leg-d": "leg3", "new-a": "new0", "new-b": "new1"}
DISKS = {"leg0": "8M", "leg1": "12M", "leg2": "24M", "leg3": "24M"}
SAN = San(arrays=(("leg0", "leg2"), ("leg1", "leg3")), growing=("leg2", "leg3"))
OLD_AND_NEW_ARRAYS = San(arrays=(("leg0", "leg1"), ("new0",), ("leg2", "new1")))
POWER_FAILURE = "After a power failure of the whole cluster"
OPTIONS = f"{SOON} --fencing on"
CHANGE_S = 120


def paste(lab: Lab, heading: str, block: int = 0, page: str = "operation.md") -> None:
    paste_block(lab, *deploy_page.blocks(page, heading)[block])


def paste_block(lab: Lab, where: str, commands: str) -> None:
    for name, disk in LINKS.items():
        commands = commands.replace(f"/dev/disk/by-id/{name}", lab[1].device(disk))
    deploy_page.paste(lab, where, commands.replace("clogctl ", f"{lab.binary('clogctl')} "))


def lose_the_power(lab: Lab, array: Array) -> None:
    """All nodes come back, with only this array."""
    lab.power_off()
    lab.each(lambda node: node.boot())
    if not array.is_up:
        array.boot()
    lab.each(lambda node: (node.start_initiator(), node.log_in(array), node.start_corosync()))
    lab.wait_quorate()
    lab.each(lambda node: start_daemon(node, lasting_state, OPTIONS))


def start_loads(mirror: LabelledMirror) -> list[VerifiedLoad]:
    """Behind what LabelledMirror.write() uses, and slow enough for the SAN."""
    return [VerifiedLoad(node, mirror.path, 5 + node.ident, 1, rate_iops=20).start() for node in mirror.nodes]


def move_to_other_disks(lab: Lab, mirror: LabelledMirror) -> None:
    """From the disk that had the data, and its mirror, to two larger ones."""
    loads = start_loads(mirror)
    paste(lab, "Replace a disk", page="disks.md")
    paste(lab, "Add or remove a disk", page="disks.md")
    for array, disk in zip(lab.arrays, SAN.growing):
        array.enlarge(disk)
    paste(lab, "Enlarge the mirror", page="disks.md")
    paste(lab, "Enlarge the mirror", 1, page="disks.md")
    assert all(node.device_sectors(mirror.path) == 22 * SECTORS_PER_MB for node in lab.nodes)
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.wait_complete()
    lab.each(mirror.verify)


def shut_down_an_array(lab: Lab, mirror: LabelledMirror) -> None:
    """And then the cluster. The leg has not failed, so no write has waited for it."""
    array = lab.arrays[1]
    [(where, commands)] = deploy_page.blocks("disks.md", "Shut down one array")
    paste_block(lab, where, commands)
    array.power_off()
    mirror.write(lab[1])
    array.boot()
    lab.each(lambda node: node.wait_for_luns(array))
    assert mirror.status(lab[1])["legs"][1]["taken_out"]
    paste_block(lab, where, commands.replace(" fail ", " return "))
    mirror.wait_complete()
    paste(lab, "Shut down the cluster")
    assert all(node.run(f"test -e {mirror.path}", check=False).status != 0 for node in lab.nodes)
    mirror.up()


def restore_a_snapshot(lab: Lab, mirror: LabelledMirror) -> None:
    snapshot = image_of(lab, "leg2")
    lab[2].run(f"dd if=/dev/zero of={mirror.path} bs=1M count=1 oflag=direct")
    paste(lab, "Backup and restore")
    lab.disks.write("leg2", 0, snapshot)
    paste(lab, "Backup and restore", 1)
    mirror.wait_complete()
    lab.each(mirror.verify)


def lose_an_array_and_the_power(lab: Lab, mirror: LabelledMirror) -> None:
    """The array with the first leg. It gets only what it has missed."""
    lab.arrays[0].power_off()
    mirror.write(lab[1])
    wait_degraded(mirror)
    mirror.write(lab[2])
    lose_the_power(lab, lab.arrays[1])
    paste(lab, POWER_FAILURE)
    lab.each(mirror.verify)
    lab.arrays[0].boot()
    lab.each(lambda node: node.log_in(lab.arrays[0]))
    mirror.wait_complete()
    count = copied(mirror, lab.nodes)
    assert 4 <= count < mirror.status(lab[1])["regions"] // 2, count


@scenario(tags=("san", "manual", "labelled"), nodes=2, disks=DISKS, san=SAN, modules=("dm_zero",), timeout=900)
def san_documented_tasks(lab: Lab) -> None:
    """A disk with data gets a mirror, which moves to other disks under verified writes, is restored, and loses its power."""
    start_daemons_anew(lab, lasting_state, OPTIONS)
    mirror = LabelledMirror(lab, NAME, [lab[1].device(leg) for leg in ("leg0", "leg1")])
    Stripe(mirror.legs[0], 0, 0, 1).write(lab[1])
    mirror.written.append(Stripe(mirror.path, 0, 0, 1))
    mirror.create("--keep-data")
    wait_well(mirror)
    paste(lab, "See how things stand")
    move_to_other_disks(lab, mirror)
    shut_down_an_array(lab, mirror)
    restore_a_snapshot(lab, mirror)
    lose_an_array_and_the_power(lab, mirror)
    mirror.down()
    mirror.assert_same_data(2 << 20, ("leg2", "leg3"))
    paste(lab, "Delete a mirror")
    assert must(lab[2], "examine", "--json").out.count(NAME) == 0


@scenario(tags=("san", "manual", "labelled"), nodes=2, disks=dict.fromkeys(OLD_AND_NEW_ARRAYS.disks, "12M"),
          san=OLD_AND_NEW_ARRAYS, modules=("dm_zero",), timeout=900, default=False)
def san_documented_losses(lab: Lab) -> None:
    """Under writes, a mirror leaves an array that is then switched off, and a LUN is deleted. Then its newest leg is lost."""
    old, first, second = lab.arrays
    start_daemons_anew(lab, lasting_state, OPTIONS)
    mirror = LabelledMirror(lab, NAME, [lab[1].device(leg) for leg in old.disks]).create()
    mirror.write(lab[1])
    wait_well(mirror)
    loads = start_loads(mirror)
    paste(lab, "Move to other arrays", page="disks.md")
    wait_until(lambda: len(mirror.status(lab[1])["legs"]) == 2, "the old legs have left", CHANGE_S)
    old.power_off()
    lab.each(lambda node: node.log_out(old))
    mirror.write(lab[2])
    mirror.wait_complete()

    second.export("leg2")
    lab.each(lambda node: (node.log_out(second), node.log_in(second)))
    wait_degraded(mirror)
    paste(lab, "Replace a disk", 1, page="disks.md")
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.wait_complete()

    second.power_off()
    Stripe(mirror.path, 9, 8, 1).write(lab[1])
    wait_degraded(mirror)
    first.power_off()
    lose_the_power(lab, second)
    assert "--force" in refusal(lab[1], "up", NAME)
    paste(lab, POWER_FAILURE, 1)
    mirror.write(lab[2])
    lab.each(mirror.verify)
    mirror.down()


def list_nodes(lab: Lab, count: int) -> None:
    """In corosync.conf on these nodes, as an administrator's editor would."""
    lab.each(lambda node: node.run(node.configure_corosync(count)), lab.nodes[:count])


def add_node(lab: Lab, mirror: LabelledMirror) -> None:
    list_nodes(lab, 3)
    for where, commands in deploy_page.blocks("operation.md", "Add a node"):
        deploy_page.paste(lab, where, commands)
    wait_until(lambda: lab[3].run(f"test -b {mirror.path}", check=False).status == 0, "the new node's device", CHANGE_S)
    wait_in_use(lab, NAME, [1, 2, 3])
    mirror.verify(lab[3])
    mirror.write(lab[3])


def remove_node(lab: Lab, first_step: tuple[str, str]) -> None:
    deploy_page.paste(lab, *first_step)
    list_nodes(lab, 2)
    deploy_page.paste(lab, *deploy_page.blocks("operation.md", "Remove a node")[-1])
    wait_in_use(lab, NAME, [1, 2])


def restart_both_daemons(lab: Lab, mirror: LabelledMirror) -> None:
    """New daemons wait for every node that they remember and cannot see."""
    lab.each(lambda node: node.run("clogctl stop --force"), mirror.nodes)
    wait_until(lambda: all(node.run("systemctl is-active clogd", check=False).out == "inactive\n" for node in mirror.nodes),
               "both daemons have ended")
    lab.each(lambda node: node.run("systemctl start clogd", CHANGE_S), mirror.nodes)
    mirror.write(lab[2])
    wait_until(lambda: all(node.clogctl_run("check").status == 0 for node in mirror.nodes), "nothing waits", CHANGE_S)


@scenario(disks={"leg0": "24M", "leg1": "24M"}, memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False,
          timeout=900, default=False, tags=("documented",))
def documented_nodes(lab: Lab) -> None:
    """Two nodes with fencing get a third under writes. It leaves, comes again as a new one, dies, and is removed."""
    leave, _ = deploy_page.blocks("operation.md", "Remove a node")
    [confirm] = deploy_page.blocks("operation.md", "When a node fails")
    mirror = LabelledMirror(lab, NAME, nodes=lab.nodes[:2])
    debian.install_clogd(lab)
    lab.each(lambda node: node.run("mkdir -p /etc/clogd; echo 'fencing = on' >>/etc/clogd/clogd.conf"))
    connect_all(lab)
    list_nodes(lab, 2)
    lab.each(lambda node: node.run("systemctl start corosync clogd", CHANGE_S), mirror.nodes)
    wait_until(lambda: "members 1,2" in lab[1].clogctl_run("status").out, "clogd on both nodes", CHANGE_S)
    mirror.create()
    mirror.write(lab[1])
    loads = [VerifiedLoad(lab[1], mirror.path, 10, 1, rate_iops=10).start()]
    add_node(lab, mirror)
    remove_node(lab, leave)
    restart_both_daemons(lab, mirror)
    lab[3].run("rm -r /run/clogd /var/lib/clogd")
    add_node(lab, mirror)
    lab[3].power_off()
    wait_until(lambda: "fenc" in lab[1].clogctl_run("status").out, "a wait for fencing", CHANGE_S)
    remove_node(lab, confirm)
    restart_both_daemons(lab, mirror)
    await_more_writes(loads, 10)
    stop_loads(loads)
    lab.each(mirror.verify, mirror.nodes)
    mirror.down()
    mirror.assert_same_data()
    lab.each(Node.power_off, mirror.nodes)
