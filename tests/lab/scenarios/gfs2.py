# SPDX-License-Identifier: GPL-2.0-or-later
"""A real application above the cluster mirror: a file system that three nodes use at once."""
import functools

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Gate, assert_replicas_agree, fill_legs, start_daemons, wait_until
from lablib.comparisons import Comparisons
from lablib.effort import Rounds
from lablib.labelled import LabelledMirror
from lablib.legs import LEGS, fail_disk, wait_degraded
from lablib.node import Node
from lablib.programs import gfs2
from lablib.scenario import scenario
from scenarios.labelled import begin, mend_leg

DISKS = {"leg0": "128M", "leg1": "128M", "log": "4M"}
SHARED = "shared"
HOLD_MS = 500       # a region is clean so long after its last write
FILES = 6           # of each node, before and after the death
COMPARES = 3
ROUND_S = 60
STOP_FILE = "/run/stop-load"

# Each file is overwritten or removed some seconds after it was written.
REWRITE_FILES = """mkdir {directory} && cd {directory} && n=0 && until [ -e {stop} ]; do
    n=$((n + 1)); head -c $((n % 7 * 50000 + 5000)) /dev/urandom >$((n % 20)) && rm -f $(((n + 9) % 20)) || exit; done"""


def wait_written(counts: dict[Node, int]) -> None:
    wait_until(lambda: all(len(node.written_files()) >= count for node, count in counts.items()), f"files {counts}", 60)


def wait_differing(lab: Lab) -> int:
    """Until blocks of the legs differ, and not only for the moment that a write takes; how many."""
    def lasting() -> set[int]:
        return functools.reduce(set.intersection, (set(lab.compare("leg0", "leg1")) for _ in range(COMPARES)))

    wait_until(lasting, "a write that one leg has and the other has not")
    return len(lasting())


def assert_all_there(lab: Lab) -> None:
    """Each survivor reads all that any node has written."""
    for node in lab.nodes:
        if node.is_up:
            node.assert_sees_all_files(SHARED)


def mount(lab: Lab, mirror: ClusterMirror) -> None:
    lab.each(lambda node: node.start_dlm())
    lab[1].gfs2_format(mirror.path, "files", lab.node_count)
    for node in lab.nodes:
        node.gfs2_mount(mirror.path)


@scenario(disks=DISKS, memory=gfs2.MEMORY, modules=gfs2.MODULES, tags=("gfs2", "verify"),
          rounds=Rounds(full=60, timeout_s=ROUND_S * 2))
def no_false_alarm_below_gfs2(lab: Lab, rounds: int) -> None:
    """A minute a round: three nodes write, overwrite and remove files, while the legs are compared."""
    fill_legs(lab)
    start_daemons(lab, f"--hold {HOLD_MS}")
    mirror = ClusterMirror(lab).create()
    mount(lab, mirror)
    mirror.wait_in_sync()
    writers = [node.start(REWRITE_FILES.format(directory=f"{gfs2.MOUNT_POINT}/{node.name}", stop=STOP_FILE))
               for node in lab.nodes]
    comparisons = Comparisons(lab[1], mirror.name)
    comparisons.go_on_for(ROUND_S * rounds)
    lab.note(comparisons.end(least=rounds))
    assert all(command.poll() is None for command in writers), "a command on the file system has ended"
    # Not by a signal: a killed process keeps the file system busy until its I/O is over.
    lab.each(lambda node: node.run(f"touch {STOP_FILE}"))
    for command in writers:
        command.wait(ROUND_S)
    lab.each(lambda node: node.run(f"rm {STOP_FILE}"))
    for node in lab.nodes:
        node.gfs2_unmount()
        node.stop_dlm()
    lab[1].run(f"fsck.gfs2 -n {mirror.path}")
    mirror.end()


@scenario(disks=DISKS, memory=gfs2.MEMORY, modules=gfs2.MODULES, timeout=180, tags=("gfs2",))
def gfs2_survives_a_node(lab: Lab) -> None:
    """Three nodes write files on GFS2, one is powered off: file system clean, files as written, legs identical."""
    one, two, victim = lab.nodes
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab)
    gate = Gate(victim, "leg1")
    lab.each(mirror.create_on, [one, two])
    victim.mirror_create(mirror.name, mirror.uuid, legs=["leg0", gate.path])
    mount(lab, mirror)
    one.run(f"mkdir {gfs2.MOUNT_POINT}/{SHARED}")
    mirror.wait_in_sync()

    # Nobody else looks into the directory meanwhile: where a journal is recovered, this GFS2 panics at a reader
    # beside a writer.
    writers = {node: node.start_writing_files(SHARED) for node in lab.nodes}
    wait_written({node: FILES for node in lab.nodes})
    comparisons = Comparisons(one, mirror.name)
    comparisons.go_on_for(10)
    # What the victim writes now reaches one leg only.
    gate.close()
    differing = wait_differing(lab)
    victim.power_off()
    survivors = [one, two]
    mirror.nodes = survivors
    comparisons.go_on_for(10)
    wait_written({node: FILES + len(node.written_files()) for node in survivors})
    for node in survivors:
        node.stop_writing_files()
        writers[node].wait()
    assert_all_there(lab)
    mirror.assert_equal_legs(one)
    lab.note(comparisons.end(least=3))
    lab.note(f"{', '.join(str(len(node.written_files())) for node in lab.nodes)} files written by the nodes; "
             f"{differing} blocks of the legs differed at the death")

    # Who recovered the journal goes first. It keeps a copy of the counters that `df` shows and would write it over what
    # another node has added meanwhile: a fault of this GFS2, on a plain disk too.
    for node in sorted(survivors, key=lambda node: not node.gfs2_has_replayed()):
        node.gfs2_unmount()
        node.stop_dlm()
    one.run(f"fsck.gfs2 -n {mirror.path}")
    mirror.wait_in_sync()
    assert_replicas_agree(lab, survivors)
    lab.assert_same("leg0", "leg1")


@scenario(disks=DISKS, memory=gfs2.MEMORY, modules=(*gfs2.MODULES, "dm_zero"), timeout=300, tags=("gfs2", "labelled"))
def gfs2_survives_each_leg(lab: Lab) -> None:
    """The legs of a labelled mirror fail and return while three nodes write files: file system clean, files as written."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mount(lab, mirror)
    lab[1].run(f"mkdir {gfs2.MOUNT_POINT}/{SHARED}")
    mirror.wait_complete()
    writers = {node: node.start_writing_files(SHARED) for node in lab.nodes}
    for leg in LEGS:
        fail_disk(lab, leg)
        wait_degraded(mirror)
        wait_written({node: FILES + len(node.written_files()) for node in lab.nodes})
        mend_leg(lab, leg)
        mirror.wait_complete()
    for node in lab.nodes:
        node.stop_writing_files()
        writers[node].wait()
    assert_all_there(lab)
    for node in lab.nodes:
        node.gfs2_unmount()
        node.stop_dlm()
    lab[1].run(f"fsck.gfs2 -n {mirror.path}")
    mirror.down()
    mirror.assert_same_data()
