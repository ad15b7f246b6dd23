# SPDX-License-Identifier: GPL-2.0-or-later
"""All nodes write and read one mirror, and note each acknowledged write on another disk. node/ledger.c has the rules."""
import array
from typing import Sequence

from .host.channel import Handle
from .labelled import DATA_OFFSET, MB, LabelledMirror
from .node import Node
from .programs.stripe import node_program

DISK = "ledger"
BLOCK_BYTES, SECTOR_BYTES = 4096, 512
STOP_FILE = "/run/lab/stop-ledger"
STOP_S = 120


def versions(data: bytes, block: int) -> set[int]:
    words = set(array.array("Q", data))
    assert all(word == 0 or word >> 32 == block for word in words), f"block {block} has foreign data"
    return {word & 0xffffffff for word in words}


class Ledger:
    def __init__(self, mirror: LabelledMirror, size_mb: int, seed: int) -> None:
        """Of the first megabytes of a mirror that has only zeros there."""
        self.mirror = mirror
        self.lab = mirror.lab
        self.blocks = size_mb * MB // BLOCK_BYTES
        self.seed = seed
        self.loads: dict[Node, Handle] = {}
        self.writes = self.reads = 0    # of the loads that were stopped

    def start(self, node: Node, starts_mirror: bool = True) -> None:
        """As soon as the node has the mirror, which it tries to start again and again, or else waits for."""
        self.seed += 1
        program = node_program(self.lab.rundir, "ledger")
        node.run(f"rm -f {STOP_FILE}", STOP_S)
        ready = f"{node.binary('clogctl')} up --local {self.mirror.name} >&2" if starts_mirror else f"[ -e {self.mirror.path} ]"
        self.loads[node] = node.start(
            f"until {ready}; do sleep 2; done\n"
            f"exec {program} {self.mirror.path} {node.device(DISK)} {self.blocks} {node.ident} {len(self.mirror.nodes)} "
            f"{self.seed} {STOP_FILE}")

    def stop(self, node: Node) -> None:
        node.run(f"touch {STOP_FILE}", STOP_S)
        self.loads[node].wait(STOP_S, check=False)
        self.assert_no_findings()
        writes, reads = map(int, self.loads.pop(node).result.out.split())
        self.writes += writes
        self.reads += reads

    def assert_no_findings(self) -> None:
        """Also of a node that has lost its power since."""
        for node, load in list(self.loads.items()):
            assert not load.result or load.result.status == 0, f"{node}: {load.result.err.splitlines()[-1:]}"

    def assert_legs_agree(self, legs: Sequence[str], size_bytes: int, offset: int = MB + DATA_OFFSET) -> None:
        """Read by the host, while nobody writes: these disks are identical, and have all acknowledged writes."""
        for leg in legs[1:]:
            differing = [at // BLOCK_BYTES for at in self.lab.disks.differences(legs[0], leg, size_bytes, offset)]
            assert not differing, f"the legs differ: {legs[0]} and {leg}, in {len(differing)} blocks: {differing[:8]}"
        first = self.lab.disks.read(legs[0], offset, size_bytes)
        ledger = self.lab.disks.read(DISK)
        for block in range(self.blocks):
            acknowledged = min(versions(ledger[block * SECTOR_BYTES:(block + 1) * SECTOR_BYTES], block))
            found = min(versions(first[block * BLOCK_BYTES:(block + 1) * BLOCK_BYTES], block))
            assert found >= acknowledged, f"a write is lost: block {block} has version {found}, not {acknowledged}"
