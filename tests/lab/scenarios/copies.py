# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernel copies the first leg over all others. These go through all that begins such a copy, while the first leg is wrong."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.host.channel import Result
from lablib.labelled import COMMAND_S, DATA_OFFSET, MB, LabelledMirror, connect_all, must
from lablib.legs import SPARE_AFTER_S, SOON, start_daemons_anew
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.clogd import FULL_SPEED, KEPT
from lablib.scenario import scenario

DISKS = {f"leg{number}": "20M" for number in range(4)}
A, B, C, D = (f"/dev/mapper/d{disk}" for disk in DISKS)
NEEDS = {"nodes": 2, "disks": DISKS, "modules": ("dm_zero",), "timeout": 240, "tags": ("labelled", "verify", "copies")}
BLOCK, REGION = 4096, 512 << 10
FILLED_MB = 3


def create(lab: Lab, legs: Sequence[str], *options: str) -> LabelledMirror:
    start_daemons_anew(lab, options=f"--hold 500 {SOON}")
    connect_all(lab, tuple(DISKS))
    mirror = LabelledMirror(lab, legs=legs).create("--size", "12M", *options)
    mirror.wait_complete(len(legs))
    for _ in range(FILLED_MB):
        mirror.write(lab[1])
    wait_until(lambda: mirror.status(lab[1])["dirty"] == 0, "no region is dirty")
    return mirror


def corrupt(node: Node, leg: str, region: int, block: int = 1) -> None:
    number = (DATA_OFFSET + region * REGION) // BLOCK + block
    node.run(f"dd if=/dev/urandom of={leg} bs={BLOCK} count=1 seek={number} oflag=direct")


def rewrite(node: Node, mirror: LabelledMirror, region: int, block: int) -> None:
    """With the same data. A leg that is out misses that region."""
    number = region * REGION // BLOCK + block
    node.run(f"dd if={mirror.path} of={mirror.path} bs={BLOCK} count=1 skip={number} seek={number} iflag=direct oflag=direct")


def data_of(lab: Lab, leg: str) -> bytes:
    return lab.disks.read(leg.removeprefix("/dev/mapper/d"), MB + DATA_OFFSET, FILLED_MB * MB)


def run(node: Node, *words: str) -> Result:
    """With the directory in which this node keeps the result of its last comparison."""
    result = node.run(f"env {KEPT} {node.lab.binary('clogctl')} {' '.join(words)}", COMMAND_S, check=False)
    node.lab.note(f"{' '.join(words)}\n{result.out}{result.err}")
    return result


def verify(node: Node, *options: str) -> str:
    result = run(node, "verify", FULL_SPEED, *options, "data")
    return result.out + result.err


def assert_refused(node: Node, reason: str, *words: str) -> None:
    result = run(node, *words)
    assert result.status == 1 and reason in result.err, result


def assert_all_right(mirror: LabelledMirror, legs: Sequence[str], right: bytes) -> None:
    mirror.wait_complete(len(legs))
    assert [leg for leg in legs if data_of(mirror.lab, leg) != right] == []


@scenario(**NEEDS)
def majority_of_legs_is_copied(lab: Lab) -> None:
    """Whichever legs are wrong, and while both nodes write. Nothing overwrites the majority without a question."""
    mirror, node = create(lab, (A, B, C)), lab[1]
    right = data_of(lab, A)
    for leg, region, block in ((A, 0, 1), (B, 1, 1), (C, 2, 1), (A, 3, 1), (B, 3, 2)):
        corrupt(node, leg, region, block)
    before = [data_of(lab, leg) for leg in (A, B, C)]
    assert "4 differ" in verify(node)
    assert "'clogctl verify --copy data'" in node.clogctl_run("check").out
    assert f"most legs of data agree against {A} in 2 regions" in verify(node, "--copy-from", A)
    for words in (("leg", "data", "add", D), ("leg", "data", "replace", A, D), ("grow", "data")):
        assert_refused(lab[2], "the first one would be copied over the others", *words)
    for verb in ("fail", "remove"):
        assert_refused(node, "another leg is wrong", "leg", "data", verb, C)
        assert_refused(lab[2], "on this node first", "leg", "data", verb, C)
    assert [data_of(lab, leg) for leg in (A, B, C)] == before

    loads = [VerifiedLoad(each, mirror.path, 8 + each.ident, size_mb=1, rate_iops=100).start() for each in lab.nodes]
    said = verify(node, "--copy")
    assert all(text in said for text in (f"2 regions are copied from {A}", f"1 region is copied from {B}",
                                         f"1 region is copied from {C}")), said
    await_more_writes(loads, 10)
    stop_loads(loads)
    assert_all_right(mirror, (A, B, C), right)
    assert "the legs are equal" in verify(node)

    # No leg has all of region 0, and two legs are wrong in the same block of region 1.
    for leg, region, block in ((A, 0, 1), (B, 0, 2), (C, 0, 3), (A, 1, 1), (B, 1, 1)):
        corrupt(node, leg, region, block)
    before = [data_of(lab, leg) for leg in (A, B, C)]
    said = verify(node, "--copy")
    assert "each leg is wrong in some block" in said and "no majority" in said, said
    assert [data_of(lab, leg) for leg in (A, B, C)] == before
    verify(node, "--copy-from", C, "--force")
    assert_all_right(mirror, (A, B, C), before[2])
    mirror.down()


@scenario(**NEEDS)
def one_of_two_legs_is_copied_only_by_name(lab: Lab) -> None:
    """clogd cannot know which is right, so it neither copies nor gives up a leg until it is told."""
    mirror, node = create(lab, (A, B)), lab[1]
    right = data_of(lab, B)
    corrupt(node, A, 1)
    assert "name it with '--copy-from'" in verify(node, "--copy")
    assert "'clogctl verify --copy-from LEG data'" in node.clogctl_run("check").out
    assert_refused(node, "the first one would be copied over the others", "leg", "data", "replace", A, C)
    assert_refused(node, "this one may be the right one", "leg", "data", "fail", B)
    assert data_of(lab, B) == right
    must(node, "leg", "data", "fail", "--force", A)
    must(node, "leg", "data", "replace", A, C)
    assert_all_right(mirror, (B, C), right)
    mirror.down()


@scenario(**NEEDS, variants={"leg": {"returns": True}, "spare": {"returns": False}}, only_in_full=("spare",))
def differences_hold_back_a(lab: Lab, returns: bool) -> None:
    """A third leg that works again, or its spare, is not resynced until the other two are equal."""
    mirror, node = create(lab, (A, B, C), "--spare", D), lab[1]
    right = data_of(lab, B)
    corrupt(node, A, 1)
    assert "1 differs" in verify(node)
    lab.each(lambda each: each.dm_fail("dleg2"))
    # The region whose write meets the failure is resynced between the other two legs at once.
    rewrite(node, mirror, 4, 9)

    def states() -> list[str]:
        return [leg["state"] for leg in mirror.status(node)["legs"]]

    wait_until(lambda: states()[2] == "not in use", "the leg is out of use")
    rewrite(node, mirror, 1, 9)
    if returns:
        lab.each(lambda each: each.dm_undelay("dleg2", "leg2", SECTORS_PER_MB))
    time.sleep(SPARE_AFTER_S + 5)
    assert states() == ["in use", "in use", "not in use", "spare"] and data_of(lab, B) == right, states()
    assert "no other leg or spare is taken into use" in run(node, "status", "data").out
    assert_refused(node, "to confirm that, use --force", "leg", "data", "return", "3" if returns else "4")
    assert f"1 region is copied from {B}" in verify(node, "--copy-from", B)
    third = C if returns else D
    wait_until(lambda: states().count("in use") == 3, "three legs are complete", 90)
    assert [leg for leg in (A, B, third) if data_of(lab, leg) != right] == []
    mirror.down()
