# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes that the kernel would delay during a resync: after a node's death, and in the last region."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import (SECTORS_PER_MB, ClusterMirror, Stripe, assert_replicas_agree, die_writing_everywhere, fill_legs,
                              out_of_sync, wait_until)
from lablib.legs import (LEGS, ManagedMirror, copied, fail_disk, helpers, prepare, start_daemons_anew, wait_degraded,
                         wait_well)
from lablib.node import Node
from lablib.programs.fio import FioHandle
from lablib.programs.kernel_module import module_loaded
from lablib.scenario import scenario

ENDLESS_S = 600
WRITE_MS = 10
LARGE_MB = 384      # fewer regions than a node retains
LARGE = {"leg0": f"{LARGE_MB}M", "leg1": f"{LARGE_MB}M", "log": "1M"}
QUESTIONS_PER_S = 4     # at most, of a kernel that asks before each write


def writes_per_second(mirror: ClusterMirror, nodes: Sequence[Node], runtime: int) -> float:
    """Of all nodes together, each in its own part."""
    part_mb = LARGE_MB // len(nodes)
    writers = [node.start_fio(mirror.path, rw="randwrite", offset=f"{at * part_mb}M", size=f"{part_mb}M", runtime=runtime)
               for at, node in enumerate(nodes)]
    results = [writer.wait() for writer in writers]
    assert not any(result.error for result in results), "an I/O error"
    return sum(result.write_iops for result in results)


@scenario(tags=("recovery", "death"), timeout=240, disks=LARGE, variants={"disk": {"logdev": "log"}, "core": {"logdev": ""}},
          default=False)
def writes_pass_the_resync_after_a_death(lab: Lab, logdev: str) -> None:
    """The survivors write where the dead node did. The first leg fails before the resync ends: the second has it all."""
    prepare(lab)
    mirror = ManagedMirror(lab, logdev=logdev).create()
    mirror.wait_in_sync()
    wait_well(mirror)
    for leg in LEGS:
        lab.each(lambda node, leg=leg: node.dm_slow_down(f"d{leg}", leg, WRITE_MS))
    *survivors, victim = lab.nodes
    in_sync = writes_per_second(mirror, survivors, 3)
    lab[1].clogctl("resync-limit", "1M")
    die_writing_everywhere(mirror, victim, survivors)

    before = out_of_sync(mirror, lab[1])
    lab[1].clogctl("resync-limit", "none")
    beside = writes_per_second(mirror, survivors, 3)
    lab[1].clogctl("resync-limit", "4M")
    lab.note(f"{beside:.0f} writes a second while {before - out_of_sync(mirror, lab[1])} of {before} regions were resynced, "
             f"{in_sync:.0f} in sync")
    assert beside > 2 * QUESTIONS_PER_S * len(survivors), "the kernels ask before they write"

    # A resync goes upwards: these are the regions that it copies next.
    next_mb = LARGE_MB - out_of_sync(mirror, lab[1]) // 2
    stripes = {node.ident: Stripe(mirror.path, node.ident, next_mb + 4 * at, 4) for at, node in enumerate(survivors)}
    lab.each(lambda node: stripes[node.ident].write(node), survivors)
    assert out_of_sync(mirror, lab[1]) > 0, "the resync has ended: this proves nothing"
    fail_disk(lab, "leg0", survivors)
    wait_degraded(mirror, survivors)
    for node, other in zip(survivors, reversed(survivors)):
        stripes[node.ident].verify(other)
    assert_replicas_agree(lab, survivors)


def write_the_end_during_a_resync(lab: Lab, nodes: Sequence[Node], unused_regions: int = 0, kernel_log: str = "",
                                  writes: int = 3200) -> None:
    """At four a second, their writes would take longer than the resync does at its limit."""
    fill_legs(lab, LEGS)
    start_daemons_anew(lab)
    lab[1].clogctl("resync-limit", "1M")
    mirror = ClusterMirror(lab, words=["devices:5"], kernel_log=kernel_log).create()
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "writes do not wait for the resync", 60)
    end_kib = (mirror.status(lab[1])["regions"] - unused_regions) * 512

    def start_writers(**how: int) -> list[FioHandle]:
        return [node.start_fio(mirror.path, rw="randwrite", offset=f"{end_kib - 128 * node.ident}k", size="128k", **how)
                for node in nodes]

    begun = time.monotonic()
    assert not any(writer.wait().error for writer in start_writers(loops=writes // 32)), "an I/O error"
    lab.note(f"{writes} writes of each node took {time.monotonic() - begun:.1f} s")
    assert out_of_sync(mirror, lab[1]) > 0, "the writes have waited for the end of the resync"
    writers = start_writers(runtime=ENDLESS_S)
    lab[1].clogctl("resync-limit", "none")
    mirror.wait_in_sync()
    wait_well(mirror)
    assert not any(writer.poll() or writer.stop().error for writer in writers), "an I/O error"
    mirror.end()
    assert_replicas_agree(lab)


@scenario(tags=("recovery",), timeout=180, default=False)
def last_region_is_written_during_a_resync(lab: Lab) -> None:
    """Two nodes keep writing the end of a new mirror: their kernels stop asking, and the third one resyncs."""
    write_the_end_during_a_resync(lab, lab.nodes[:2])


@scenario(tags=("recovery",), timeout=180, default=False)
def last_region_is_left_unused(lab: Lab) -> None:
    """All nodes keep writing the region before it during a resync, and none is slow."""
    write_the_end_during_a_resync(lab, lab.nodes, unused_regions=1)


@scenario(default=False, tags=("module",), timeout=180)
def module_writes_the_last_region_during_a_resync(lab: Lab) -> None:
    """All nodes keep writing the end of a new mirror, none is slow, and the resync ends."""
    with module_loaded(lab):
        # Fewer, for it also runs on a kernel with KASAN, where all writes are several times slower.
        write_the_end_during_a_resync(lab, lab.nodes, kernel_log="clogd", writes=800)


@scenario(tags=("recovery", "death"), timeout=240, variants={"one-region": {"regions": 1}, "two-regions": {"regions": 2}},
          default=False)
def writes_are_not_slow_on_a_mirror_of(lab: Lab, regions: int) -> None:
    """All nodes write its last region from its creation on, and through the resync after one of them has died."""
    fill_legs(lab, LEGS)
    start_daemons_anew(lab)
    mirror = ClusterMirror(lab, region_size=64 * SECTORS_PER_MB // regions, words=["devices:5"]).create()

    def start_writer(node: Node, **how: int) -> FioHandle:
        return node.start_fio(mirror.path, rw="randwrite", offset=f"{64 - node.ident}M", size="128k", **how)

    def write(nodes: Sequence[Node], when: str) -> None:
        """At four a second, that takes longer than the scenario may."""
        results = [writer.wait() for writer in [start_writer(node, loops=100) for node in nodes]]
        assert not any(result.error for result in results), "an I/O error"
        longest_s = max(result.longest_write_s for result in results)
        lab.note(f"{when}: {min(result.write_iops for result in results):.0f} writes a second on the slowest node, "
                 f"the longest took {longest_s:.1f} s")

    write(lab.nodes, "new")
    mirror.wait_in_sync()
    *survivors, victim = lab.nodes
    marks = mirror.status(victim)["counters"]["marks"]
    start_writer(victim, runtime=ENDLESS_S)
    writers = [start_writer(node, runtime=ENDLESS_S) for node in survivors]
    wait_until(lambda: mirror.status(victim)["counters"]["marks"] > marks, "the node that is to die writes")
    mirror.nodes = survivors
    before = copied(mirror)
    victim.power_off()
    wait_until(lambda: copied(mirror) > before, "its region is resynced", 60)
    mirror.wait_in_sync()
    assert not any(writer.poll() or writer.stop().error for writer in writers), "an I/O error"
    write(survivors, "after a death")
    wait_well(mirror)
    mirror.end()
    assert_replicas_agree(lab, survivors)
