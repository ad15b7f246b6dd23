# SPDX-License-Identifier: GPL-2.0-or-later
"""A place that cannot be read, on the leg that has all data, costs that place only."""
import json
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import (ClusterMirror, assert_replicas_agree, die_writing_everywhere, fill_legs, stripes_for,
                              verify_on_another_node, wait_until)
from lablib.host.channel import Handle
from lablib.legs import ManagedMirror, helpers, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario

LEGS = ("leg0", "leg1", "leg2")
BLOCK = 4096
REGION_BLOCKS = 128                     # 512 KiB
BAD_REGION = 61
BAD_BLOCK = BAD_REGION * REGION_BLOCKS + 40
# Around the bad place, and in regions that nobody writes: a slow resync has not copied the last ones for long.
READ_BLOCKS = (BAD_BLOCK, BAD_BLOCK - 1, BAD_BLOCK + 1, BAD_REGION * REGION_BLOCKS,
               *range(25 * REGION_BLOCKS, BAD_BLOCK, 7 * REGION_BLOCKS), 110 * REGION_BLOCKS, 126 * REGION_BLOCKS)
STOP = "/run/lab/stop-reading"
# Compares blocks of a mirror with those of the disk below its first leg, again and again.
READ = """exec python3 -I - {arguments} <<'END'
import json, mmap, os, sys
mirror, disk, stop, *blocks = sys.argv[1:]
buffer = mmap.mmap(-1, 4096)
files = [os.open(name, os.O_RDONLY | os.O_DIRECT) for name in (mirror, disk)]
def read(file, block):
    os.preadv(file, [buffer], 4096 * int(block))
    return bytes(buffer)
seen = {{block: [0, 0, 0] for block in blocks}}
while not os.path.exists(stop):
    for block in blocks:
        try:
            seen[block][1 if read(files[0], block) == read(files[1], block) else 2] += 1
        except OSError:
            seen[block][0] += 1
print(json.dumps(seen))
END"""


def spoiled_table(node: Node) -> str:
    """The first leg's disk has a block that cannot be read or written."""
    bad, end = BAD_BLOCK * BLOCK // 512, node.device_sectors("leg0")
    after = bad + BLOCK // 512
    return (f"0 {bad} linear {node.device('leg0')} 0\n"
            f"{bad} {after - bad} error\n"
            f"{after} {end - after} linear {node.device('leg0')} {after}\n")


def spoil(node: Node) -> None:
    node.run(f"dmsetup create --noudevsync --noudevrules dleg0 <<'END' && dmsetup mknodes dleg0\n{spoiled_table(node)}END")


def prepare(lab: Lab, legs: Sequence[str]) -> None:
    fill_legs(lab, legs)
    start_daemons_anew(lab)
    lab.each(spoil)


class Readers:
    """On each node one compares what the mirror says with the first leg's disk."""

    def __init__(self, lab: Lab, mirror: ClusterMirror) -> None:
        self.lab = lab
        lab.each(lambda node: node.run(f"rm -f {STOP}"))
        self.handles = [self._start(node, mirror) for node in lab.nodes]

    @staticmethod
    def _start(node: Node, mirror: ClusterMirror) -> Handle:
        arguments = (mirror.path, node.device("leg0"), STOP, *READ_BLOCKS)
        return node.start(READ.format(arguments=" ".join(map(str, arguments))))

    def stop(self) -> set[int]:
        """The blocks that could not be read. Fails if there was ever other data."""
        self.lab.each(lambda node: node.run(f"touch {STOP}"))
        failed, wrong = set(), []
        for node, handle in zip(self.lab.nodes, self.handles):
            for block, (errors, _, others) in json.loads(handle.wait(60).out).items():
                failed |= {int(block)} if errors else set()
                wrong += [f"{node} read {others} times other data in block {block}"] if others else []
        assert not wrong, wrong
        return failed


def is_copied(mirror: ClusterMirror, regions_left: int) -> bool:
    status = mirror.status(mirror.nodes[0])
    return status["in_sync"] == status["regions"] - regions_left


@scenario(disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}, tags=("legs",), modules=("dm_zero",),
          timeout=300, variants={f"{speed}-{count}-legs": {"limit": limit, "legs": LEGS[:count]}
                                 for speed, limit in (("slow", "1M"), ("fast", "none")) for count in (2, 3)}, default=False)
def bad_sector_costs_itself_only(lab: Lab, limit: str, legs: Sequence[str]) -> None:
    """No node reads another leg's data there, all other regions get in sync, and a write heals it."""
    prepare(lab, legs)
    lab[1].clogctl("resync-limit", limit)
    mirror = ClusterMirror(lab, legs=["/dev/mapper/dleg0", *legs[1:]], words=["devices:5"]).create()
    readers = Readers(lab, mirror)
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    lab.note(f"before that, no node could always read {sorted(readers.stop())}")
    readers = Readers(lab, mirror)
    stripes = stripes_for(lab, mirror.path, size_mb=2)
    lab.each(lambda node: stripes[node.ident].write(node))
    verify_on_another_node(lab, stripes)
    lab[1].clogctl("resync-limit", "none")
    wait_until(lambda: is_copied(mirror, 1), "all other regions are in sync", 60)
    for node in lab.nodes:
        node.run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=4 seek={BAD_BLOCK + 10 * node.ident} oflag=direct")
    assert readers.stop() == {BAD_BLOCK}
    lab.each(lambda node: node.dm_undelay("dleg0", "leg0"))
    lab[2].run(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek={BAD_BLOCK} oflag=direct")
    mirror.wait_in_sync(120)
    verify_on_another_node(lab, stripes)
    mirror.remove()
    for leg in legs[1:]:
        lab.assert_same("leg0", leg)
    assert_replicas_agree(lab)


@scenario(tags=("legs",), modules=("dm_zero",), timeout=180, default=False)
def daemons_restart_beside_a_bad_sector(lab: Lab) -> None:
    """Their kernels have met it, and read no leg that lacks data while they meet new daemons."""
    prepare(lab, LEGS[:2])
    lab[1].clogctl("resync-limit", "1M")
    mirror = ClusterMirror(lab, legs=["/dev/mapper/dleg0", "leg1"], words=["devices:5"]).create()
    readers = Readers(lab, mirror)
    for node in lab.nodes:
        node.kill_clogd()
        start_daemon(node)
    wait_until(lambda: all(helpers(node) for node in lab.nodes), "reads go to the complete leg only", 60)
    readers.stop()
    lab[1].clogctl("resync-limit", "none")
    wait_until(lambda: is_copied(mirror, 1), "all other regions are in sync", 60)
    mirror.remove()


@scenario(nodes=3, tags=("legs",), modules=("dm_zero",), timeout=180, default=False)
def bad_sector_is_read_in_the_resync_after_a_crash(lab: Lab) -> None:
    """A table that was loaded meanwhile reads nothing from the first leg after that, until clogd reloads it."""
    reader, victim = lab[1], lab[3]
    fill_legs(lab)
    start_daemons_anew(lab)
    lab.each(lambda node: node.dm_linear("dleg0", "leg0"))
    mirror = ManagedMirror(lab, legs=["leg0", reader.device("leg1")]).create()
    wait_well(mirror)
    reader.clogctl("resync-limit", "256K")
    mirror.nodes = [reader, lab[2]]
    die_writing_everywhere(mirror, victim, mirror.nodes, share=1)
    mirror.reload_on(reader)
    reader.dm_reload("dleg0", spoiled_table(reader))
    reader.dm_resume("dleg0")

    def can_read(block: int) -> bool:
        return reader.run(f"dd if={mirror.path} of=/dev/null bs=4k count=1 skip={block} iflag=direct", check=False).status == 0

    assert not can_read(BAD_BLOCK), "its region is in sync already"
    wait_until(lambda: can_read(READ_BLOCKS[-1]), "other regions can be read")
    assert mirror.status(reader)["in_sync"] < BAD_REGION, "only the resync has made them readable"
    reader.dm_undelay("dleg0", "leg0")
    reader.clogctl("resync-limit", "none")
    wait_well(mirror)
    mirror.end()
