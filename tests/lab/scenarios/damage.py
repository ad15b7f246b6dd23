# SPDX-License-Identifier: GPL-2.0-or-later
"""One leg is damaged, has a clone beside it, or returns changed. The other legs go on working."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, Stripe, wait_until
from lablib.labelled import LOG_OFFSET, MB, LabelledMirror, connect, connect_all, disconnect_all, image_of, must, refusal
from lablib.legs import (LEGS, SOON, ManagedMirror, copied, fail_disk, lasting_state, mend_disk, prepare, start_daemons_anew,
                         wait_degraded, wait_well)
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.disk_safety import await_obstacle, uses, with_large_sectors
from scenarios.labelled import fail_leg, mend_leg

THREE = (*LEGS, "leg2")
NEEDS = {"nodes": 2, "disks": dict.fromkeys((*THREE, "other"), "17M") | {"log": "4M"}, "thin": THREE,
         "modules": ("dm_zero", "loop"), "tags": ("labelled", "damage"), "timeout": 240}
MAP_OFFSET, BACKUP_OFFSET = 768 << 10, 640 << 10


def create(lab: Lab, legs: tuple[str, ...] = LEGS) -> LabelledMirror:
    mirror = LabelledMirror(lab, legs=legs).create()
    mirror.wait_complete(len(legs))
    mirror.write(lab[1])
    return mirror


def flip_bit(lab: Lab, disk: str, offset: int) -> None:
    """`offset` counts from the beginning of the connected disk."""
    lab.disks.write(disk, MB + offset, bytes([lab.disks.read(disk, MB + offset, 1)[0] ^ 4]))


def examine(node: Node) -> dict[str, dict]:
    node.lab.note(node.clogctl("examine"))
    return {disk["device"].removeprefix("/dev/mapper/d"): disk for disk in node.clogctl("examine", "--json")["disks"]}


def damaged(node: Node) -> set[tuple[str, str]]:
    return {(name, part) for name, disk in examine(node).items() for part in ("log", "map") if disk.get(f"damaged_{part}")}


@scenario(**NEEDS)
def damaged_copy_of_the_log_stops_nothing(lab: Lab) -> None:
    """One bit of one leg is flipped: before a start, which repairs it, and before another leg fails."""
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, THREE)
    mirror = create(lab, THREE)
    for disk, offset, part in (("leg2", LOG_OFFSET + 4, "log"), ("leg0", LOG_OFFSET, "log"), ("leg0", LOG_OFFSET + 20, "log"),
                               ("leg1", BACKUP_OFFSET + 20, ""), ("leg1", MAP_OFFSET + 4096 + 64, "map")):
        mirror.down()
        flip_bit(lab, disk, offset)
        found = damaged(lab[1])
        mirror.up()
        mirror.wait_complete(3)
        assert found == ({(disk, part)} if part else set()), found
        assert not damaged(lab[1])
        assert copied(mirror) == 0, "nothing has to be copied"
    assert lab.disks.read("leg1", MB + BACKUP_OFFSET, 4096) == lab.disks.read("leg1", MB + 4096, 4096)

    flip_bit(lab, "leg2", LOG_OFFSET + 4)
    fail_disk(lab, "leg0")
    lab[1].run(f"dd if={mirror.path} of=/dev/null bs=4k count=1 iflag=direct")      # a write would repair the header first
    wait_degraded(mirror)
    mirror.write(lab[2])
    mend_leg(lab, "leg0")
    mirror.wait_complete(3)
    lab.each(mirror.verify)
    mirror.down()
    for other in THREE[1:]:
        mirror.assert_same_data(disks=("leg0", other))


def connect_without_wwid(node: Node, disk: str) -> None:
    node.dm_create(f"d{disk}", f"0 {node.device_sectors(disk) - SECTORS_PER_MB} linear {node.device(disk)} {SECTORS_PER_MB}")


def restart_on(mirror: LabelledMirror, node: Node) -> str:
    """Returns the warnings."""
    must(node, "down", "--local", mirror.name)
    return must(node, "up", "--local", mirror.name).err


@scenario(**NEEDS, variants={"with-wwid": {"present": connect}, "without-wwid": {"present": connect_without_wwid}})
def snapshot_beside_a_leg_is_left_alone(lab: Lab, present) -> None:
    """Nodes start the mirror and take the real leg back. While that is absent, the snapshot does not take its place."""
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab)
    mirror = create(lab)
    snapshot = image_of(lab, "leg0")
    lab.disks.write("other", 0, snapshot)
    lab.each(lambda node: present(node, "other"))
    assert "/dev/mapper/dother is a clone of /dev/mapper/dleg0" in restart_on(mirror, lab[2])
    disks = examine(lab[1])
    assert [(disks[name]["state"], disks[name]["newest"]) for name in ("leg0", "other")] == [("complete", True), ("clone", False)]

    mirror.down()
    disconnect_all(lab, "leg0")
    assert "leg 1 (/dev/mapper/dother) is a clone" in mirror.up()
    mirror.write(lab[2])
    connect_all(lab, ["leg0"])
    wait_well(mirror)
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data()
    assert image_of(lab, "other") == snapshot, "the snapshot was written to"


@scenario(**NEEDS)
def snapshot_is_beside_a_leg_without_wwid(lab: Lab) -> None:
    """While the labels are equal, the leg is left out. Once the leg's label is newer, that shows which is the snapshot."""
    start_daemons_anew(lab, lasting_state, SOON)
    lab.each(lambda node: [connect_without_wwid(node, disk) for disk in LEGS])
    mirror = create(lab)
    mirror.down()
    snapshot = image_of(lab, "leg0")
    lab.disks.write("other", 0, snapshot)
    lab.each(lambda node: connect_without_wwid(node, "other"))
    assert [examine(lab[1])[name]["state"] for name in ("leg0", "other")] == ["duplicate"] * 2
    assert "cannot be told from a clone" in mirror.up()
    mirror.write(lab[2])
    disconnect_all(lab, "other")
    mirror.wait_complete()
    lab.each(lambda node: connect_without_wwid(node, "other"))
    assert "/dev/mapper/dother is a clone of /dev/mapper/dleg0" in restart_on(mirror, lab[2])
    mirror.write(lab[2])
    wait_well(mirror)
    mirror.down()
    mirror.assert_same_data()
    assert image_of(lab, "other") == snapshot, "the snapshot was written to"

    lab.disks.write("other", 0, image_of(lab, "leg0"))
    disconnect_all(lab, "leg1")
    assert "nothing tells which is the clone" in refusal(lab[1], "up", "data")


def remap(lab: Lab, disk: str, sectors: int, offset: int = 0, below: str = "", options: str = "") -> None:
    """The device of that disk keeps its name and its identity."""
    def reload(node: Node) -> None:
        node.run(f"dmsetup load {options} d{disk} --table '0 {sectors} linear {below or node.device(disk)} {offset}'")
        node.dm_resume(f"d{disk}")

    lab.each(reload)


def assert_stays_out(mirror, number: int, why: str) -> None:
    await_obstacle(mirror, number, why)
    mirror.lab.note(mirror.nodes[0].clogctl_run("status", mirror.name).out)
    for node in mirror.nodes:
        Stripe(mirror.path, 7, 1, 1).write(node)
    assert not uses(mirror, number)


def go_through_changes(mirror, offset: int) -> None:
    """Of the second leg, which has failed. `offset`: where its device begins on the lab's disk."""
    lab = mirror.lab
    sectors = lab[1].device_sectors("leg1") - offset
    remap(lab, "leg1", sectors, offset, options="--readonly")
    assert_stays_out(mirror, 2, "it is read-only")
    loops = {with_large_sectors(node, "leg1") for node in lab.nodes}
    remap(lab, "leg1", sectors, offset, below=loops.pop())
    assert_stays_out(mirror, 2, "its sectors are larger")
    remap(lab, "leg1", sectors - SECTORS_PER_MB, offset)
    lab.each(lambda node: node.run("losetup --detach-all"))
    assert_stays_out(mirror, 2, "it is too small")
    enlarge_again(mirror, sectors, offset)

    remap(lab, "leg1", sectors - 2 * SECTORS_PER_MB, offset)        # a labelled mirror leaves the end of its legs unused
    last = int(lab[1].run(f"blockdev --getsize64 {mirror.path}").out) // 4096 - 1
    lab[1].run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek={last} oflag=direct", timeout=60)
    assert_stays_out(mirror, 2, "it is too small")
    enlarge_again(mirror, sectors, offset)


def enlarge_again(mirror, sectors: int, offset: int) -> None:
    """What was cut off does not come back."""
    lab = mirror.lab
    lab.disks.write("leg1", lab.disks.sizes["leg1"] - MB, b"\xa5" * MB)
    remap(lab, "leg1", sectors, offset)
    wait_well(mirror)
    must(lab[1], "verify", "--full", mirror.name)


@scenario(**NEEDS | {"tags": ("damage",)}, default=False)
def changed_leg_stays_out_of_a_table(lab: Lab) -> None:
    """A leg returns claimed, read-only, with larger sectors or too small, or shrinks in use. So does the log device."""
    prepare(lab, options=SOON, wwids=True)
    lab.each(lambda node: node.dm_lun("dlog", "log"))
    mirror = ManagedMirror(lab, logdev="/dev/mapper/dlog").create()
    wait_well(mirror)
    fail_disk(lab, "leg1")
    Stripe(mirror.path, 1, 0, 1).write(lab[1])
    wait_degraded(mirror)
    claim = "python3 -c 'import os, time; os.open(\"/dev/mapper/dleg1\", os.O_EXCL); print(flush=True); time.sleep(600)'"
    wait_until(lambda: all(node.run("dmsetup info -c --noheadings -o open dleg1").out.strip() == "0" for node in lab.nodes),
               "the leg is released")
    holders = [node.start(f"exec {claim} >/run/lab/claimed") for node in lab.nodes]
    lab.each(lambda node: node.run("until [ -s /run/lab/claimed ]; do sleep 0.1; done"))
    mend_disk(lab, "leg1")
    assert_stays_out(mirror, 2, "it is mounted")
    fail_disk(lab, "leg1")
    for holder in holders:
        holder.kill()
    go_through_changes(mirror, 0)

    fail_disk(lab, "log")
    Stripe(mirror.path, 2, 3, 1).write(lab[1])
    wait_degraded(mirror)
    remap(lab, "log", 2)
    wait_until(lambda: all("the log device is not used again: it is too small" in node.clogd_log() for node in lab.nodes),
               "the log device stays out")
    Stripe(mirror.path, 3, 5, 1).write(lab[2])
    mend_disk(lab, "log")
    wait_well(mirror)
    mirror.end()


@scenario(**NEEDS)
def changed_leg_stays_out_of_a_labelled_mirror(lab: Lab) -> None:
    """A leg returns read-only, with larger sectors or too small, or shrinks in use."""
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    fail_leg(mirror, "leg1")
    go_through_changes(mirror, SECTORS_PER_MB)
    mirror.down()
    remap(lab, "leg1", lab[1].device_sectors("leg1") - SECTORS_PER_MB, SECTORS_PER_MB, options="--readonly")
    assert "leg 2 (/dev/mapper/dleg1) is read-only" in mirror.up()
    mirror.write(lab[2])
    mend_leg(lab, "leg1")
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()
