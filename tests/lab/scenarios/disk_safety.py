# SPDX-License-Identifier: GPL-2.0-or-later
"""clogd overwrites only disks that are free and fit the mirror, and changes legs only when it has saved that."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import Stripe, fill_legs, wait_until
from lablib.host.san import San
from lablib.legs import (LEGS, RETURN_AFTER_S, SOON, SPARE_AFTER_S, TAKEN_BACK_S, ManagedMirror, copied, fail_disk,
                         lasting_state, leg_of, mend_disk, prepare, start_daemon, wait_degraded, wait_well)
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.legs import open_count, put_disk

SHARED = ("a0", "a1", "b0", "b1", "spare")
OTHERS = ("other0", "other1", "other2")
CLUSTER = {"disks": dict.fromkeys(SHARED, "16M") | {"loga": "4M", "logb": "4M"}, "modules": ("dm_zero",),
           "tags": ("legs", "disk-safety"), "timeout": 240}
ALONE = {"disks": dict.fromkeys((*LEGS, *OTHERS), "16M") | {"log": "4M"}, "modules": ("dm_zero", "loop"), "nodes": 1,
         "corosync": False, "tags": ("legs", "disk-safety"), "timeout": 240}
STANDALONE = f"--standalone {SOON}"
SPARE_TAKEN_S = SPARE_AFTER_S + 10      # with SOON a spare that may be used would be by then


def obstacle(mirror: ManagedMirror, node: Node, number: int) -> str:
    legs = mirror.status(node)["legs"]
    return legs[number - 1].get("obstacle", "") if legs else ""


def await_obstacle(mirror: ManagedMirror, number: int, *texts: str) -> None:
    """All its nodes give one of these reasons, also to people."""
    def says(node: Node) -> bool:
        told = node.clogctl_run("status")
        return told.status == 1 and any(text in obstacle(mirror, node, number) and text in " ".join(told.out.split())
                                        for text in texts)

    wait_until(lambda: all(says(node) for node in mirror.nodes), f"{mirror.name} says of leg {number}: {texts}", 60)


def uses(mirror: ManagedMirror, number: int) -> bool:
    """On any of its nodes."""
    return any(leg_of(mirror, node, number)["state"] in ("copying", "in use") for node in mirror.nodes)


def write_zeros(mirror: ManagedMirror) -> None:
    """So that the mirror meets a leg that fails."""
    mirror.nodes[0].run(f"dd if=/dev/zero of={mirror.path} bs=4k count=1 seek=2000 oflag=direct", timeout=60)


def start_with_disks(lab: Lab) -> None:
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    for disk in SHARED:
        lab.each(lambda node, disk=disk: node.dm_linear(f"d{disk}", disk))


def compete_for_spare(lab: Lab, first: Sequence[Node], second: Sequence[Node]) -> tuple[ManagedMirror, ManagedMirror]:
    """Two mirrors on these nodes lose a leg at the same time. Returns the one that gets the spare, and the other one."""
    lab.each(lambda node: node.run(f"rm -rf {lasting_state(node)}/legs"))
    start_with_disks(lab)
    mirrors = [ManagedMirror(lab, name, legs=(f"{name}0", f"{name}1"), logdev=f"log{name}", spares=["spare"])
               for name in "ab"]
    for mirror, nodes in zip(mirrors, (first, second)):
        mirror.nodes = list(nodes)
        mirror.create().wait_in_sync()
    for mirror in mirrors:
        wait_well(mirror)
    fail_disk(lab, "a1")
    fail_disk(lab, "b1")
    for write in [mirror.nodes[0].start(f"dd if=/dev/zero of={mirror.path} bs=4k count=1 seek=2000 oflag=direct")
                  for mirror in mirrors]:
        write.wait(60)
    wait_until(lambda: any(uses(mirror, 3) for mirror in mirrors), "one mirror takes the spare", 90)
    winner, loser = sorted(mirrors, key=lambda mirror: not uses(mirror, 3))
    return winner, loser


def assert_spare_is_the_winners(lab: Lab, winner: ManagedMirror, loser: ManagedMirror) -> None:
    for number, mirror in enumerate((winner, loser)):
        Stripe(mirror.path, number, 0, 2).write(mirror.nodes[0])
    await_obstacle(loser, 3, "belongs to another mirror", f"may be the spare that mirror {winner.uuid} has taken")
    lab.note(loser.nodes[0].clogctl_run("status").out)
    time.sleep(TAKEN_BACK_S)
    assert not uses(loser, 3), "both mirrors use the spare"
    wait_until(lambda: all(leg_of(winner, node, 3)["state"] == "in use" for node in winner.nodes), "the spare has all")
    winner.remove()
    loser.remove()
    lab.assert_same(f"{winner.name}0", "spare")


@scenario(**CLUSTER, default=False)
def mirrors_share_a_spare(lab: Lab) -> None:
    """One mirror gets it, and the other one says why it does not."""
    fill_legs(lab, SHARED[:4])
    assert_spare_is_the_winners(lab, *compete_for_spare(lab, lab.nodes, lab.nodes))


@scenario(**CLUSTER, default=False)
def mirrors_on_different_nodes_share_a_spare(lab: Lab) -> None:
    """They hold only zeros, so the spare still looks empty. Then all nodes restart, and the other mirror starts first."""
    winner, loser = compete_for_spare(lab, lab.nodes[:1], lab.nodes[1:])
    await_obstacle(loser, 3, "has taken a spare")
    lab.note(loser.nodes[0].clogctl_run("status").out)
    lab.power_off()
    lab.boot()
    start_with_disks(lab)
    for disk in ("a1", "b1"):
        fail_disk(lab, disk)
    loser.create()
    await_obstacle(loser, 3, "has taken a spare")
    time.sleep(SPARE_TAKEN_S)
    assert not uses(loser, 3), "it has taken the leg of a mirror that is stopped"
    winner.create()
    assert_spare_is_the_winners(lab, winner, loser)


def await_closed(node: Node, disk: str) -> None:
    wait_until(lambda: open_count(node, f"d{disk}") == 0, f"{disk} is out of use")


class ForcedMirror(ManagedMirror):
    """Its spares are such that clogctl refuses the table without --force."""

    def table_words(self, node: Node) -> list[str]:
        return [*super().table_words(node), "--force"]


def create_alone(lab: Lab, **options) -> ManagedMirror:
    mirror = ManagedMirror(lab, **options).create()
    mirror.wait_in_sync()
    return mirror


def with_large_sectors(node: Node, disk: str) -> str:
    return node.run(f"losetup --find --show --sector-size 4096 {node.device(disk)}").out.strip()


@scenario(**ALONE, default=False)
def spares_that_are_not_free_are_left_alone(lab: Lab) -> None:
    """One has a file system, one data without a signature, one larger sectors. Erased as advised, the second is used."""
    prepare(lab, options=STANDALONE)
    node = lab[1]
    node.run(f"mkfs.ext4 -q {node.device('other0')}")
    fill_legs(lab, ["other1"])
    node.dm_linear("dother1", "other1")
    before = [lab.disks.read(disk) for disk in OTHERS]
    mirror = ForcedMirror(lab, spares=[node.device("other0"), "other1", with_large_sectors(node, "other2")])
    mirror.create().wait_in_sync()
    for number, text in ((3, "erase it with 'blkdiscard -zf'"), (4, "is not empty"), (5, "its sectors are larger")):
        wait_until(lambda at=number, text=text: text in obstacle(mirror, node, at), f"leg {number}: {text}")
    lab.note(node.clogctl_run("status").out)
    fail_disk(lab, "leg1")
    write_zeros(mirror)
    time.sleep(SPARE_TAKEN_S)
    assert [lab.disks.read(disk) for disk in OTHERS] == before, "a spare was written to"
    node.run("blkdiscard -zf /dev/mapper/dother1")
    wait_until(lambda: leg_of(mirror, node, 4)["state"] == "in use", "the erased spare has all")
    # The leg is a spare now, and has the mirror's old data.
    mend_disk(lab, "leg1")
    fail_disk(lab, "other1")
    write_zeros(mirror)
    wait_until(lambda: leg_of(mirror, node, 2)["state"] == "in use", "the former leg has all", 90)
    mirror.end()
    node.run("losetup --detach-all")


@scenario(**ALONE, default=False)
def disk_with_larger_sectors_is_no_leg(lab: Lab) -> None:
    """Neither by hand nor in the place of a leg. It may be the log device: that does not change the mirror's sectors."""
    prepare(lab, options=STANDALONE)
    node = lab[1]
    mirror = create_alone(lab)
    wait_well(mirror)
    leg, log = (with_large_sectors(node, disk) for disk in OTHERS[:2])
    told = node.clogctl_run("leg", "m", "replace", "2", leg)
    assert told.status == 1 and "has sectors of 4096 bytes, and the mirror of 512" in told.err, told
    node.start_replace_leg("m", "log", log).wait(60)
    wait_well(mirror)
    number = node.dm_number("dleg1")
    fail_disk(lab, "leg1")
    write_zeros(mirror)
    await_closed(node, "leg1")
    put_disk(node, number, leg)
    await_obstacle(mirror, 2, "its sectors are larger")
    time.sleep(TAKEN_BACK_S)
    assert not uses(mirror, 2)
    node.run(f"dd if={mirror.path} of=/dev/null bs=512 count=1 iflag=direct")
    mirror.remove()
    node.run("losetup --detach-all")


@scenario(**ALONE, default=False)
def file_system_in_the_place_of_a_leg_is_known_by_its_uuid(lab: Lab) -> None:
    """One that mkfs has made in the same way is left alone; an old copy of the mirror's own gets everything."""
    prepare(lab, options=STANDALONE)
    node = lab[1]
    mirror = create_alone(lab)
    for device in (mirror.path, node.device("other0")):
        node.run(f"mkfs.ext4 -q -b 4096 {device}")
    node.run(f"dd if={mirror.path} of={node.device('other1')} bs=1M iflag=direct oflag=direct")
    before = lab.disks.read("other0")
    wait_well(mirror)
    number = node.dm_number("dleg1")
    fail_disk(lab, "leg1")
    write_zeros(mirror)
    await_closed(node, "leg1")
    put_disk(node, number, "other0")
    await_obstacle(mirror, 2, "is not empty")
    time.sleep(TAKEN_BACK_S)
    assert lab.disks.read("other0") == before, "it was written to"
    put_disk(node, number, "other1")
    wait_well(mirror)
    mirror.remove()
    lab.assert_same("leg0", "other1")


def refuse_writes(node: Node, disk: str) -> None:
    """Like a write-protected LUN: reads and cache flushes succeed."""
    device, sectors = node.device(disk), node.device_sectors(disk)
    broken = node.dm_create("broken", f"0 {sectors} error")
    node.dm_reload(f"d{disk}", f"0 {sectors} delay {device} 0 0 {broken} 0 0 {device} 0 0")
    node.dm_resume(f"d{disk}")


@scenario(**ALONE, variants={"leg": {"disk": "leg1"}, "log": {"disk": "log"}}, default=False)
def unwritable_disk_is_tried_ever_more_rarely(lab: Lab, disk: str) -> None:
    """Probes do not write to it. It is taken back, fails, and then has to wait longer; it is used when it works."""
    prepare(lab, options=STANDALONE)
    node = lab[1]
    node.dm_linear("dlog", "log")
    mirror = create_alone(lab, logdev="/dev/mapper/dlog")
    wait_well(mirror)
    refuse_writes(node, disk)
    write_zeros(mirror)
    wait_until(lambda: "writes to it failed" in node.clogd_log(), "it has failed again", 60)
    await_closed(node, disk)

    def counts() -> tuple[int, str]:
        return mirror.status(node)["device_set_changes"], node.sysfs_line(f"d{disk}", "stat").split()[6]

    before = counts()
    lab.note(node.clogctl_run("status").out)
    time.sleep(2 * RETURN_AFTER_S + 2)
    assert counts() == before, "it was tried again, or sectors were written to it"
    mend_disk(lab, disk)
    wait_well(mirror)
    mirror.end()


STATE = "/run/state"


@scenario(modules=("dm_zero",), tags=("legs", "disk-safety"), timeout=180, disks=CLUSTER["disks"],
          variants={"var-is-full": {"spoil": f"! cat /dev/zero >{STATE}/filler", "repair": f"rm {STATE}/filler"},
                    "a-save-fails": {"spoil": f"cd {STATE}/legs && for file in ????????????????; do mkdir $file.new; done",
                                     "repair": f"rmdir {STATE}/legs/*.new"}}, only_in_full=("a-save-fails",))
def first_leg_stays_while(lab: Lab, spoil: str, repair: str) -> None:
    """No write ends without the first leg before each node has saved that, and the status names the node that cannot."""
    lab.each(lambda node: node.run(f"mkdir -p {STATE} && mount -t tmpfs -o size=256k none {STATE}"))
    prepare(lab, SHARED[:2], lambda _node: STATE, SOON)
    mirror = ManagedMirror(lab, legs=SHARED[:2], logdev="loga").create()
    mirror.wait_in_sync()
    wait_well(mirror)
    wait_until(lambda: lab[2].run(f"ls {STATE}/legs/????????????????", check=False).status == 0, "the legs are saved")
    lab[2].run(spoil)
    fail_disk(lab, "a0")
    stripe = Stripe(mirror.path, 1, 0, 1)
    writer = stripe.start_write(lab[1])
    for node in lab.nodes:
        wait_until(lambda node=node: "node 2 cannot save" in " ".join(node.clogctl_run("status").out.split()),
                   f"{node} says why writes wait")
    lab.note(lab[1].clogctl_run("status").out)
    time.sleep(RETURN_AFTER_S)
    assert not writer.poll(), "writes have ended"
    lab[2].run(repair)
    assert not writer.wait(60).error, "an I/O error"
    wait_degraded(mirror)
    stripe.verify(lab[2])
    mirror.remove()
    lab.each(lambda node: node.run(f"umount --lazy {STATE}"))


@scenario(nodes=1, corosync=False, modules=("dm_zero",), tags=("san", "disk-safety"), timeout=180,
          disks={"leg0": "16M", "leg1": "16M", "other": "16M", "log": "4M"},
          san=San(arrays=(("leg0", "log"), ("leg1", "other")), multipath=False, unexported=("other",)), default=False)
def san_other_lun_has_the_number_of_a_leg(lab: Lab) -> None:
    """A rescan changes the WWID of the disk in place: the new LUN gets everything, not only what the leg has missed."""
    fill_legs(lab)
    node = lab[1]
    start_daemon(node, options=f"{STANDALONE} --mark-ahead 0")
    # A name that stays with the LUN's number. One with the WWID would not lead to the other disk.
    by_path = f"/dev/disk/by-path/ip-{lab.arrays[1].portals[0]}-iscsi-{lab.arrays[1].target}-lun-0"
    mirror = create_alone(lab, legs=[node.device("leg0"), by_path])
    wait_well(mirror)
    before = copied(mirror)
    lab.arrays[1].export()
    write_zeros(mirror)
    wait_degraded(mirror)
    lab.arrays[1].export("other")
    node.rescan()
    wait_well(mirror)
    assert copied(mirror) - before >= mirror.status(node)["regions"], "not everything was copied"
    mirror.remove()
    lab.assert_same("leg0", "other")
