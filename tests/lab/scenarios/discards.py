# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernel's mirror does not mark discards in the log, so no mirror takes them."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, ClusterMirror, Stripe, wait_until
from lablib.labelled import DATA_OFFSET, LabelledMirror, connect_all, must
from lablib.legs import SOON, ManagedMirror, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.programs.released import TODAY
from lablib.scenario import scenario

LEGS = ("leg0", "leg1", "leg2")
NEEDS = {"nodes": 1, "corosync": False, "disks": {"leg0": "17M", "leg1": "17M", "leg2": "17M", "log": "3M"},
         "modules": ("dm_zero",), "timeout": 240, "tags": ("labelled", "discards")}
OPTIONS = f"--standalone --hold 1000 {SOON}"
WITH_DISCARDS = "cf0d1825"      # a release whose mirrors take them
DISCARDS_WORD = 11      # of a device's stat


def begin(lab: Lab, version: str = TODAY) -> Node:
    node = lab[1]
    node.version = version
    connect_all(lab, (*LEGS, "log"))
    assert takes_discards(node, "dleg0")
    start_daemons_anew(lab, options=OPTIONS)
    return node


def takes_discards(node: Node, name: str) -> bool:
    return int(node.sysfs_line(name, "queue/discard_max_bytes")) > 0


def count_discards(node: Node) -> int:
    return sum(int(node.sysfs_line(f"d{leg}", "stat").split()[DISCARDS_WORD]) for leg in LEGS)


def assert_refused(node: Node, name: str) -> None:
    """A volume that has found discards on the mirror earlier may still report success, so this counts what the legs get."""
    before = count_discards(node)
    node.run(f"blkdiscard -f /dev/mapper/{name}", check=False)
    assert count_discards(node) == before, f"a discard of {name} has reached a leg"


def await_refusal(node: Node, name: str) -> None:
    wait_until(lambda: not takes_discards(node, name), f"{name} takes no discards")
    assert_refused(node, name)


def assert_refused_by_table(node: Node, name: str) -> None:
    """A reload undoes whatever was written to sysfs."""
    node.kill_clogd()
    node.run(f"dmsetup table {name} | dmsetup load {name}")
    node.dm_resume(name)
    assert not takes_discards(node, name)
    start_daemon(node, options=OPTIONS)


@scenario(**NEEDS)
def labelled_mirror_takes_no_discards(lab: Lab) -> None:
    """In every layout of its legs. So a leg that was out has the same data as the others, and verify reports a lost write."""
    node = begin(lab)
    mirror = LabelledMirror(lab, legs=LEGS).create()
    assert_refused(node, "data")
    mirror.wait_complete(3)
    mirror.write(node)
    wait_until(lambda: mirror.status(node)["dirty"] == 0, "no region is dirty")
    for words in (("prefer", "3"), ("fail", "2"), ("fail", "1"), ("return", "1"), ("return", "2")):
        must(node, "leg", "data", *words)
        assert_refused(node, "data")
    mirror.wait_complete(3)
    assert node.verify("data")[0] == 0
    mirror.verify(node)

    node.run(f"dd if=/dev/zero of=/dev/mapper/dleg1 bs=256k count=1 seek={DATA_OFFSET >> 18} oflag=direct")
    status, said = node.verify("data")
    assert (status, said["zeroed"], said["discarded"]) == (1, 1, 0), said
    if not lab.has_own_target:      # its table cannot be loaded without a daemon
        assert_refused_by_table(node, "data")


@scenario(**NEEDS | {"tags": ("discards",)})
def mirror_without_labels_takes_no_discards(lab: Lab) -> None:
    """Nor after a reload, with one leg, or when it is adopted. Another program's device on the same disks keeps them."""
    node = begin(lab)
    node.dm_create("other", f"0 8 linear {node.device('leg0')} 0\n8 8 linear {node.device('leg1')} 0")
    plain = ClusterMirror(lab, name="plain")
    node.mirror_create(plain.name, plain.uuid, legs=["/dev/mapper/dleg0", "/dev/mapper/dleg1"], log="clustered-core")
    for _ in range(3):
        await_refusal(node, "plain")
        node.run("dmsetup table plain | dmsetup load plain")
        node.dm_resume("plain")
    await_refusal(node, "plain")
    assert takes_discards(node, "other")
    node.dm_remove("plain")
    node.dm_remove("other")
    # Too long for the names of lower devices.
    long_name = "n" * 120
    node.mirror_create(long_name, "long", legs=["/dev/mapper/dleg0", "/dev/mapper/dleg1"], log="clustered-core")
    await_refusal(node, long_name)
    node.dm_remove(long_name)

    mirror = ManagedMirror(lab, logdev="/dev/mapper/dlog").create()
    wait_well(mirror)
    await_refusal(node, "m")
    must(node, "leg", "m", "fail", "2")
    assert_refused(node, "m")
    must(node, "leg", "m", "return", "2")
    wait_well(mirror)
    await_refusal(node, "m")
    must(node, "adopt", "m")
    await_refusal(node, "m")
    must(node, "down", "m")
    must(node, "up", "m")
    assert_refused_by_table(node, "m")


@scenario(**NEEDS, default=False)
def discards_end_with_an_upgrade(lab: Lab) -> None:
    """Also for a volume that is on the mirror already. The release can take the devices over again, and change them."""
    node = begin(lab, WITH_DISCARDS)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    volume = node.dm_create("volume", f"0 {SECTORS_PER_MB} linear {mirror.path} {4 * SECTORS_PER_MB}")
    node.run(f"blkdiscard -f {volume}")
    assert count_discards(node) > 0
    stripe = Stripe(volume, 1, 0, 1)
    stripe.write(node)

    def restart(version: str) -> None:
        node.kill_clogd()
        node.version = version
        start_daemon(node, options=OPTIONS)

    restart(TODAY)
    await_refusal(node, "data")
    assert takes_discards(node, "volume")
    assert_refused(node, "volume")
    wait_until(lambda: not takes_discards(node, "data-clogd-read"), "the read device has its new table")
    assert_refused_by_table(node, "data")

    restart(WITH_DISCARDS)
    wait_well(mirror)
    mirror.write(node)
    node.dm_fail("dleg0")
    mirror.write(node)
    mirror.verify(node)
    node.dm_undelay("dleg0", "leg0", SECTORS_PER_MB)
    mirror.wait_complete()
    stripe.verify(node)
    node.dm_remove("volume")
    mirror.down()
    wait_until(lambda: not [name for name in node.dm_names() if name.startswith("data")], "no device is left")
