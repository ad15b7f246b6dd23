# SPDX-License-Identifier: GPL-2.0-or-later
"""How much is copied to a leg that returns."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.legs import SOON, ManagedMirror, copied, fail_disk, mend_disk, prepare, wait_well
from lablib.node import Node
from lablib.scenario import scenario

STREAM_MB = 8
STREAM_REGIONS = 2 * STREAM_MB


def write_stream(node: Node, mirror: ManagedMirror, offset_mb: int) -> None:
    node.run(f"dd if=/dev/urandom of={mirror.path} bs=512K count={STREAM_REGIONS} seek={2 * offset_mb} "
             "iflag=fullblock oflag=direct")


@scenario(tags=("legs",), disks={"leg0": "64M", "leg1": "64M", "log": "1M"}, modules=("dm_zero",), timeout=120, default=False)
def leg_that_fails_with_the_log_gets_what_it_missed(lab: Lab) -> None:
    """Sequential writes just before and during the outage. The regions that clogd would mark ahead of them are not copied."""
    prepare(lab, options=SOON)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = ManagedMirror(lab, logdev="/dev/mapper/dlog").create()
    wait_well(mirror)
    wait_until(lambda: mirror.status(lab[1])["dirty"] == 0, "the first copy is flushed")
    before = copied(mirror)
    write_stream(lab[2], mirror, 0)
    fail_disk(lab, "leg1")
    fail_disk(lab, "log")
    write_stream(lab[1], mirror, 32)
    assert lab.compare("leg0", "leg1"), "the leg has missed nothing: this proves nothing"
    mend_disk(lab, "leg1")
    mend_disk(lab, "log")
    wait_well(mirror)
    count = copied(mirror) - before
    lab.note(f"{count} regions copied, {2 * STREAM_REGIONS} written")
    assert STREAM_REGIONS <= count <= 2 * STREAM_REGIONS, count
    mirror.end()
