# SPDX-License-Identifier: GPL-2.0-or-later
"""Other programs write to the legs of labelled mirrors. The good copy survives, and a damaged label can be restored."""
import time

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import LOG_OFFSET, MB, LabelledMirror, image_of, must, refusal
from lablib.legs import LEGS, ManagedMirror, wait_well
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.labelled import A, B, NEEDS, begin, reinstall_all, show

TWO = NEEDS | {"nodes": 2, "modules": ("dm_zero", "raid1"), "tags": ("labelled", "accidents")}
LAST_PROBE_S = 12   # by then clogd has stopped probing the legs of a mirror that has just started
BACKUP_OFFSET = 640 << 10
LVM = "--config 'devices { obtain_device_list_from_udev=0 use_devicesfile=0 } activation { udev_sync=0 udev_rules=0 } " \
      "backup { backup=0 archive=0 } global { locking_dir=\"/run/lvm-locks\" }'"
SCRIBBLE = "dd if=/dev/urandom of=DISK bs=1M seek=2 count=2 oflag=direct"
# What blkid calls the result, and the command.
FORMATS = {
    "LVM2_member": f"vgcreate {LVM} other DISK && lvcreate {LVM} -n volume -l 1 -an -Zn other",
    "swap": "mkswap DISK",
    "gpt": "echo 'label: gpt' | sfdisk --no-reread --no-tell-kernel DISK",
    "linux_raid_member": "mdadm --create /dev/md0 --run --metadata=1.0 -l 1 -n 2 DISK missing "
                         "&& mdadm --stop /dev/md0",
}


def create_and_stop(lab: Lab) -> LabelledMirror:
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    mirror.write(lab[2])
    mirror.down()
    return mirror


def assert_whole_again(mirror: LabelledMirror) -> None:
    mirror.wait_complete()
    mirror.lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data()


def partition(node: Node, *disks: str) -> None:
    for disk in disks:
        node.run(FORMATS["gpt"].replace("DISK", disk))


@scenario(**TWO, timeout=400)
def formatted_leg_is_never_the_source(lab: Lab) -> None:
    """Each program formats the first leg of a stopped mirror. It keeps the disk until the administrator takes that back."""
    mirror = create_and_stop(lab)
    for signature, command in FORMATS.items():
        lab[2].run(command.replace("DISK", A), 120)
        lab[2].run(SCRIBBLE.replace("DISK", A))
        foreign = image_of(lab, "leg0")
        assert mirror.states() == {1: "overwritten", 2: "complete"}
        assert f"has been written to by another program ({signature})" in mirror.up()
        lab.each(mirror.verify)
        wait_until(lambda: all(mirror.status(node)["legs"][0].get("obstacle") for node in lab.nodes), "the status says why")
        check = lab[1].clogctl_run("check")
        assert check.status == 1 and "'clogctl leg data return 1' overwrites it" in check.out, check
        assert image_of(lab, "leg0") == foreign
        if signature == "LVM2_member":
            show(lab[1], "examine")
            lab.note(lab[1].clogctl_run("status", "data").out)
        must(lab[1], "leg", "data", "return", "1", "--force")
        assert_whole_again(mirror)
        assert lab[1].run(f"blkid -p {A}", check=False).out == ""


@scenario(**TWO, timeout=240)
def leg_is_formatted_while_it_is_taken_out(lab: Lab) -> None:
    """The status cannot know of that, so `leg return` asks before it erases the disk."""
    mirror = create_and_stop(lab)
    mirror.up()
    mirror.wait_complete()
    must(lab[1], "leg", "data", "fail", "2")
    wait_until(lambda: lab[2].run(f"mkswap {B}", check=False).status == 0, "clogd lets go of the disk", 60)
    foreign = image_of(lab, "leg1")
    assert "its data would be erased" in refusal(lab[1], "leg", "data", "return", "2")
    assert all(mirror.status(node)["legs"][1]["taken_out"] for node in lab.nodes)
    assert image_of(lab, "leg1") == foreign
    must(lab[1], "leg", "data", "return", "2", "--force")
    assert_whole_again(mirror)


@scenario(**TWO, timeout=240, default=False)
def leg_without_any_header_is_named(lab: Lab) -> None:
    """mkfs leaves nothing of the label. Each message leads on to the next, and the last one's command brings the leg back."""
    mirror = create_and_stop(lab)
    lab[2].run(f"mkfs.ext4 -q {A}")
    assert f"leg 1 ({A}) has lost its label, see 'clogctl examine'" in mirror.up()
    lab.each(mirror.verify)
    assert "if the disk is connected, see 'clogctl examine'" in lab[2].clogctl("status")
    [advice] = [line.split()[1:] for line in lab[2].clogctl("examine").splitlines() if "clogctl repair" in line]
    assert "to confirm that, use --force" in refusal(lab[2], *advice)
    must(lab[2], *advice, "--force")
    assert_whole_again(mirror)


@scenario(**TWO, timeout=240)
def damaged_leg_gets_a_full_copy(lab: Lab) -> None:
    """No signature is left, but a header or the log shows the writes. Nobody has to do anything."""
    mirror = create_and_stop(lab)
    for offset, warning in ((4096, "written to by another program"), (LOG_OFFSET, "has lost its log")):
        has_log = next(disk["leg"] for disk in lab[1].clogctl("examine", "--json")["disks"] if disk["has_log"])
        lab.disks.write(LEGS[has_log - 1], MB + offset, bytes(4096))
        lab[1].run(SCRIBBLE.replace("DISK", (A, B)[has_log - 1]))
        assert warning in mirror.up()
        lab.each(mirror.verify)
        assert_whole_again(mirror)


@scenario(**TWO, timeout=240)
def leg_is_formatted_from_another_host(lab: Lab) -> None:
    """While the mirror is in use. clogd notices that, and stops using the leg."""
    mirror = create_and_stop(lab)
    must(lab[1], "up", "--local", "data")
    time.sleep(LAST_PROBE_S)
    lab[2].run(FORMATS["swap"].replace("DISK", A) + " && " + SCRIBBLE.replace("DISK", A))
    result = lab[1].clogctl_run("verify", "--copy", "data", timeout=120)
    assert result.status != 0, result
    wait_until(lambda: mirror.status(lab[1])["legs"][0].get("obstacle"), "the leg is out of use", 120)
    mirror.verify(lab[1])
    must(lab[2], "repair", "--force", A)
    mirror.up()
    wait_until(lambda: mirror.states() == {1: "complete", 2: "complete"}, "the leg is back", 120)
    must(lab[1], "verify", "data")
    assert_whole_again(mirror)


@scenario(**TWO, timeout=240)
def labels_of_all_legs_are_restored(lab: Lab) -> None:
    """An empty GPT on both legs, and nodes that remember nothing. Each refusal leads on to the repair."""
    mirror = create_and_stop(lab)
    partition(lab[1], A, B)
    reinstall_all(lab)
    before = [image_of(lab, leg) for leg in LEGS]
    assert mirror.states() == {1: "overwritten", 2: "overwritten"}
    for options in ((), ("--force",)):
        assert f"'clogctl repair --keep-data {A}'" in refusal(lab[1], "up", *options, "data")
    refusal(lab[1], "create", "data", A, B, "--without-fencing", "--nosync", "--force")
    assert "--keep-data" in refusal(lab[1], "repair", "--force", A)
    assert "to confirm that, use --force" in refusal(lab[1], "repair", "--keep-data", A)
    assert [image_of(lab, leg) for leg in LEGS] == before
    show(lab[1], "repair", "--keep-data", "--force", A)
    assert "leave out --keep-data" in refusal(lab[1], "repair", "--keep-data", "--force", B)
    show(lab[2], "repair", "--force", B)
    mirror.up()
    assert_whole_again(mirror)


@scenario(**TWO, timeout=300)
def labels_without_a_header_are_restored(lab: Lab) -> None:
    """A GPT on labels that have no backup of the header, as older versions write them. Then zeros over the whole labels."""
    mirror = create_and_stop(lab)
    for leg in LEGS:
        lab.disks.write(leg, MB + BACKUP_OFFSET, bytes(4096))
    partition(lab[1], A, B)
    assert "damaged label; it was labelled for data" in lab[1].clogctl("examine")
    assert "clogctl repair" in refusal(lab[1], "up", "data")
    assert "clogctl repair" in refusal(lab[1], "create", "data", A, B, "--without-fencing", "--nosync", "--force")
    assert "give --leg" in refusal(lab[1], "repair", "--keep-data", "--force", B)
    must(lab[1], "repair", "--keep-data", "--force", "--leg", "2", B)
    assert "another disk has the label" in refusal(lab[1], "repair", "--force", "--leg", "2", A)
    must(lab[1], "repair", "--force", "--leg", "1", A)
    mirror.up()
    assert_whole_again(mirror)

    for leg in LEGS:
        lab.disks.write(leg, MB, bytes(MB))
    assert "clogctl repair" in refusal(lab[2], "up", "data")
    assert "give --mirror and --leg" in refusal(lab[2], "repair", "--keep-data", "--force", A)
    must(lab[2], "repair", "--keep-data", "--force", "--mirror", "data", "--leg", "1", A)
    mirror.up()
    must(lab[1], "repair", "--force", "--mirror", "data", "--leg", "2", B)
    assert_whole_again(mirror)

    for leg in LEGS:
        lab.disks.write(leg, MB, bytes(MB))
    reinstall_all(lab)
    mirror.create("--nosync", "--force")
    lab.each(mirror.verify)


@scenario(**TWO, timeout=240)
def data_of_a_mirror_looks_like_a_label(lab: Lab) -> None:
    """A leg without a label holds the first megabyte of a labelled disk, as a guest would write it."""
    begin(lab, (*LEGS, "other"))
    lab[1].run(f"dd if=/dev/zero of={A} bs=1M count=1 oflag=direct")
    mirror = LabelledMirror(lab, legs=["leg0", "other"]).create("--keep-data")
    mirror.wait_complete(1)
    mirror.written.append(None)     # the first megabyte is taken
    mirror.write(lab[1])
    del mirror.written[0]
    lab[1].run(f"dd if=/dev/mapper/dother of={mirror.path} bs=1M count=1 iflag=direct oflag=direct")
    assert mirror.states() == {2: "complete"}
    mirror.down()
    before = image_of(lab, "leg0")
    assert mirror.up() == ""
    assert not mirror.status(lab[1])["degraded"]
    lab.each(mirror.verify)
    mirror.down()
    lab[1].clogctl_run("wipe", "--force", A)
    assert "has no label" in refusal(lab[1], "repair", "--force", "--mirror", "data", "--leg", "2", A)
    assert image_of(lab, "leg0") == before


@scenario(**TWO, timeout=300)
def leg_without_a_label_is_formatted(lab: Lab) -> None:
    """The first leg of a mirror with --keep-data, and of an adopted one. Only the other leg shows that."""
    begin(lab, (*LEGS, "other", "log"))
    lab[1].run(f"mkfs.ext4 -q {A}")
    mirror = LabelledMirror(lab, legs=["leg0", "other"]).create("--keep-data")
    mirror.wait_complete(1)
    mirror.down()
    assert "belongs to a mirror" in refusal(lab[1], "create", "more", "--without-fencing", A, B)
    lab[1].run(f"mkswap {A}")
    assert "written to by another program" in mirror.up()
    lab[2].run(f"fsck.ext4 -fn {mirror.path}")
    mirror.wait_complete(1)
    must(lab[1], "verify", "data")
    must(lab[1], "destroy", "--force", "data")

    lab[1].run(f"blkdiscard -zf {A} && blkdiscard -zf {B}")
    wait_well(ManagedMirror(lab, name="old", logdev="/dev/mapper/dlog").create())
    lab[1].run("mkfs.ext4 -q /dev/mapper/old")
    must(lab[1], "adopt", "old")
    must(lab[1], "down", "old")
    lab[1].run(f"mkswap {A}")
    assert "different signatures" in refusal(lab[1], "up", "old")
    must(lab[1], "up", "--force", "old")
    lab[1].clogctl_run("verify", "--copy-from", B, "old", timeout=120)
    wait_until(lambda: lab[1].clogctl_run("verify", "old", timeout=120).status == 0, "the legs are equal")
    lab[2].run("fsck.ext4 -fn /dev/mapper/old")
