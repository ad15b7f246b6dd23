# SPDX-License-Identifier: GPL-2.0-or-later
"""All nodes write to the same region without an end, while the mirror is copied for the first time."""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, assert_replicas_agree, fill_legs, wait_until
from lablib.host.patience import nap
from lablib.legs import helpers, start_daemons_anew
from lablib.scenario import scenario

ENDLESS_S = 600


def resync_under_writes(lab: Lab, jobs: int, region_kib: int, hot_region: int) -> None:
    fill_legs(lab, ("leg0", "leg1"))
    start_daemons_anew(lab)
    lab[1].clogctl("resync-limit", "1M")
    mirror = ClusterMirror(lab, region_size=2 * region_kib, words=["devices:5"]).create()
    wait_until(lambda: all(helpers(node) for node in lab.nodes),
               "writes do not wait for the resync", 60)
    part = region_kib // 4
    writers = [node.start_fio(mirror.path, rw="randwrite", runtime=ENDLESS_S, numjobs=jobs,
                              offset=f"{hot_region * region_kib + node.ident * part}k",
                              offset_increment=f"{part // jobs}k", size=f"{part // jobs}k") for node in lab.nodes]
    wait_until(lambda: all(mirror.status(node)["counters"]["marks"] for node in lab.nodes),
               "all nodes write", 60)
    nap(1)
    assert helpers(lab[1]), "all was copied before all nodes wrote"
    lab[1].clogctl("resync-limit", "none")
    mirror.wait_in_sync()
    assert not any(writer.poll() for writer in writers), "the writers have ended"
    results = [writer.stop() for writer in writers]
    assert not any(result.error for result in results), "an I/O error"
    longest = max(result.longest_write_s for result in results)
    lab.note(f"{sum(result.write_iops for result in results):.0f} writes a second, the longest {longest:.2f} s")
    mirror.end()
    assert_replicas_agree(lab)


@scenario(tags=("recovery",), timeout=240, variants={"": {"jobs": 1}, "that-overlap": {"jobs": 4}},
          only_in_full=("",))
def resync_ends_under_endless_writes(lab: Lab, jobs: int) -> None:
    """Each node writes its own part of one region all the time: the region is copied all the same."""
    resync_under_writes(lab, jobs, region_kib=512, hot_region=100)


@scenario(tags=("recovery",), timeout=240, disks={"leg0": "512M", "leg1": "512M", "log": "4M"}, default=False)
def resync_ends_under_endless_writes_to_a_large_region(lab: Lab) -> None:
    """The same with a region whose copy takes more than two seconds."""
    lab.each(lambda node: node.limit_writes("leg1", 30))
    resync_under_writes(lab, jobs=1, region_kib=64 * 1024, hot_region=6)
