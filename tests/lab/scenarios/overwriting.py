# SPDX-License-Identifier: GPL-2.0-or-later
"""Each command that overwrites a disk, against each kind of content and each user of the disk."""
import os
from contextlib import contextmanager
from typing import Iterator, Sequence

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, disconnect_all, image_of, must, refusal
from lablib.legs import LEGS, SOON, lasting_state, start_daemons_anew
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.labelled import fail_leg, mend_leg
from scenarios.overwritten import LVM

DISKS = (*LEGS, "new", "other")
NEEDS = {"nodes": 2, "disks": dict.fromkeys(DISKS, "17M"), "modules": ("dm_zero", "loop"), "tags": ("labelled", "overwriting"),
         "timeout": 300}
A, B, NEW, OTHER = (f"/dev/mapper/d{disk}" for disk in DISKS)
CREATE = ("create", "more", NEW, OTHER, "--without-fencing")
TAKERS = (CREATE, (*CREATE, "--nosync"), (*CREATE, "--full-copy"), ("create", "more", OTHER, NEW, "--without-fencing"),
          ("leg", "data", "add", NEW), ("leg", "data", "add", NEW, "--spare"), ("leg", "data", "replace", "2", NEW))
# How to make it, and what the commands call it.
CONTENTS = {f"dd if=/dev/urandom of={NEW} bs=1M count=16 oflag=direct": "data without a signature",
            f"dd if=/dev/urandom of={NEW} bs=4k seek=4095 count=1 oflag=direct": "data without a signature",
            f"mkfs.ext4 -q {NEW}": "the signature of ext4",
            f"mkswap {NEW}": "the signature of swap"}
# How to begin and to end it.
USERS = {f"dmsetup create user --table '0 8 linear {NEW} 0'": "dmsetup remove user",
         f"losetup --find --read-only --offset 2M {NEW}": "losetup --detach-all"}


def begin(lab: Lab) -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, DISKS)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    return mirror


def erase(lab: Lab, disk: str) -> None:
    lab.disks.write(disk, 0, bytes(lab.disks.sizes[disk]))


@contextmanager
def unchanged(lab: Lab, disk: str) -> Iterator[None]:
    before = image_of(lab, disk)
    yield
    assert image_of(lab, disk) == before, f"{disk} was written to"


def answer(node: Node, text: str, words: Sequence[str]) -> int:
    """On a terminal. Returns the exit status."""
    result = node.run(f"mkdir -p /dev/pts; mountpoint -q /dev/pts || mount -t devpts none /dev/pts; "
                      f"echo {text} | script -qec '{node.binary('clogctl')} {' '.join(words)}' /dev/null", 120, check=False)
    node.lab.note(result.out.strip())
    assert "Continue? [y/N]" in result.out, result
    return result.status


def assert_all_ask(lab: Lab, words: str) -> None:
    with unchanged(lab, "new"):
        for command in TAKERS:
            told = refusal(lab[1], *command)
            assert f"{NEW} is not empty: it has {words}" in told and "use --force" in told, command


def assert_users_are_spared(lab: Lab, commands: Sequence[Sequence[str]], users: dict[str, str]) -> None:
    for start, stop in users.items():
        for node in lab.nodes:
            node.run(start)
            with unchanged(lab, "new"):
                for command in commands:
                    assert f"{NEW} is in use" in refusal(lab[1], *command, "--force"), (start, command)
            node.run(stop)


@scenario(**NEEDS)
def no_command_overwrites_unasked(lab: Lab) -> None:
    """Commands say what would be lost, and ask. A disk that any node uses is refused even with --force."""
    mirror = begin(lab)
    for command, words in CONTENTS.items():
        lab[2].run(command)
        assert_all_ask(lab, words)
        erase(lab, "new")
    lab[2].run(f"mkfs.ext4 -q {NEW}")
    mounting = {f"mkdir -p /run/mnt && mount -o ro {NEW} /run/mnt": "umount /run/mnt"}
    assert_users_are_spared(lab, (CREATE, *TAKERS[-3:]), USERS | mounting)
    with unchanged(lab, "new"):
        assert "signature of ext4" in must(lab[1], *CREATE, "--force", "--dry-run").out
        assert answer(lab[1], "n", CREATE) == 1 and answer(lab[1], "n", TAKERS[-1]) == 1

    erase(lab, "new")
    former = LabelledMirror(lab, "former", ["new", "other"]).create()
    for command in (CREATE, *TAKERS[-3:], ("wipe", NEW)):
        assert "in use" in (told := refusal(lab[1], *command, "--force")) or "which is up" in told
    former.down()
    assert_all_ask(lab, "the label of former")
    assert "use --force" in refusal(lab[1], "wipe", NEW)
    lab[2].run(f"mkswap {NEW}")
    assert "use --force" in refusal(lab[1], "repair", NEW)
    assert_users_are_spared(lab, (("wipe", NEW), ("repair", NEW)), USERS)
    assert answer(lab[1], "y", ("leg", "data", "add", NEW)) == 0

    # A former leg is the mirror's own only until somebody else has used it.
    mirror.wait_complete(3)
    must(lab[1], "leg", "data", "remove", NEW)
    lab[2].run(f"mkswap {NEW}")
    assert "another program has written" in refusal(lab[1], "leg", "data", "add", NEW)
    mirror.down()


@scenario(**NEEDS)
def create_shows_no_former_data(lab: Lab) -> None:
    """Also on disks that cannot zero themselves. With --nosync all that is behind the labels stays, however that is confirmed."""
    for disk in LEGS:
        lab.disks.write(disk, 0, os.urandom(lab.disks.sizes[disk]))
    mirror = begin(lab)
    size = lab[1].device_sectors(mirror.path) * 512
    for disk in LEGS:
        assert lab.disks.read(disk, MB + DATA_OFFSET, size) == bytes(size)
    mirror.write(lab[1])
    must(lab[1], "destroy", "--force", "data")
    again = ("create", "data", A, B, "--without-fencing", "--nosync")
    assert "is not empty" in refusal(lab[1], *again)
    assert answer(lab[1], "y", again) == 0
    mirror.verify(lab[2])
    mirror.down()


@scenario(**NEEDS)
def returning_leg_is_not_overwritten_unasked(lab: Lab) -> None:
    """Not if another program has formatted it, if it has diverged, or while a loop device is on it."""
    mirror = begin(lab)
    back = ("leg", "data", "return", "2")
    must(lab[1], "leg", "data", "fail", "2")
    wait_until(lambda: lab[2].run(f"mkswap {B}", check=False).status == 0, "clogd lets go of the disk", 60)
    with unchanged(lab, "leg1"):
        assert "another program has formatted" in refusal(lab[1], *back)
    assert answer(lab[1], "y", back) == 0
    mirror.wait_complete()

    must(lab[1], "leg", "data", "fail", "2")
    mirror.write(lab[1])
    lab[2].run(f"losetup --find --read-only --offset 2M {B}")
    with unchanged(lab, "leg1"):
        assert "is in use by /dev/loop" in refusal(lab[2], *back, "--force")
        assert "does not work on node 2" in refusal(lab[1], *back, "--force")
    lab[2].run("losetup --detach-all")
    mirror.wait_complete()

    fail_leg(mirror, "leg0")
    mirror.down()
    mirror.written.pop()
    mend_leg(lab, "leg0")
    disconnect_all(lab, "leg1")
    mirror.up("--force")
    assert "connect its disk first" in refusal(lab[1], *back)
    connect_all(lab, ["leg1"])
    with unchanged(lab, "leg1"):
        wait_until(lambda: mirror.status(lab[1])["legs"][1].get("obstacle"), "clogd has found the other leg")
        assert "has diverged" in refusal(lab[1], *back)
    must(lab[1], *back, "--force")
    mirror.wait_complete()
    mirror.verify(lab[2])
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS)
def disks_that_protect_nothing_are_not_accepted(lab: Lab) -> None:
    """Two parts of one disk, for each command that takes a disk. And a physical volume, which LVM would use past the mirror."""
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, DISKS)
    node, half = lab[1], 8 * MB // 512
    first, second = "/dev/mapper/first", "/dev/mapper/second"
    lab.each(lambda each: each.dm_create("first", f"0 {half} linear {NEW} 0", uuid="part1-first"))
    segments = f"0 8 linear {NEW} {2 * half - 8}\n8 {half - 8} linear {NEW} {half}"
    lab.each(lambda each: each.run(f"echo '{segments}' | dmsetup create second --uuid part2-second && dmsetup mknodes second"))
    with unchanged(lab, "new"):
        assert "are on the same disk" in refusal(node, "create", "data", first, second, "--without-fencing")
    must(node, "create", "data", first, A, "--without-fencing")
    wait_until(lambda: node.clogctl_run("status").status == 0, "the mirror is complete")
    for words in (("add", second), ("add", second, "--spare"), ("replace", "2", second)):
        assert f"{second} and leg 1 are on the same disk" in refusal(node, "leg", "data", *words)
    must(node, "leg", "data", "replace", "1", second, "--dry-run")
    assert "warning: " in must(node, "leg", "data", "add", second, "--dry-run", "--force").err
    must(node, "destroy", "data", "--force")

    node.run(f"pvcreate {LVM} {B}")
    keep = ("create", "kept", B, OTHER, "--keep-data", "--size", "12M", "--without-fencing")
    assert "would bypass the mirror" in refusal(node, *keep)
    assert "would bypass the mirror" in must(node, *keep, "--force").err
    assert node.clogctl("examine", "--json", B)["disks"][0]["mirror"] == "kept"
    node.dm_create("volume", f"0 8 linear {B} 2048", uuid="LVM-volume")
    wait_until(lambda: node.clogctl_run("check").status == 2, "the volume on the leg is critical")
    lab.note(node.clogctl_run("check").out.strip())
    assert "volume is directly on a leg" in node.clogctl_run("check").out
    node.dm_remove("volume")
    wait_until(lambda: node.clogctl_run("check").status == 0, "all is well")
