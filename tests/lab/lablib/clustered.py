# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror that several nodes have at once, and what must be true of it."""
import json
import random
import time
from typing import Callable, Sequence

from .cluster import Lab
from .host.errors import LabTimeout
from .host.patience import deadline, limit, nap
from .node import Node
from .programs.clogd import NO_DAEMON
from .programs.fio import FioHandle
from .programs.stripe import DEPTH, PATTERN_BASE, stripe_command

AGREE_TIMEOUT_S = 20
AGREE_POLL_S = 0.1
LONGEST_NAP_S = 0.5
SLOTS_REST_S = 10       # a new daemon uses no slot for so long
SECTORS_PER_MB = 2048
NOISE_BYTES = 16 << 20
STREAM = {"rw": "randwrite", "bs": "4k", "ioengine": "libaio", "iodepth": DEPTH, "verify": "pattern", "do_verify": 0,
          "verify_state_save": 0}
STRIPE_TIMEOUT_S = 120
START_TIMEOUT_S = 120


class ClusterMirror:
    """The same table on several nodes. `options` are those of Node.mirror_line."""

    is_labelled = False

    def __init__(self, lab: Lab, name: str = "m", uuid: str = "", nodes: Sequence[Node] | None = None, **options) -> None:
        self.lab = lab
        self.name = name
        self.uuid = uuid or f"lab-{name}"
        self.nodes = list(nodes or lab.nodes)
        self.options = options
        self.path = f"/dev/mapper/{name}"

    def create(self) -> "ClusterMirror":
        """On all its nodes at the same time."""
        self.lab.each(self.create_on, self.nodes)
        return self

    def create_on(self, node: Node) -> None:
        node.mirror_create(self.name, self.uuid, **self.options)

    def remove(self) -> None:
        self.lab.each(self.remove_on, self.nodes)

    def remove_on(self, node: Node) -> None:
        node.dm_remove_mirror(self.name)

    def suspend(self, flush: bool = True) -> None:
        self.lab.each(lambda node: node.dm_suspend(self.name, flush), self.nodes)

    def resume(self) -> None:
        self.lab.each(lambda node: node.dm_resume(self.name), self.nodes)

    def reload(self, flush: bool = True, **changes) -> None:
        """As LVM does it: the new table is loaded everywhere, then all suspend, then all resume."""
        self.options |= changes
        self.lab.each(lambda node: node.dm_reload(self.name, node.mirror_line(self.uuid, **self.options)), self.nodes)
        self.suspend(flush)
        self.resume()

    def wait_in_sync(self, timeout: float = 60) -> None:
        """Until every node's kernel says so."""
        for node in self.nodes:
            node.wait_in_sync(self.name, timeout)

    def wait_active(self, node: Node) -> None:
        """What an administrator waits for after a daemon's restart, before the next node."""
        def is_active() -> bool:
            status = self.status(node)
            return status["state"] == "active" and node.ident in status["active_on"]

        wait_until(is_active, f"{self.name} is active on {node}", 60)

    def assert_equal_legs(self, node: Node | None = None) -> None:
        """As `clogctl verify` sees them while the mirror is in use; Lab.assert_same() sees them from outside."""
        status, said = (node or self.nodes[0]).verify(self.name)
        assert status == 0 and said["finished"] and not said["places"], said

    def end(self) -> None:
        """Its two legs are the same: as `clogctl verify` sees them in use, and as they are when it is removed."""
        self.assert_equal_legs()
        self.remove()
        self.lab.assert_same("leg0", "leg1")

    def status(self, node: Node) -> dict:
        """What clogctl says of this log on a node."""
        return next(log for log in node.clogctl("status", "--json")["logs"] if log["uuid"] == self.uuid)


def start_daemons(lab: Lab, args: str = "") -> None:
    lab.each(lambda node: node.start_clogd(args))


def fill_legs(lab: Lab, legs: Sequence[str] = ("leg0", "leg1")) -> None:
    """Different noise on each leg: equal legs are then the work of a recovery, not of luck. While no node runs them."""
    for leg in legs:
        noise = random.Random(leg)
        for offset in range(0, lab.disks.sizes[leg], NOISE_BYTES):
            lab.disks.write(leg, offset, noise.randbytes(min(NOISE_BYTES, lab.disks.sizes[leg] - offset)))


def assert_replicas_agree(lab: Lab, nodes: Sequence[Node] | None = None) -> None:
    """At the same position, daemons have the same digest, of everything and of each log.

    Nodes are asked one after the other, so what is under way must come to rest first: marks that are
    retained end after some seconds.
    """
    nodes = list(nodes or lab.nodes)
    until = deadline(AGREE_TIMEOUT_S)
    while True:
        seen = [node.clogctl("status", "--json", "--digests") for node in nodes]
        positions = [status["node"]["position"] for status in seen]
        if len(set(positions)) == 1:
            break
        if time.monotonic() > until:
            raise LabTimeout(f"{nodes} are at positions {positions} after {AGREE_TIMEOUT_S} s")
        nap(AGREE_POLL_S)
    digests = [(status["node"]["digest"], {log["uuid"]: log["digest"] for log in status["logs"]}) for status in seen]
    assert all(digest == digests[0] for digest in digests), f"replicas differ at position {positions[0]}: {digests}"


def blocks_of(node: Node, size_mb: int) -> dict[str, str]:
    """fio's options for random writes of a node among others, in the same regions but in blocks of its own: nobody says
    which of two writes to one block at one time is the last, and each leg may see it otherwise."""
    return {"rw": "randwrite", "bs": "4k", "blockalign": "16k", "offset": f"{4 * node.ident}k",
            "size": f"{1024 * size_mb - 16}k"}


class Stripe:
    """A part of a mirror that is written by one node and can be verified by any. `path` may name several mirrors, with
    colons between them, which then share the size."""

    def __init__(self, path: str, number: int, offset_mb: int, size_mb: int) -> None:
        self.path, self.number, self.offset_mb, self.size_mb = path, number, offset_mb, size_mb

    def start_write(self, node: Node, **options) -> FioHandle:
        """Each block gets the stripe's number and its own offset. `options` are fio's."""
        return node.start_fio(self.path, **STREAM | {"offset": f"{self.offset_mb}M", "size": f"{self.size_mb}M",
                                                     "verify_pattern": f"0x{PATTERN_BASE + self.number:08x}%o"} | options)

    def write(self, node: Node) -> None:
        self._run(node, "write")

    def verify(self, node: Node) -> None:
        """Read with O_DIRECT; a block that is not as written fails."""
        self._run(node, "verify")

    def _run(self, node: Node, action: str) -> None:
        paths = self.path.split(":")
        for path in paths:
            node.run(stripe_command(node.lab.rundir, action, path, self.offset_mb, self.size_mb // len(paths), self.number),
                     STRIPE_TIMEOUT_S)


def stripes_for(lab: Lab, path: str, size_mb: int, at_mb: Callable[[int], int] = lambda ident: 20 * (ident - 1),
                first_number: int = 0) -> dict[int, Stripe]:
    """A stripe for each node, by the node's id."""
    return {node.ident: Stripe(path, first_number + node.ident, at_mb(node.ident), size_mb) for node in lab.nodes}


def verify_on_another_node(lab: Lab, stripes: dict[int, Stripe]) -> None:
    """The stripe of each node is read by the next node."""
    def verify(node: Node) -> None:
        stripes[node.ident % lab.node_count + 1].verify(node)

    lab.each(verify)


class Gate:
    """A device above a disk, of the same name on every node, that holds all I/O while it is closed."""

    def __init__(self, node: Node, disk: str) -> None:
        self.node = node
        self.name = f"gate-{disk}"
        self.path = node.dm_linear(self.name, disk)

    def close(self) -> "Gate":
        self.node.dm_suspend(self.name, flush=False)
        return self

    def open(self) -> None:
        self.node.dm_resume(self.name)


def wait_until(is_so: Callable[[], bool], what: str, timeout: float = 30) -> None:
    until = deadline(timeout)
    while True:
        began = time.monotonic()
        if is_so():
            return
        if time.monotonic() > until:
            raise LabTimeout(f"not within {timeout} s: {what}")
        # Looking takes processor time from what is waited for.
        time.sleep(max(limit(AGREE_POLL_S), min(time.monotonic() - began, LONGEST_NAP_S)))


def _status(node: Node, name: str) -> dict:
    """Nothing where there is no daemon yet, or it does not know the mirror."""
    result = node.clogctl_run("status", "--json")
    logs = [] if result.status == NO_DAEMON else json.loads(result.out)["logs"]
    return next((log for log in logs if log["name"] == name), {})


def wait_in_use(lab: Lab, name: str, idents: list[int]) -> None:
    """Until it is, on these nodes, and all in sync."""
    def is_so() -> bool:
        logs = [_status(lab[ident], name) for ident in idents]
        return all(log.get("active_on") == idents and log["in_sync"] == log["regions"] for log in logs)

    wait_until(is_so, f"{name} in use on {idents}", START_TIMEOUT_S)


def out_of_sync(mirror: ClusterMirror, node: Node) -> int:
    status = mirror.status(node)
    return int(status["regions"] - status["in_sync"])


def die_writing_everywhere(mirror: ClusterMirror, victim: Node, survivors: Sequence[Node], share: float = 0.9) -> None:
    """The victim loses power when that share of the regions is dirty. Returns when the resync has begun."""
    endless_s = 600
    victim.start_fio(mirror.path, rw="randwrite", numjobs=8, norandommap=1, runtime=endless_s)
    wait_until(lambda: (status := mirror.status(victim))["retained"] >= share * status["regions"], "the regions are dirty", 60)
    victim.power_off()
    mirror.lab.wait_quorate([node.ident for node in survivors])
    wait_until(lambda: out_of_sync(mirror, survivors[0]) > 0, "the resync begins")
