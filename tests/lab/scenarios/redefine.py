# SPDX-License-Identifier: GPL-2.0-or-later
"""One command on one node gives a mirror in use more legs, fewer legs, a larger size, or exactly the disks that it names."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, assert_replicas_agree, stripes_for, verify_on_another_node, wait_until
from lablib.legs import LEGS, SOON, ManagedMirror, fail_disk, leg_of, prepare, wait_degraded, wait_well
from lablib.load import await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

NEEDS = {"disks": {"leg0": "64M", "leg1": "64M", "leg2": "64M", "leg3": "64M", "log": "4M", "log2": "4M"},
         "tags": ("legs", "leg-replace"), "modules": ("dm_zero",), "timeout": 300}
OLD_MB = 44


def succeeds(node: Node, words: str, said: str) -> None:
    told = node.clogctl_run(words, timeout=90)
    assert told.status == 0 and said in told.out, told


def is_refused(node: Node, words: str, said: str) -> None:
    told = node.clogctl_run(words, timeout=90)
    assert told.status == 1 and said in told.err, told


def make_mirror(lab: Lab) -> ManagedMirror:
    """On disks with WWIDs, beside two empty ones."""
    prepare(lab, LEGS, options=SOON, wwids=True)
    for disk in ("leg2", "leg3"):
        lab.each(lambda node, disk=disk: node.dm_lun(f"d{disk}", disk))
    mirror = ManagedMirror(lab, size_mb=OLD_MB).create()
    wait_well(mirror)
    return mirror


def states(mirror: ManagedMirror, node: Node) -> list[str]:
    return [leg["state"] for leg in mirror.status(node)["legs"]]


def assert_same_start(lab: Lab, one: str, other: str, size_mb: int) -> None:
    assert lab.disks.read(one, 0, size_mb << 20) == lab.disks.read(other, 0, size_mb << 20), f"{one} and {other} differ"


@scenario(**NEEDS, default=False)
def legs_are_added_and_removed(lab: Lab) -> None:
    """Under verified writes the mirror moves to two other disks, one of them as a spare; a node starts from its old unit."""
    mirror = make_mirror(lab)
    loads = start_loads(lab.nodes[:2], mirror.path, size_mb=1)
    is_refused(lab[1], "leg m remove 2", "a mirror needs two legs")
    is_refused(lab[1], "leg m add /dev/mapper/dleg1", "is leg 2 of this mirror")
    succeeds(lab[1], "leg m add /dev/mapper/dleg3 --spare", "the present leg 2; as spares: /dev/mapper/dleg3")
    lab[1].clogctl("resync-limit", "64K")
    for node in lab.nodes[1:]:
        succeeds(node, "leg m add /dev/mapper/dleg2", "'--devices-id 7'")
    assert states(mirror, lab[1]) == ["in use", "in use", "copying", "spare"]
    succeeds(lab[2], "leg m remove dleg0 --dry-run", "/dev/mapper/dleg0 (leg 1) leaves the mirror")
    for node in lab.nodes[1:]:
        succeeds(node, "leg m remove dleg0", "'--devices-id 8', and these legs: the present leg 2, the present leg 3")
    assert states(mirror, lab[1]) == ["in use", "copying", "spare"]
    lab[1].clogctl("resync-limit", "none")
    wait_well(mirror)
    fail_disk(lab, "leg1")
    wait_until(lambda: states(mirror, lab[1])[1:] == ["in use", "in use"], "the spare has taken the place of the leg", 90)
    succeeds(lab[1], "leg m remove 1", "leg 1 is no longer part of m")
    wait_well(mirror)
    assert states(mirror, lab[3]) == ["in use", "in use"]
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.remove_on(lab[3])
    mirror.logdev, mirror.legs, mirror.devices_id = "log", ["/dev/mapper/dleg3", "/dev/mapper/dleg2"], 9
    mirror.create_on(lab[3])
    mirror.wait_active(lab[3])
    mirror.remove()
    assert_same_start(lab, "leg2", "leg3", OLD_MB)
    assert_replicas_agree(lab)


@scenario(**NEEDS, default=False)
def mirror_is_grown_under_writes(lab: Lab) -> None:
    """When it is in sync, during the resync that follows, and with a leg out of use. All nodes can write there at once."""
    mirror = make_mirror(lab)
    loads = start_loads(lab.nodes[:2], mirror.path, size_mb=1)
    is_refused(lab[1], "grow m --size 16M", "cannot be made smaller")
    is_refused(lab[1], "grow m --size 65M", "has room for 131072 sectors, and needs 133120")
    succeeds(lab[1], "grow m --dry-run", "it grows to 64.0 MiB")
    lab[1].clogctl("resync-limit", "64K")
    written = []
    for node, words, size_mb in ((lab[1], "--size 48M", 48), (lab[2], "--size 56M", 56), (lab[3], "", 64)):
        if not words:
            fail_disk(lab, "leg1")
            wait_until(lambda: leg_of(mirror, lab[1], 2)["state"] == "not in use", "the leg is out of use", 60)
        succeeds(node, f"grow m {words}", f"m has {size_mb}.0 MiB")
        assert all(each.device_sectors(mirror.path) == size_mb * SECTORS_PER_MB for each in lab.nodes)
        stripes = stripes_for(lab, mirror.path, 1, at_mb=lambda ident, end=size_mb: end - ident, first_number=size_mb)
        lab.each(lambda each, stripes=stripes: stripes[each.ident].write(each))
        written.append(stripes)
        await_more_writes(loads, 10)
    succeeds(lab[1], "grow m", "m has 64.0 MiB already")
    lab[1].clogctl("resync-limit", "none")
    lab.each(lambda node: node.dm_undelay("dleg1", "leg1"))
    wait_well(mirror)
    for stripes in written:
        verify_on_another_node(lab, stripes)
    stop_loads(loads)
    mirror.end()
    assert_replicas_agree(lab)


@scenario(**NEEDS, default=False)
def mirror_is_adjusted(lab: Lab) -> None:
    """As the resource agent does it: on all nodes at once and repeatedly, with several changes in one step, and back."""
    mirror = make_mirror(lab)
    loads = start_loads(lab.nodes[:2], mirror.path, size_mb=1)
    a, b, c, d = (f"/dev/mapper/dleg{number}" for number in range(4))
    log, log2 = lab[1].device("log"), lab[1].device("log2")

    def adjust(words: str, changes: int) -> int:
        told = lab.each(lambda node: node.clogctl_run(f"adjust m {words}", timeout=90))
        assert all(each.status == 0 for each in told) and sum(bool(each.out) for each in told) == changes, told
        await_more_writes(loads, 10)
        return mirror.status(lab[1])["device_set"]

    assert adjust(f"--log {log} --spare /dev/absent {a} {b}", 0) == 5
    assert adjust(f"--devices-id 5 --log {log} /dev/absent {c}", 0) == 5
    is_refused(lab[1], f"adjust m --log {log} {c} {a}", "the first leg is new")
    is_refused(lab[1], f"adjust m --log {log} {a} {c} --spare {c}", "has another place in this mirror")
    fail_disk(lab, "leg0")
    wait_degraded(mirror)
    is_refused(lab[1], f"adjust m --log {log} {a} {b} {c}", "first leg would lack data")
    assert adjust(f"--devices-id 77 --log {log2} --spare {d} --size 48M --block-on-error {b} {c}", 1) == 77
    wait_well(mirror)
    table = lab[2].run("dmsetup table m").out
    assert table.startswith(f"0 {48 * SECTORS_PER_MB} mirror") and f"{log2} 1024 block_on_error" in table, table
    assert adjust(f"--devices-id 5 --integrated-flush {c} {d}", 1) == 78
    wait_well(mirror)
    assert "integrated_flush clustered-core 1024 devices:78 2 " in lab[3].run("dmsetup table m").out
    assert adjust(f"--log {log} {c} {d}", 1) == 79
    wait_well(mirror)
    stop_loads(loads)
    mirror.remove()
    assert_same_start(lab, "leg2", "leg3", 48)
    assert_replicas_agree(lab)
