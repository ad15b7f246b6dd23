# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror grows or shrinks on one node after the other, while clogd changes its devices itself."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, assert_replicas_agree, stripes_for, verify_on_another_node, wait_until
from lablib.legs import LEGS, SOON, ManagedMirror, fail_disk, helpers, mend_disk, prepare, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

NEEDS = {"tags": ("legs",), "modules": ("dm_zero",)}
OLD_MB, BETWEEN_MB, NEW_MB = 32, 48, 64
PATIENCE_S = 25


def begin(lab: Lab, writers: list[Node]) -> tuple[ManagedMirror, list[VerifiedLoad]]:
    """Resyncs are so slow that clogd splits the mirror for them."""
    prepare(lab, LEGS, options=SOON)
    mirror = ManagedMirror(lab, size_mb=OLD_MB).create()
    wait_well(mirror)
    loads = [VerifiedLoad(node, mirror.path, 8 * node.ident, size_mb=1).start() for node in writers]
    await_more_writes(loads, 10)
    lab[1].clogctl("resync-limit", "192K")
    return mirror, loads


def command_to_resize(mirror: ManagedMirror, node: Node, size_mb: int) -> str:
    """That of docs/tables.md."""
    mirror.size_mb = size_mb
    name = mirror.name
    table = node.clogctl(*mirror.table_words(node)).strip()
    return (f'flock --timeout 10 /run/clogd/{name}.lock dmsetup load {name} --table "{table}" && '
            f"dmsetup suspend --noflush --nolockfs {name} && dmsetup resume {name}")


def resize(mirror: ManagedMirror, node: Node, size_mb: int = NEW_MB) -> None:
    node.run(command_to_resize(mirror, node, size_mb), timeout=PATIENCE_S)


def has_suspended_device(node: Node) -> bool:
    return "SUSPENDED" in node.run("dmsetup info").out


def wait_split(lab: Lab) -> None:
    wait_until(lambda: all(helpers(node) and not has_suspended_device(node) for node in lab.nodes),
               "reads bypass the mirror on all nodes", PATIENCE_S)


def finish(lab: Lab, mirror: ManagedMirror, loads: list[VerifiedLoad]) -> None:
    """Writes continue, and in the end all nodes have the new size and equal legs."""
    wait_split(lab)
    await_more_writes(loads, 10, PATIENCE_S)
    stripes = stripes_for(lab, mirror.path, 1, at_mb=lambda ident: BETWEEN_MB + 4 * ident, first_number=10)
    lab.each(lambda node: stripes[node.ident].write(node))
    lab[1].clogctl("resync-limit", "none")
    mend_disk(lab, "leg1")
    wait_well(mirror)
    assert all(node.device_sectors(mirror.path) == NEW_MB * SECTORS_PER_MB for node in lab.nodes)
    verify_on_another_node(lab, stripes)
    stop_loads(loads)
    mirror.end()
    assert_replicas_agree(lab)


@scenario(**NEEDS, default=False)
def mirror_grows_while_it_is_being_split(lab: Lab) -> None:
    """Node 2 reloads while clogd has suspended its mirror for the resync that node 1 has caused."""
    mirror, loads = begin(lab, lab.nodes)
    with lab[3].dm_locked(mirror.name):
        resize(mirror, lab[1])
        wait_until(lambda: helpers(lab[2]) and has_suspended_device(lab[2]), "node 2 waits for node 3", PATIENCE_S)
        resize(mirror, lab[2])
    resize(mirror, lab[3])
    finish(lab, mirror, loads)


@scenario(**NEEDS, default=False)
def mirror_grows_while_a_leg_is_being_dropped(lab: Lab) -> None:
    """Two nodes reload above suspended helper devices. On node 1 the suspend waits for writes; node 2 has none."""
    mirror, loads = begin(lab, [lab[1], lab[3]])
    before = mirror.status(lab[1])["device_set_changes"]
    resize(mirror, lab[3], BETWEEN_MB)
    wait_split(lab)
    await_more_writes(loads, 10, PATIENCE_S)
    changes = mirror.status(lab[1])["device_set_changes"] - before
    with lab[3].dm_locked(mirror.name):
        fail_disk(lab, "leg1")
        wait_until(lambda: has_suspended_device(lab[1]) and has_suspended_device(lab[2]), "they wait for node 3", PATIENCE_S)
        reload = lab[1].start(command_to_resize(mirror, lab[1], NEW_MB))
        resize(mirror, lab[2])
    reload.wait(PATIENCE_S)
    resize(mirror, lab[3])
    finish(lab, mirror, loads)
    assert changes == 1, "the mirror was joined again while only node 3 had the new part"


@scenario(**NEEDS, default=False)
def degraded_mirror_is_shrunk_after_growth(lab: Lab) -> None:
    """clogd derives its tables from the administrator's shorter one, and does not bring back the size of `clogctl grow`."""
    prepare(lab, LEGS, options=SOON)
    mirror = ManagedMirror(lab, size_mb=OLD_MB).create()
    wait_well(mirror)
    lab[1].clogctl("leg", mirror.name, "fail", "2")
    wait_split(lab)
    lab[1].clogctl("grow", mirror.name)
    for node in lab.nodes:
        resize(mirror, node, BETWEEN_MB)
    lab[1].clogctl("leg", mirror.name, "return", "2")
    wait_well(mirror)
    assert [node.device_sectors(mirror.path) for node in lab.nodes] == [BETWEEN_MB * SECTORS_PER_MB] * 3
    mirror.remove()
    assert all(offset >= BETWEEN_MB << 20 for offset in lab.compare("leg0", "leg1"))
    assert_replicas_agree(lab)
