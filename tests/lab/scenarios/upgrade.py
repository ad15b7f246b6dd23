# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster is upgraded node by node from a released version, and goes back (docs/upgrade.md)."""
import os
import shutil
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Stripe, assert_replicas_agree, fill_legs, wait_until
from lablib.host.channel import SIGKILL
from lablib.legs import (LEGS, ManagedMirror, copied, fail_disk, lasting_state, leg_of, mend_disk, take_back,
                         wait_degraded, wait_well)
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.clogd import SIGTERM
from lablib.host.cache import run_tool
from lablib.programs.kernel_module import build_module, load_module
from lablib.programs.released import RELEASES, SOURCE, TODAY, released
from lablib.scenario import scenario

TAGS = ("upgrade",)
FIRST_WRITES = "--mark-ahead 0 --window 16"     # nearly every write is a first one, so that nodes use their slots
REGIONS = 4096      # small ones, for the same reason
WRITES = 50         # of each node, between two steps: the mirrors go on
SLOT_WRITES = 30


def variants(releases: Sequence[str]) -> dict[str, dict]:
    return {release: {"release": release} for release in releases}


def start_version(node: Node, version: str, options: str = "") -> None:
    """As Node.start_clogd; of any version. What it saves outlives the node's power."""
    node.start_clogd(options, f"STATE_DIRECTORY={lasting_state(node)}", version=version)


def await_slot_writes(mirror: ClusterMirror, nodes: Sequence[Node]) -> None:
    def count(node: Node) -> int:
        return mirror.status(node)["counters"]["slot_writes"]

    wanted = {node: count(node) + SLOT_WRITES for node in nodes}
    wait_until(lambda: all(count(node) >= wanted[node] for node in nodes), f"{nodes} use their slots", 60)


class VersionMirror(ManagedMirror):
    """Its table is from the clogctl of that version. Its legs can be made to fail."""

    def __init__(self, lab: Lab, version: str) -> None:
        super().__init__(lab)
        self.clogctl = lab[1].binary("clogctl", version)
        lab.each(lambda node: [node.dm_linear(f"d{leg}", leg) for leg in LEGS])

    def create_on(self, node: Node) -> None:
        words = [self.clogctl, *self.table_words(node), f"--region-size={self.lab.disks.sizes['leg0'] // REGIONS // 512}"]
        node.dm_create(self.name, node.run(" ".join(words)).out.strip())


class Upgrade:
    """A cluster whose nodes are at different versions, and write all the time."""

    def __init__(self, mirror: ClusterMirror, version: str, options: str = "", size_mb: int = 2) -> None:
        self.lab = lab = mirror.lab
        self.version = dict.fromkeys(lab.nodes, version)
        self.options = options
        released(version)
        for node in lab.nodes:
            shutil.rmtree(lasting_state(node))
        lab.each(self.start)
        self.mirror = mirror.create()
        self.loads = start_loads(lab.nodes, self.mirror.path, size_mb)

    def start(self, node: Node) -> None:
        start_version(node, self.version[node], self.options)

    def replace(self, node: Node, version: str, signal: int = SIGTERM) -> None:
        """As a package does it: the daemon is stopped under live mirrors, and the next one started. Or it is killed."""
        started = time.monotonic()
        status = node.kill_clogd(signal).status
        assert status == (0 if signal == SIGTERM else -signal), f"{node}: {self.version[node]} clogd: status {status}"
        self.version[node] = version
        self.start(node)
        self.mirror.wait_active(node)
        self.lab.note(f"{node} has the clogd of {version}, active after {time.monotonic() - started:.1f} s")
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
        self.start(node)
        self.mirror.create_on(node)
        self.mirror.wait_active(node)
        self.loads[node.ident - 1] = VerifiedLoad(node, self.mirror.path, 20 * (node.ident - 1)).start()
        self.go_on()

    def kill(self, nodes: Sequence[Node]) -> None:
        """Their daemons die, all at once."""
        self.lab.each(Node.kill_clogd, nodes)
        self.lab.each(self.start, nodes)
        self.go_on()

    def end(self) -> None:
        stop_loads(self.loads)
        self.mirror.wait_in_sync()
        assert_replicas_agree(self.lab)
        self.mirror.remove()
        self.lab.assert_same("leg0", "leg1")


@scenario(tags=TAGS, timeout=400, variants=variants(RELEASES), only_in_full=RELEASES[:-1])
def cluster_is_upgraded_and_goes_back(lab: Lab, release: str) -> None:
    """Node by node under verified writes, with suspends, copies and deaths while versions are mixed: nothing is lost."""
    fill_legs(lab)
    first, second, third = lab.nodes
    upgrade = Upgrade(ClusterMirror(lab), release)
    for version in (TODAY, release):
        upgrade.replace(first, version)
        upgrade.suspend()
        upgrade.lose(third)
        upgrade.replace(second, version, SIGKILL)
        upgrade.copy_all()
        upgrade.kill([first, third])
        upgrade.replace(third, version)
    upgrade.end()


@scenario(tags=TAGS, timeout=400, variants=variants(RELEASES), default=False)
def upgrade_with_a_failed_leg_and_slots(lab: Lab, release: str) -> None:
    """Up and down again under verified writes. Each way, a leg fails and returns while versions are mixed and use slots."""
    first, second, third = lab.nodes
    fill_legs(lab)
    mirror = VersionMirror(lab, release)
    upgrade = Upgrade(mirror, release, FIRST_WRITES, size_mb=4)
    wait_well(mirror)
    for version, number in ((TODAY, 2), (release, 1)):
        upgrade.replace(first, version)
        await_slot_writes(mirror, lab.nodes)
        fail_disk(lab, LEGS[number - 1])
        wait_degraded(mirror)
        # Its successor reads what the other version has saved about the legs.
        upgrade.replace(second, version)
        assert all(leg_of(mirror, node, number)["state"] == "not in use" for node in lab.nodes)
        mend_disk(lab, LEGS[number - 1])
        take_back(mirror, third, number)
        # Daemons of the other version read its slot.
        await_slot_writes(mirror, [third])
        upgrade.replace(third, version, SIGKILL)
    upgrade.end()


def upgrade_without_power(lab: Lab) -> ManagedMirror:
    lab.boot()
    lab.each(lambda node: start_version(node, TODAY))
    return VersionMirror(lab, TODAY).create()


@scenario(tags=TAGS, timeout=400, variants=variants(RELEASES), default=False)
def upgrade_after_a_crash_with_slots(lab: Lab, release: str) -> None:
    """Today's daemons read the slots that the release has written, and need not resync everything."""
    fill_legs(lab)
    mirror = VersionMirror(lab, release)
    Upgrade(mirror, release, FIRST_WRITES, size_mb=4)
    await_slot_writes(mirror, lab.nodes)
    lab.each(Node.power_off)
    assert lab.read_log(regions=REGIONS).region_count == 0, "the slots count"

    mirror = upgrade_without_power(lab)
    mirror.wait_in_sync()
    assert 0 < copied(mirror) < REGIONS // 2, copied(mirror)
    mirror.end()


@scenario(tags=TAGS, timeout=400, variants=variants(RELEASES), default=False)
def upgrade_after_a_crash_with_a_failed_leg(lab: Lab, release: str) -> None:
    """The first leg lacks data. Today's daemons learn that from what the release has stored."""
    fill_legs(lab)
    mirror = VersionMirror(lab, release)
    Upgrade(mirror, release, FIRST_WRITES, size_mb=4)
    wait_well(mirror)
    fail_disk(lab, "leg0")
    wait_degraded(mirror)
    missed = Stripe(mirror.path, 1, 10, 4)
    missed.write(lab[1])
    lab.each(Node.power_off)

    mirror = upgrade_without_power(lab)
    lab.each(missed.verify)
    take_back(mirror, lab[1], 1)
    missed.verify(lab[2])
    mirror.end()


def load_released_module(lab: Lab, release: str) -> None:
    sources = lab.rundir.file(f"sources-{release}")
    run_tool([SOURCE, release, sources])
    module = build_module(lab, os.path.join(sources, "module"), f"dm-log-clogd-{release}")
    lab.each(lambda node: node.run(f"! grep -q ^dm_log_clogd /proc/modules || rmmod dm_log_clogd; insmod {module}"))


@scenario(tags=(*TAGS, "module"), timeout=400, variants=variants(RELEASES), only_in_full=RELEASES[:-1])
def released_module_works_with_todays_daemon(lab: Lab, release: str) -> None:
    """A module stays loaded when the package is upgraded: verified writes, restarts of the daemon, a suspend, a resync."""
    load_released_module(lab, release)
    fill_legs(lab)
    upgrade = Upgrade(ClusterMirror(lab, kernel_log="clogd"), release)
    assert upgrade.mirror.status(lab[1])["kernel_log"] == "clogd"
    for node in lab.nodes:
        upgrade.replace(node, TODAY)
    upgrade.suspend()
    upgrade.copy_all()
    upgrade.kill([lab[1]])
    upgrade.end()
    lab.each(lambda node: node.run("rmmod dm_log_clogd"))
    if lab.kernel_log == "clogd":
        load_module(lab, lab.nodes)
