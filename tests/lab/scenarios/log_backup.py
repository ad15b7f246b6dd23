# SPDX-License-Identifier: GPL-2.0-or-later
"""The backup of the bitmap, which a log writer keeps while a former one may still write."""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, start_daemons, wait_until
from lablib.legs import copied
from lablib.node import Node
from lablib.scenario import scenario

ID_STEP = 64        # all nodes compete for one block
OPTIONS = "--fencing on"
BITMAP_BYTES = 4096
WRITTEN_AT = 8 << 20


def start_cluster(lab: Lab) -> None:
    lab.each(Node.boot)
    lab.each(lambda node: node.start_corosync(id_step=ID_STEP))
    wait_until(lambda: all(len(node.quorum().members) == lab.node_count for node in lab.nodes), "all nodes to meet", 60)
    start_daemons(lab, OPTIONS)


@scenario(tags=("death", "fencing"), timeout=180, default=False)
def late_log_write_with_high_node_ids(lab: Lab) -> None:
    """A lost log writer's old bitmap lands just before the power fails. The region that was being written is resynced."""
    lab.power_off()     # else /run names the former IDs, and the daemons wait until those are fenced
    start_cluster(lab)
    mirror = ClusterMirror(lab, nodes=[lab[1]]).create()     # alone, so that it is the log writer
    mirror.wait_in_sync()
    lab.each(mirror.create_on, lab.nodes[1:])
    regions = mirror.status(lab[1])["regions"]
    wait_until(lambda: len(lab.read_log(regions=regions).clean) == regions, "a clean log")
    clean_bitmap = lab.disks.read("log", 0, BITMAP_BYTES)
    lab[1].power_off()
    wait_until(lambda: any("keeping a backup" in node.clogd_log() for node in lab.nodes[1:]), "the next log writer")
    assert "cannot keep a backup" not in lab[2].clogctl_run("status", mirror.name).out
    lab[3].start_fio(mirror.path, rw="randwrite", runtime=300, offset=WRITTEN_AT, size="4k")
    lab[3].start_await_writes(mirror.name, 10).wait(60)
    lab.power_off()
    lab.disks.write("log", 0, clean_bitmap)
    lab.disks.write("leg1", WRITTEN_AT, b"the last write has missed this leg")

    start_cluster(lab)
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    lab.assert_same("leg0", "leg1")
    assert copied(mirror) < regions
    mirror.remove()
    lab.power_off()     # the next scenario needs the usual IDs
