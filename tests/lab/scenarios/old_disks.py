# SPDX-License-Identifier: GPL-2.0-or-later
"""Each leg of a labelled mirror has bad sectors of its own, or one dies while the other is being replaced."""
import re
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.host.channel import Result
from lablib.host.san import wwn
from lablib.labelled import DATA_OFFSET, LabelledMirror, must, refusal
from lablib.legs import SOON, start_daemons_anew
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.clogd import KEPT
from lablib.scenario import scenario

DISKS = {f"leg{number}": "32M" for number in range(3)}
A, B, C = (f"/dev/mapper/d{disk}" for disk in DISKS)
NEEDS = {"nodes": 2, "disks": DISKS, "tags": ("labelled", "old-disks"), "modules": ("dm_zero", "dm_dust"), "timeout": 300}
FILLED_MB = 4
# Sectors of the mirror. Both legs have one in the same 4 KiB, and the first leg has one in the middle, where clogd probes a disk.
BAD = {"leg0": (2100, 5001, 12800), "leg1": (3300, 5003)}
LOST = 14000
BLOCK_SECTORS = 8


def create(lab: Lab) -> LabelledMirror:
    """On disks that can get bad sectors. Its first megabytes are filled."""
    start_daemons_anew(lab, options=SOON)

    def connect(node: Node) -> None:
        for disk in DISKS:
            table = f"0 {node.device_sectors(disk) - SECTORS_PER_MB} dust {node.device(disk)} {SECTORS_PER_MB} 512"
            node.dm_create(f"d{disk}", table, uuid=f"mpath-3{wwn(disk)}")
            node.run(f"dmsetup message d{disk} 0 quiet && dmsetup message d{disk} 0 enable")

    lab.each(connect)
    mirror = LabelledMirror(lab).create("--size", "12M")
    mirror.wait_complete()
    for _ in range(FILLED_MB):
        mirror.write(lab[1])
    return mirror


def dust_block(sector: int) -> int:
    """dm-dust counts from the start of the disk below it."""
    return SECTORS_PER_MB + DATA_OFFSET // 512 + sector


def spoil(nodes: Sequence[Node], bad: dict[str, Sequence[int]]) -> None:
    """A write heals such a sector, but only for the node that makes it."""
    for node in nodes:
        node.run(" && ".join(f"dmsetup message d{disk} 0 addbadblock {dust_block(sector)}"
                             for disk, sectors in bad.items() for sector in sectors))


def count_bad(node: Node, disk: str) -> int:
    return int(re.findall(r"\d+", node.run(f"dmsetup message d{disk} 0 countbadblocks").out)[0])


def paths(mirror: LabelledMirror, node: Node) -> list[str]:
    return [leg["path"] for leg in mirror.status(node)["legs"]]


def states(mirror: LabelledMirror, node: Node) -> list[str]:
    return [leg["state"] for leg in mirror.status(node)["legs"]]


def bad_blocks(node: Node, disk: str) -> set[str]:
    return set(re.findall(r"^\d+", node.run(f"dmsetup message d{disk} 0 listbadblocks").out, re.MULTILINE))


def share_healing(lab: Lab) -> None:
    """What one node has rewritten, the disk can read for all. A node may rewrite such a block itself meanwhile."""
    for disk in ("leg0", "leg1"):
        lists = [bad_blocks(node, disk) for node in lab.nodes]
        for node, blocks in zip(lab.nodes, lists):
            healed = blocks - set.intersection(*lists)
            for block in healed:
                node.run(f"dmsetup message d{disk} 0 removebadblock {block}", check=False)
            assert not healed & bad_blocks(node, disk)


def verify(node: Node, *options: str) -> Result:
    result = node.start_verify("data", *options).wait(120, check=False)
    node.lab.note(result.out + result.err)
    return result


def start_loads(lab: Lab, mirror: LabelledMirror) -> list[VerifiedLoad]:
    return [VerifiedLoad(node, mirror.path, 8 + node.ident, size_mb=1, rate_iops=100).start() for node in lab.nodes]


@scenario(**NEEDS, variants={"first": {"old": A, "other": B}, "second": {"old": B, "other": A}}, only_in_full=("second",))
def old_disk_is_replaced(lab: Lab, old: str, other: str) -> None:
    """While both nodes write, the new leg gets every sector, and no leg is given up."""
    mirror = create(lab)
    spoil(lab.nodes, BAD)
    assert verify(lab[1]).status == 1
    loads = start_loads(lab, mirror)
    must(lab[1], "leg", "data", "replace", old, C)
    wait_until(lambda: all(paths(mirror, node) == [other, C] for node in lab.nodes), "the old leg has left", 90)
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.wait_complete()
    share_healing(lab)
    assert count_bad(lab[1], other.removeprefix("/dev/mapper/d")) == 0
    mirror.verify(lab[2])
    assert verify(lab[1]).status == 0
    mirror.down()


@scenario(**NEEDS)
def bad_sectors_are_found_and_rewritten(lab: Lab) -> None:
    """verify names disks and sectors, check warns, no needed leg is given up, and --copy heals both legs under load."""
    mirror = create(lab)
    spoil(lab.nodes, BAD)
    loads = start_loads(lab, mirror)
    found = verify(lab[1])
    assert found.status == 1 and f"cannot read {A} at sector 2100" in found.out, found
    assert f"cannot read {B} at sector 5003" in found.out and "4 unreadable" in found.out, found
    wait_until(lambda: lab[2].clogctl_run("check").status == 1, "the other node warns too")
    assert "'clogctl verify --copy data'" in lab[2].clogctl_run("check").out
    refused = lab[1].run(f"env {KEPT} {lab.binary('clogctl')} leg data fail {A}", check=False)
    assert refused.status == 1 and "no other leg can read sector 3300" in refused.err, refused
    assert "on this node first" in refusal(lab[2], "leg", "data", "fail", B)

    repair = lab[1].start_verify("data", "--copy")
    wait_until(lambda: share_healing(lab) or repair.poll() is not None, "the repair ends", 120)
    lab.note(repair.wait(10, check=False).out)
    share_healing(lab)
    assert [count_bad(lab[1], disk) for disk in BAD] == [0, 0]
    stop_loads(loads)
    assert states(mirror, lab[1]) == ["in use", "in use"]
    assert verify(lab[1]).status == 0
    wait_until(lambda: lab[2].clogctl_run("check").status == 0, "the warning ends")
    mirror.verify(lab[2])
    mirror.down()


@scenario(**{**NEEDS, "nodes": 1})
def wrong_leg_is_no_source_beside_bad_sectors(lab: Lab) -> None:
    """--copy-from takes any name of a leg, heals it first, and leaves all alone while it cannot."""
    mirror, node = create(lab), lab[1]

    def corrupt_first_leg(sector: int) -> None:
        node.run(f"dd if=/dev/urandom of={A} bs=512 count=8 seek={DATA_OFFSET // 512 + sector} oflag=direct")

    for name in (B, "2", f"naa.{wwn('leg1')}"):
        corrupt_first_leg(1032)
        spoil([node], {"leg1": (3300,)})
        out = verify(node, "--copy-from", name).out
        assert f"1 region is copied from {B}" in out and "of 1 region have been rewritten" in out, out
        mirror.wait_complete()
        mirror.verify(node)
    out = verify(node, "--copy-from", C).out
    assert f"is none of its legs in use, which are 1 ({A}), 2 ({B})" in out, out

    corrupt_first_leg(3200)
    spoil([node], {"leg1": (3300,)})
    out = verify(node, "--copy-from", B).out
    assert f"its legs differ, and {B} cannot read sector 3300" in out and states(mirror, node) == ["in use", "in use"], out
    node.run(f"dd if={mirror.path} of={mirror.path} bs=512 count=1 skip=3300 seek=3300 iflag=direct oflag=direct")
    verify(node, "--copy-from", B)
    mirror.wait_complete()
    mirror.verify(node)
    assert verify(node).status == 0
    mirror.down()


@scenario(**NEEDS)
def node_crashes_over_old_disks(lab: Lab) -> None:
    """The resync meets bad sectors of both legs, and both stay complete."""
    mirror = create(lab)
    # Otherwise clogd reloads the table some seconds after the first resync, which ends the marks.
    mirror.down()
    mirror.up()
    sectors = [sector for bad in BAD.values() for sector in bad]
    rewrite = " && ".join(f"dd if={mirror.path} of={mirror.path} bs=512 count=1 skip={sector + BLOCK_SECTORS} "
                          f"seek={sector + BLOCK_SECTORS} iflag=direct oflag=direct 2>/dev/null" for sector in sectors)
    spoil([lab[1]], BAD)
    lab[2].start(f"while :; do {rewrite}; done")
    lab[2].run(rewrite)
    lab[2].power_off()
    mirror.nodes = [lab[1]]
    wait_until(lambda: count_bad(lab[1], "leg0") + count_bad(lab[1], "leg1") == 0, "the resync has healed both legs", 90)
    mirror.wait_complete()
    assert not any("since" in leg or leg["state"] != "in use" for leg in mirror.status(lab[1])["legs"])
    mirror.verify(lab[1])
    assert verify(lab[1]).status == 0


@scenario(**NEEDS)
def sector_is_lost_on_both_old_disks(lab: Lab) -> None:
    """Each node names it, writes go on, all else is saved, and the advice ends the replacement."""
    mirror = create(lab)
    spoil(lab.nodes, {disk: (*sectors, LOST) for disk, sectors in BAD.items()})
    loads = start_loads(lab, mirror)
    must(lab[1], "leg", "data", "replace", A, C)
    for node in lab.nodes:
        wait_until(lambda: f"no complete leg can read sector {LOST}" in node.clogctl_run("status").out, "it is named", 60)
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] == status["regions"] - 1, "all else is copied", 60)
    lab.note(lab[2].clogctl_run("status").out)
    await_more_writes(loads, 200)
    assert states(mirror, lab[1]) == ["in use", "in use", "copying"]
    check = lab[2].clogctl_run("check")
    assert check.status == 2, check
    lab[2].run(re.search(r"'(dd [^']*)'", check.out).group(1))
    share_healing(lab)
    wait_until(lambda: all(paths(mirror, node) == [B, C] for node in lab.nodes), "the old leg has left", 120)
    stop_loads(loads)
    mirror.verify(lab[2])
    mirror.down()


@scenario(**NEEDS)
def sector_is_lost_in_a_crash(lab: Lab) -> None:
    """The legs may differ there, so the resync does not end. Both legs stay, writes go on, and the advice ends the resync."""
    mirror = create(lab)
    # Otherwise clogd reloads the table some seconds after the first resync, which ends the marks.
    mirror.down()
    mirror.up()
    write = f"dd if=/dev/urandom of={mirror.path} bs=512 count=1 seek={LOST + BLOCK_SECTORS} oflag=direct 2>/dev/null"
    spoil([lab[1]], dict.fromkeys(BAD, (LOST,)))
    lab[2].start(f"while :; do {write}; done")
    lab[2].run(write)
    lab[2].power_off()
    mirror.nodes = [lab[1]]
    wait_until(lambda: f"no complete leg can read sector {LOST}" in lab[1].clogctl_run("status").out, "it is named", 90)
    lab[1].run(f"for i in $(seq 100); do {write} || exit; sleep 0.1; done")
    lab.note(lab[1].clogctl_run("status").out)
    status = mirror.status(lab[1])
    assert status["in_sync"] == status["regions"] - 1, status
    assert not any("since" in leg for leg in status["legs"]), status
    check = lab[1].clogctl_run("check")
    assert check.status == 2, check
    lab[1].run(re.search(r"'(dd [^']*)'", check.out).group(1))
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] == status["regions"], "the resync has ended", 120)
    assert "can read" not in lab[1].clogctl_run("status").out
    assert verify(lab[1]).status == 0


@scenario(**NEEDS)
def other_leg_dies_during_a_replacement(lab: Lab) -> None:
    """The old leg stays, also over a restart, and the status says why. It leaves when the other one is back."""
    mirror = create(lab)
    tables = {node.ident: node.run("dmsetup table dleg1").out.strip() for node in lab.nodes}

    def wait_for_reason() -> None:
        for node in lab.nodes:
            wait_until(lambda: "leg 1 has been replaced, but stays" in node.clogctl_run("status").out, "it says why", 90)
        assert states(mirror, lab[1]) == ["in use", "not in use", "in use"]

    lab[1].clogctl("resync-limit", "64K")
    must(lab[1], "leg", "data", "replace", A, C)
    lab.each(lambda node: node.dm_fail("dleg1"))
    lab[1].clogctl("resync-limit", "none")
    wait_for_reason()
    lab.note(lab[1].clogctl_run("status").out)
    assert "only one copy of the data would be left" in refusal(lab[2], "leg", "data", "remove", A)
    mirror.down()
    mirror.up()
    wait_for_reason()
    for node in lab.nodes:
        node.dm_reload("dleg1", tables[node.ident])
        node.dm_resume("dleg1")
    wait_until(lambda: all(paths(mirror, node) == [B, C] for node in lab.nodes), "the old leg has left", 120)
    mirror.wait_complete()
    mirror.verify(lab[2])
    mirror.down()
