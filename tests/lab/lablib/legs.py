# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror whose disks clogd takes out of use when they fail, and back when they work again."""
import json
import os
from typing import Callable, Sequence

from .cluster import Lab
from .clustered import ClusterMirror, fill_legs, wait_until
from .host.channel import Handle
from .node import Node

LEGS = ("leg0", "leg1")
# For scenarios that wait for these times in every round. The demo and the agent's scenarios have the defaults.
RETURN_AFTER_S = 5
SPARE_AFTER_S = 10
SOON = f"--return-after {RETURN_AFTER_S}s --spare-after {SPARE_AFTER_S}s"
TAKEN_BACK_S = RETURN_AFTER_S + 5       # with SOON a disk would be by then: clogd looks at it every five seconds


def passing_state(_node: Node) -> str:
    """Where a node's daemon saves which legs are in use: gone with the node's power."""
    return "/var/log"


def lasting_state(node: Node) -> str:
    """A directory of the host, for nodes that lose their power and come back."""
    os.makedirs(node.lasting_state, exist_ok=True)
    return node.lasting_state


def start_daemon(node: Node, state: Callable[[Node], str] = passing_state, options: str = "") -> None:
    node.start_clogd(f"--replace-legs on {options}", env=f"STATE_DIRECTORY={state(node)}")


def start_daemons_anew(lab: Lab, state: Callable[[Node], str] = passing_state, options: str = "") -> None:
    """They know nothing of a mirror of the same name, on which a leg may have been missing."""
    lab.each(lambda node: node.run(f"rm -rf {state(node)}/legs"))
    lab.each(lambda node: start_daemon(node, state, options))


def prepare(lab: Lab, legs: Sequence[str] = LEGS, state: Callable[[Node], str] = passing_state, options: str = "",
            wwids: bool = False) -> None:
    """Legs that can be made to fail on each node, as "d" and their name. Without `wwids` they have no identity."""
    fill_legs(lab, legs)
    start_daemons_anew(lab, state, options)
    for leg in legs:
        lab.each(lambda node, leg=leg: (node.dm_lun if wwids else node.dm_linear)(f"d{leg}", leg))


class ManagedMirror(ClusterMirror):
    """Made as an administrator does, with a table from clogctl: a leg that has all data comes first."""

    def __init__(self, lab: Lab, name: str = "m", uuid: str = "", legs: Sequence[str] = LEGS, logdev: str = "log",
                 spares: Sequence[str] = (), devices_id: int = 5, size_mb: int = 0) -> None:
        """Legs and spares are disks that were prepared, or paths. Without `logdev` the log is in memory."""
        super().__init__(lab, name, uuid)
        self.legs, self.spares = ([disk if disk.startswith("/") else f"/dev/mapper/d{disk}" for disk in disks]
                                  for disks in (legs, spares))
        self.logdev = logdev
        self.devices_id = devices_id
        self.size_mb = size_mb      # 0: that of the legs

    def table_words(self, node: Node) -> list[str]:
        """What clogctl is asked."""
        log = ["--log", node.device(self.logdev)] if self.logdev else []
        size = ["--size", f"{self.size_mb}M"] if self.size_mb else []
        return ["table", "--uuid", self.uuid, "--devices-id", str(self.devices_id), *log, *size,
                *(word for spare in self.spares for word in ("--spare", spare)), *self.legs]

    def create_on(self, node: Node) -> None:
        node.dm_create(self.name, node.clogctl(*self.table_words(node)).strip())

    def reload_on(self, node: Node) -> None:
        """As the manual says, whatever clogd is doing to the mirror."""
        node.dm_reload(self.name, node.clogctl(*self.table_words(node)).strip())
        node.run(f"dmsetup suspend --noflush --nolockfs {self.name}")
        node.dm_resume(self.name)


def copied(mirror: ClusterMirror, nodes: Sequence[Node] | None = None) -> int:
    """Regions, since the daemons have started."""
    return sum(mirror.status(node)["counters"]["regions_recovered"] for node in nodes or mirror.nodes)


def helpers(node: Node) -> list[str]:
    """The devices that clogd has made beside the mirror."""
    return [name for name in node.dm_names() if "-clogd-" in name]


def leg_of(mirror: ClusterMirror, node: Node, number: int) -> dict:
    return mirror.status(node)["legs"][number - 1]


def wait_degraded(mirror: ClusterMirror, nodes: Sequence[Node] | None = None) -> None:
    """Until the nodes go on without the disk that fails."""
    wait_until(lambda: all(mirror.status(node)["degraded"] for node in nodes or mirror.nodes), "the disk is out of use", 60)


def _is_well(node: Node) -> bool:
    """The exit status is 0 a moment before the end of a resync is recorded. Until then the first leg must not fail."""
    told = node.clogctl_run("status", "--json")
    return told.status == 0 and not any(log.get("resync_finishing") for log in json.loads(told.out)["logs"])


def wait_well(mirror: ClusterMirror, timeout: float = 120) -> None:
    """Until all disks are in use and have all data, and the mirror is as it was made."""
    wait_until(lambda: (mirror.is_labelled or not any(helpers(node) for node in mirror.nodes))
               and all(_is_well(node) for node in mirror.nodes), "all disks have all", timeout)


def fail_disk(lab: Lab, disk: str, nodes: Sequence[Node] | None = None) -> None:
    """A disk that was prepared fails on these nodes, at the same time."""
    lab.each(lambda node: node.dm_fail(f"d{disk}"), nodes)


def mend_disk(lab: Lab, disk: str, nodes: Sequence[Node] | None = None) -> None:
    lab.each(lambda node: node.dm_undelay(f"d{disk}", disk), nodes)


def take_back(mirror: ClusterMirror, node: Node, number: int) -> None:
    """Nobody waits until a leg that works again has done so for long."""
    told = node.clogctl_run("leg", mirror.name, "return", str(number), timeout=60)
    assert told.status == 0 and "in use again" in told.out, told
    wait_well(mirror)


def hold_lock(node: Node, name: str) -> Handle:
    """Meanwhile the node neither votes for a redefinition nor changes its table."""
    node.run("rm -f /run/lab/locked")
    holder = node.start(f"exec flock /run/clogd/{name}.lock sh -c 'touch /run/lab/locked; exec sleep 600'")
    node.run("until [ -e /run/lab/locked ]; do sleep 0.1; done")
    return holder
