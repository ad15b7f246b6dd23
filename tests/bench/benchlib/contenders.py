# SPDX-License-Identifier: GPL-2.0-or-later
"""Mirrors of the same two legs, made, copied and removed by the same calls: clogd's, and what people could use instead."""
import os
import re
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SLOTS_REST_S, ClusterMirror, wait_until
from lablib.labelled import LabelledMirror, must
from lablib.legs import LEGS, start_daemon
from lablib.node import Node
from lablib.programs.cmirrord import Cmirrord
from lablib.programs.dm import UDEVLESS
from lablib.programs.gfs2 import CLUSTER
from lablib.programs.kernel_module import load_module, load_target, unload_module, unload_target

PATHS = tuple(f"/dev/mapper/bench-{leg}" for leg in LEGS)
RIVAL_PATHS = tuple(f"/dev/mapper/rival-{leg}" for leg in LEGS)
MODULES = ("dm-zero",)                  # clogd uses it while a leg is missing
SETTLE_S = 3                            # until the slot of a dead node is read
READINGS = 5


def make_legs(node: Node, write_ms: int) -> None:
    """Devices above the disks: slow for writes, or not, and able to fail."""
    for leg in LEGS:
        if write_ms:
            node.dm_delay(f"bench-{leg}", leg, write_ms=write_ms)
        else:
            node.dm_linear(f"bench-{leg}", leg)


def make_wide_legs(node: Node, size_mb: int, paths: Sequence[str]) -> None:
    """Larger than memory: only the beginning, where the logs and bitmaps are, keeps what is written. That is the first half
    of a disk for PATHS, and the second for RIVAL_PATHS."""
    for leg, path in zip(LEGS, paths):
        kept = node.device_sectors(leg) // 2
        first = 0 if paths == PATHS else kept
        node.dm_create(os.path.basename(path),
                       f"0 {kept} linear {node.device(leg)} {first}\n{kept} {size_mb * 2048 - kept} zero")


def remove_legs(node: Node, paths: Sequence[str] = PATHS) -> None:
    """After the mirror: clogd removes what it had put below it some seconds later."""
    for path in paths:
        # By its name: where udev runs, it removes the link to a device that fails.
        remove = f"dmsetup remove {UDEVLESS} {os.path.basename(path)} && rm -f {path}"
        wait_until(lambda command=remove: node.run(command, check=False).status == 0, f"{path} is not in use", 60)


class Contender:
    name = ""
    label = ""
    idents: Sequence[int] = (1, 2, 3)   # of the nodes that have the mirror
    goes_on_without_a_leg = True        # with no help
    parts: Sequence[str] = ("hot", "reading", "wide", "first-copy", "copying")   # of contest.PARTS, in which it is measured
    widest_gb = 1024                    # that each node writes in the part "wide"
    kernel_log = "userspace"            # "clogd": the module dm-log-clogd; "target": dm-clogd
    path = "/dev/mapper/m"
    legs = PATHS
    # Ends when the resync does. One process: to start one for each look would take the node's processor from the writers.
    wait_command = "dmsetup wait m 0"

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.nodes = [lab[ident] for ident in self.idents]

    def start(self) -> None:
        """What the mirror needs, on all its nodes. Raises LabError where it cannot be had."""

    def stop(self) -> None:
        """After start(), with no mirror there."""

    def create(self, in_sync: bool) -> None:
        """On its legs. Else all is copied, from now on."""
        raise NotImplementedError

    def is_in_sync(self) -> bool:
        raise NotImplementedError

    def spread_reads(self) -> bool:
        """False: it has no such setting."""
        return False

    def await_clean(self) -> None:
        """Until the marks of the last load have ended, where that takes long."""

    def dirty_bytes(self) -> int:
        """Of the last node. The second one is asked, because it has another processor."""
        raise NotImplementedError

    def bytes_to_resync(self) -> int:
        """The last node, the only one that wrote, has just lost its power. Does not wait for the end of the resync."""
        raise NotImplementedError

    def remove(self) -> None:
        self.lab.each(lambda node: node.dm_remove_mirror("m"), self.nodes)


class CoreLog(Contender):
    """Of one node: what a mirror costs without a cluster."""
    name, label, idents = "core", "kernel's core log, one node", (1,)
    goes_on_without_a_leg = False

    def create(self, in_sync: bool) -> None:
        self.nodes[0].mirror_create("m", log="core", legs=PATHS, words=["nosync"] if in_sync else [])

    def is_in_sync(self) -> bool:
        return self.nodes[0].mirror_status("m").is_in_sync


class Clogd(Contender):
    name, label = "clogd", "clogd"
    parts: Sequence[str] = (*Contender.parts, "neighbor", "crash")
    options = ""
    log = "clustered-disk"
    region_sectors = 1024
    mirrors = 0

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.wait_command = f"{lab.binary('clogctl')} watch --until-in-sync --interval 0.5 m"

    def start(self) -> None:
        # clogctl uses the module wherever it is loaded, so none may be left from another contender.
        (load_module if self.kernel_log == "clogd" else unload_module)(self.lab, self.nodes)
        (load_target if self.kernel_log == "target" else unload_target)(self.lab, self.nodes)
        self.lab.each(lambda node: start_daemon(node, options=self.options), self.nodes)
        time.sleep(SLOTS_REST_S)

    def stop(self) -> None:
        self.lab.each(lambda node: node.check_clogd(), self.nodes)

    def create(self, in_sync: bool) -> None:
        Clogd.mirrors += 1      # each a new one, so that nothing is known of it
        words = ["nosync"] if in_sync else []
        self.mirror = ClusterMirror(self.lab, uuid=f"bench-{self.mirrors}", legs=PATHS, kernel_log=self.kernel_log,
                                    log=self.log, region_size=self.region_sectors,
                                    words=[*words, f"devices:{self.mirrors}"]).create()

    def is_in_sync(self) -> bool:
        status = self.mirror.status(self.nodes[0])
        return status["in_sync"] == status["regions"]

    def dirty_bytes(self) -> int:
        return self.mirror.status(self.nodes[1])["dirty"] * self.region_sectors * 512

    def await_clean(self) -> None:
        wait_until(lambda: self.dirty_bytes() == 0, "all marks have ended", 120)

    def bytes_to_resync(self) -> int:
        """What is resynced already, and what is left.

        A copy counts twice until its node has reported it. So the resync is slowed down, and the lowest reading is taken.
        """
        def regions() -> int:
            statuses = [self.mirror.status(node) for node in survivors]
            return (statuses[0]["regions"] - statuses[0]["in_sync"]
                    + sum(status["counters"]["regions_recovered"] for status in statuses))

        survivors = self.nodes[:-1]
        self.lab.wait_quorate([node.ident for node in survivors])
        wait_until(lambda: regions() > 0, "the survivors know what to resync")
        survivors[0].clogctl("resync-limit", "1M")
        time.sleep(SETTLE_S)
        return min(regions() for _ in range(READINGS)) * self.region_sectors * 512


class ClogdWithModule(Clogd):
    name, label = "module", "clogd with dm-log-clogd"
    parts: Sequence[str] = (*Contender.parts, "crash")
    kernel_log = "clogd"


class LabelledClogd(Clogd):
    name, label, parts = "labelled", "clogd, labelled", (*Contender.parts, "slow-reads", "crash")

    def create(self, in_sync: bool) -> None:
        self.mirror = LabelledMirror(self.lab, "m", PATHS).create("--force", *(["--nosync"] if in_sync else []))
        wait_until(lambda: not in_sync or all(self.may_read_both_legs(node) for node in self.nodes), "both legs may be read")

    def may_read_both_legs(self, node: Node) -> bool:
        return " mirror " in node.run("dmsetup table m-clogd-read").out

    def spread_reads(self) -> bool:
        must(self.nodes[0], "tune", "--reads", "spread", "m")
        wait_until(lambda: all(any(leg.get("preferred") == "read" for leg in self.mirror.status(node)["legs"])
                               for node in self.nodes), "each node reads its leg")
        return True

    def remove(self) -> None:
        must(self.nodes[0], "destroy", "--force", "m")


class LabelledClogdWithModule(LabelledClogd):
    name, label = "labelled-module", "clogd, labelled, with dm-log-clogd"
    kernel_log = "clogd"


class LabelledClogdWithTarget(LabelledClogd):
    name, label = "labelled-target", "clogd, labelled, with dm-clogd"
    kernel_log = "target"

    def may_read_both_legs(self, node: Node) -> bool:
        return all(leg["state"] == "in use" for leg in self.mirror.status(node)["legs"])


class ClogdWithoutLogDevice(Clogd):
    """A first write waits for one message."""
    name, label, parts = "memory", "clogd, log in memory", ("wide",)
    log = "clustered-core"


class ClogdWithoutSlots(Clogd):
    name, label, parts = "no-slots", "clogd, slots = off", ("wide",)
    options = "--slots off"


class ClogdWithFixedWindow(Clogd):
    """As with LVM's tables."""
    name, label, parts = "window", "clogd, window = 1024", ("wide",)
    options = "--window 1024"


class OldCmirrord(Contender):
    """Without dmeventd, which takes out a leg that has failed."""
    name, label = "cmirrord", "cmirrord"
    widest_gb = 100
    goes_on_without_a_leg = False

    def start(self) -> None:
        self.daemons = Cmirrord(self.lab).start()

    def stop(self) -> None:
        self.daemons.end()

    def create(self, in_sync: bool) -> None:
        # cmirrord believes a valid log even if the table says "sync".
        self.lab.disks.write("log", 0, bytes(self.lab.disks.sizes["log"]))
        self.mirror = ClusterMirror(self.lab, uuid="bench", legs=PATHS, words=["nosync" if in_sync else "sync"]).create()

    def is_in_sync(self) -> bool:
        return self.nodes[0].mirror_status("m").is_in_sync


class ClusterMd(Contender):
    name, label = "md", "Cluster MD"
    parts = ("hot", "reading", "slow-reads", "first-copy", "copying", "crash")     # in "wide" it is the rival of all others
    path = "/dev/md0"
    wait_command = f"mdadm --wait {path}"

    def start(self) -> None:
        self.lab.each(lambda node: (node.run("modprobe -a dlm raid1 md-cluster"), node.start_dlm()), self.nodes)

    def stop(self) -> None:
        self.lab.each(lambda node: node.stop_dlm(), self.nodes)

    def create(self, in_sync: bool) -> None:
        first, *others = self.nodes
        first.run(f"mdadm --create {self.path} --run --quiet --metadata=1.2 --level=1 --raid-devices={len(self.legs)} "
                  f"--bitmap=clustered --nodes={len(self.nodes) + 1} --home-cluster={CLUSTER} "
                  f"{'--assume-clean' if in_sync else ''} {' '.join(self.legs)}")
        for node in others:
            node.run(f"mdadm --assemble --quiet {self.path} {' '.join(self.legs)}")

    def is_in_sync(self) -> bool:
        return "resync" not in self.nodes[0].run("cat /proc/mdstat").out

    def dirty_bytes(self) -> int:
        bitmaps = self.nodes[1].run(f"mdadm --examine-bitmap {self.legs[0]}").out
        (size, unit), = set(re.findall(r"Chunksize : (\d+) ([KMG])B", bitmaps))
        # Each node has a bitmap, in the order of assembly. That of the first is all dirty for a while after the creation.
        chunks = re.findall(r"(\d+) dirty", bitmaps)[len(self.nodes) - 1]
        return int(chunks) * int(size) * 1024 ** ("KMG".index(unit) + 1)

    def bytes_to_resync(self) -> int:
        """Before the survivors notice the death, and begin to clear the bitmaps."""
        return self.dirty_bytes()

    def remove(self) -> None:
        for node in reversed(self.nodes):
            node.run(f"mdadm --stop --quiet {self.path}")
        for path in self.legs:
            self.nodes[0].run(f"mdadm --zero-superblock {path}", check=False)     # a leg that has failed keeps it


class RivalMd(ClusterMd):
    """Runs beside another contender, to take turns with it."""
    legs = RIVAL_PATHS


CONTENDERS = (CoreLog, Clogd, LabelledClogd, ClogdWithModule, LabelledClogdWithModule, LabelledClogdWithTarget,
              ClogdWithoutSlots, ClogdWithoutLogDevice, ClogdWithFixedWindow, ClusterMd, OldCmirrord)
