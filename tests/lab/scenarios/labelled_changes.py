# SPDX-License-Identifier: GPL-2.0-or-later
"""The disks and the size of a labelled mirror change while it is in use, and its labels and its log follow."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, disconnect_all, must, refusal
from lablib.legs import SOON, start_daemons_anew
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {f"leg{number}": "32M" for number in range(4)}
GROWN_SECTORS = 57 * SECTORS_PER_MB // 2
A, B, C, D = (f"/dev/mapper/d{disk}" for disk in DISKS)


def paths(mirror: LabelledMirror, node: Node) -> list[str]:
    return [leg["path"] for leg in mirror.status(node)["legs"]]


def has_legs(mirror: LabelledMirror, node: Node, states: list[str]) -> bool:
    """And its log on them."""
    status = mirror.status(node)
    return [leg["state"] for leg in status["legs"]] == states and not status["log_device"]["in_memory"]


@scenario(nodes=2, disks=DISKS, tags=("labelled", "leg-replace", "qemu"), modules=("dm_zero",), timeout=400)
def labelled_mirror_moves_to_other_disks(lab: Lab) -> None:
    """Under verified writes a leg that works is replaced, then one that has failed; the mirror grows, and starts again."""
    start_daemons_anew(lab, options=SOON)
    connect_all(lab, list(DISKS))
    mirror = LabelledMirror(lab).create("--size", "8M")
    mirror.wait_complete()
    mirror.write(lab[1])
    loads = [VerifiedLoad(lab[2], mirror.path, 4, size_mb=1).start()]
    assert "is leg 2 of this mirror" in refusal(lab[1], "leg", "data", "replace", "1", B)

    lab[1].clogctl("resync-limit", "64K")
    for node in lab.nodes:
        assert "leg 1 stays in use until then" in must(node, "leg", "data", "replace", A, C).out
    assert [leg["state"] for leg in mirror.status(lab[2])["legs"]] == ["in use", "in use", "copying"]
    lab[1].clogctl("resync-limit", "none")
    wait_until(lambda: all(paths(mirror, node) == [B, C] and has_legs(mirror, node, ["in use"] * 2) for node in lab.nodes),
               "the old leg has left", 90)
    wait_until(lambda: all(sum("-disk-" in name for name in node.dm_names()) == 2 for node in lab.nodes), "it is released")
    disconnect_all(lab, "leg0")

    lab.each(lambda node: node.dm_fail("dleg1"))
    wait_until(lambda: all(has_legs(mirror, node, ["not in use", "in use"]) for node in lab.nodes), "the leg is out of use", 90)
    must(lab[2], "leg", "data", "replace", "1", D)
    assert paths(mirror, lab[1]) == [D, C]
    assert "has 28.5 MiB" in must(lab[1], "grow", "data").out
    assert lab[2].device_sectors(mirror.path) == GROWN_SECTORS
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.wait_complete()
    mirror.assert_runs_from_record()
    mirror.down()
    mirror.assert_same_data(MB + DATA_OFFSET, ("leg2", "leg3"))
    mirror.up()
    assert lab[2].device_sectors(mirror.path) == GROWN_SECTORS
    mirror.verify(lab[2])

    connect_all(lab, ["leg0"])
    must(lab[1], "leg", "data", "add", A, "--spare")
    for node in lab.nodes:
        must(node, "leg", "data", "remove", A)
    disconnect_all(lab, "leg0")
    mirror.down()
