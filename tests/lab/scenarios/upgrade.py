# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster is upgraded node by node from the released version, and goes back (docs/upgrade.md).

The released daemons are built from their own sources, once a machine; tests/released/source says where these are from.
"""
import os
import shutil
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, assert_replicas_agree, fill_legs
from lablib.host.channel import SIGKILL
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.clogd import LOG_LINE, SIGTERM
from lablib.programs.debian import RELEASE, made_once, run_tool
from lablib.scenario import scenario

SOURCE = os.path.join(os.path.dirname(__file__), "../../released/source")
PROGRAMS = ("clogd", "clogctl")
TODAY, RELEASED = "today's", "released"
WRITES = 50         # of each node, between two steps: the mirrors go on


def released() -> str:
    """The directory of the released programs; makes it where it is missing, in a minute."""
    commit = run_tool([SOURCE, "--commit"]).strip()
    return made_once(f"clogd-{commit}-{RELEASE}", _make)


def _make(path: str) -> None:
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    run_tool([SOURCE, part])
    run_tool(["sh", "-c", "./autogen.sh && ./configure"], part)
    run_tool(["make", f"-j{os.cpu_count()}", *PROGRAMS], part)
    os.mkdir(path + ".new")
    for program in PROGRAMS:
        os.rename(os.path.join(part, program), os.path.join(path + ".new", program))
    os.rename(path + ".new", path)
    shutil.rmtree(part)


def start_version(node: Node, version: str) -> None:
    """As Node.start_clogd; of either version."""
    if version == TODAY:
        node.start_clogd()
        return
    node.clogd_signalled = False
    node.clogd = node.start(f"exec {released()}/clogd -f >{LOG_LINE} 2>&1")
    node.wait_clogd()


class Upgrade:
    """A cluster whose nodes are at different versions, and write all the time."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.version = dict.fromkeys(lab.nodes, RELEASED)
        lab.each(lambda node: start_version(node, RELEASED))
        self.mirror = ClusterMirror(lab).create()
        self.loads = start_loads(lab.nodes, self.mirror.path)

    def replace(self, node: Node, version: str, signal: int = SIGTERM) -> None:
        """As a package does it: the daemon is stopped under live mirrors, and the next one started. Or it is killed."""
        started = time.monotonic()
        status = node.kill_clogd(signal).status
        assert status == (0 if signal == SIGTERM else -signal), f"{node}: {self.version[node]} clogd: status {status}"
        start_version(node, version)
        self.mirror.wait_active(node)
        self.version[node] = version
        self.lab.note(f"{node} has {version} clogd, active after {time.monotonic() - started:.1f} s")
        self.go_on()

    def go_on(self) -> None:
        """All write, and those that know the same say the same."""
        await_more_writes(self.loads, WRITES)

    def suspend(self) -> None:
        """On all nodes, and on again."""
        self.mirror.suspend()
        self.mirror.resume()
        self.go_on()

    def copy_all(self) -> None:
        """The word `sync` makes all nodes forget what is in sync."""
        self.mirror.reload(words=["sync"])
        self.go_on()
        self.mirror.reload(words=[])
        self.go_on()

    def lose(self, node: Node) -> None:
        """It loses power while it writes: the others copy what it had marked. Then it is back, with its version."""
        node.power_off()
        survivors = [load for load in self.loads if load.node != node]
        await_more_writes(survivors, WRITES)
        for load in survivors:
            load.node.wait_in_sync(self.mirror.name)
        self.lab.boot()
        start_version(node, self.version[node])
        self.mirror.create_on(node)
        self.mirror.wait_active(node)
        self.loads[node.ident - 1] = VerifiedLoad(node, self.mirror.path, 20 * (node.ident - 1)).start()
        self.go_on()

    def kill(self, nodes: Sequence[Node]) -> None:
        """Their daemons die, all at once."""
        self.lab.each(Node.kill_clogd, nodes)
        self.lab.each(lambda node: start_version(node, self.version[node]), nodes)
        self.go_on()

    def end(self) -> None:
        stop_loads(self.loads)
        self.mirror.wait_in_sync()
        assert_replicas_agree(self.lab)
        self.mirror.remove()
        self.lab.assert_same("leg0", "leg1")


@scenario(tags=("upgrade",), timeout=400)
def cluster_is_upgraded_and_goes_back(lab: Lab) -> None:
    """Node by node under verified writes, with suspends, copies and deaths while versions are mixed: nothing is lost."""
    fill_legs(lab)
    first, second, third = lab.nodes
    upgrade = Upgrade(lab)
    for version in (TODAY, RELEASED):
        upgrade.replace(first, version)
        upgrade.suspend()
        upgrade.lose(third)
        upgrade.replace(second, version, SIGKILL)
        upgrade.copy_all()
        upgrade.kill([first, third])
        upgrade.replace(third, version)
    upgrade.end()
