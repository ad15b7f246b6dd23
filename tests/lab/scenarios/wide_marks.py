# SPDX-License-Identifier: GPL-2.0-or-later
"""Scattered writes to more regions than a fixed window has: they wait for nothing, and no failure loses their marks."""
import contextlib
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, assert_replicas_agree, wait_until
from lablib.legs import (copied, fail_disk, lasting_state, mend_disk, prepare, start_daemon, start_daemons_anew, take_back,
                         wait_degraded, wait_well)
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.kernel_module import load_module, module_loaded
from lablib.programs.released import RELEASES, TODAY, released
from lablib.scenario import scenario
from scenarios.node_death import LATE_LEG
from scenarios.upgrade import start_version, variants

TAGS = ("wide",)
REGION_BYTES = 8192     # so that small disks have many regions; an extent is 2 MiB then
PART_MB = 20            # of each node
PART_REGIONS = PART_MB * 2**20 // REGION_BYTES
JOBS = 10               # enough to make a node busy even under KASAN
WRITES = 1000
LEG_DELAY_MS = 50
AFTER_HOLD_S = 8


def create(lab: Lab, legs: Sequence[str], kernel_log: str, *words: str) -> ClusterMirror:
    mirror = ClusterMirror(lab, legs=legs, region_size=REGION_BYTES // 512, kernel_log=kernel_log,
                           words=[*words, "devices:5"]).create()
    mirror.wait_in_sync()
    return mirror


def await_wide_marks(mirror: ClusterMirror, node: Node) -> None:
    """Until the node has its whole part marked, and with the module, until it hardly asks the daemon any more."""
    def counts() -> tuple[int, int]:
        return mirror.status(node)["counters"]["requests"], node.writes_done(mirror.name)

    def hardly_asks() -> bool:
        requests, writes = counts()
        node.start_await_writes(mirror.name, writes + WRITES).wait(60)
        more_requests, more_writes = counts()
        return more_requests - requests < (more_writes - writes) / 4

    wait_until(lambda: mirror.status(node)["retained"] > PART_REGIONS // 2, f"{node} has wide marks", 60)
    if mirror.options["kernel_log"] == "clogd":
        wait_until(hardly_asks, f"{node} writes in extents", 60)


def write_and_die(lab: Lab, mirror: ClusterMirror, nodes: Sequence[Node]) -> int:
    """Pulls their plugs when marks that nothing renews would have ended. In how many blocks the legs differ then."""
    for node in nodes:
        node.start_fio(mirror.path, rw="randwrite", numjobs=JOBS, thread=1, runtime=300, size=f"{PART_MB // JOBS}M",
                       offset=f"{PART_MB * (node.ident - 1)}M", offset_increment=f"{PART_MB // JOBS}M", refill_buffers=1)
    lab.each(lambda node: await_wide_marks(mirror, node), nodes)
    costs = [line for line in nodes[0].clogctl_run("status", mirror.name).out.splitlines() if "crash cost" in line]
    assert costs, "the status does not tell what a crash would cost"
    lab.note(costs[0])
    lab.each(lambda node: node.dm_slow_down("late", "leg1", LEG_DELAY_MS), nodes)
    time.sleep(AFTER_HOLD_S)
    lab.each(Node.power_off, nodes)
    return len(lab.compare("leg0", "leg1"))


def come_back(lab: Lab, mirror: ClusterMirror, nodes: Sequence[Node]) -> None:
    lab.boot()
    lab.each(lambda node: (start_daemon(node, lasting_state), node.dm_linear("late", "leg1")), nodes)
    mirror.options.update(kernel_log="userspace", words=["devices:5"])
    lab.each(mirror.create_on, nodes)
    mirror.wait_in_sync(120)


@scenario(default=False, timeout=300, tags=(*TAGS, "module"), modules=("dm_zero",),
          variants={f"{name}-{'all' if count > 1 else 'one'}": {"kernel_log": kernel_log, "count": count}
                    for name, kernel_log in (("plain", "userspace"), ("module", "clogd")) for count in (1, 3)})
def power_fails_under_wide_marks(lab: Lab, kernel_log: str, count: int) -> None:
    """One node or all lose power. The legs differ, and are equal after a resync of what these nodes were writing."""
    start_daemons_anew(lab, lasting_state)
    lab.each(lambda node: node.dm_linear("late", "leg1"))
    with module_loaded(lab) if kernel_log == "clogd" else contextlib.nullcontext():
        mirror = create(lab, ["leg0", LATE_LEG], kernel_log, "nosync")
        victims = lab.nodes[-count:]
        differing = write_and_die(lab, mirror, victims)
        assert differing, "no write was under way"
        come_back(lab, mirror, victims)
        lab.assert_same("leg0", "leg1")
        lab.note(f"{differing} blocks differed, {copied(mirror)} regions were resynced")
        assert copied(mirror) < count * PART_REGIONS * 1.1
        assert_replicas_agree(lab)
        mirror.end()
        # Those that have booted do not have it.
        if kernel_log == "clogd":
            load_module(lab, victims)


def start_wide_loads(lab: Lab, mirror: ClusterMirror) -> list[VerifiedLoad]:
    """On the first two nodes."""
    loads = start_loads(lab.nodes[:2], mirror.path, size_mb=PART_MB)
    lab.each(lambda node: await_wide_marks(mirror, node), lab.nodes[:2])
    return loads


@scenario(default=False, timeout=400, tags=(*TAGS, "module"), modules=("dm_zero",))
def extents_lose_nothing(lab: Lab) -> None:
    """Verified writes in borrowed extents go on through a suspend, the death of a daemon, and the failure of a leg."""
    with module_loaded(lab):
        prepare(lab)
        lab.disks.write("leg1", 0, lab.disks.read("leg0"))
        mirror = create(lab, ["/dev/mapper/dleg0", "/dev/mapper/dleg1"], "clogd", "nosync")
        wait_well(mirror)
        loads = start_wide_loads(lab, mirror)
        mirror.suspend(flush=False)
        mirror.resume()
        await_wide_marks(mirror, lab[1])
        assert copied(mirror) == 0, "a suspend needs no resync"
        lab[1].kill_clogd()
        start_daemon(lab[1])
        await_more_writes(loads, WRITES)
        await_wide_marks(mirror, lab[2])
        fail_disk(lab, "leg1")
        wait_degraded(mirror)
        await_more_writes(loads, 100)
        mend_disk(lab, "leg1")
        take_back(mirror, lab[3], 2)
        stop_loads(loads)
        assert_replicas_agree(lab)
        mirror.end()


@scenario(default=False, timeout=400, tags=(*TAGS, "module", "upgrade"), modules=("dm_zero",),
          variants=variants(RELEASES))
def extents_outlive_a_change_of_the_daemon(lab: Lab, release: str) -> None:
    """A released daemon takes over from one that has lent extents, and works beside others that go on lending them."""
    released(release)
    with module_loaded(lab):
        start_daemons_anew(lab, lasting_state)
        mirror = create(lab, ["leg0", "leg1"], "clogd", "nosync")
        loads = start_wide_loads(lab, mirror)
        for version in (release, TODAY):
            lab[1].check_clogd()
            start_version(lab[1], version)
            mirror.wait_active(lab[1])
            await_more_writes(loads, WRITES)
            await_wide_marks(mirror, lab[2])
        stop_loads(loads)
        mirror.wait_in_sync()
        assert_replicas_agree(lab)
        mirror.end()
