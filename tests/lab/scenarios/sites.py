# SPDX-License-Identifier: GPL-2.0-or-later
"""Two sites with a node and an array each, and a quorum device: GFS2 on a labelled mirror, under Pacemaker with fencing."""
import time
from typing import Callable

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.effort import Rounds
from lablib.host.channel import Handle
from lablib.host.patience import limit
from lablib.host.san import Array, San
from lablib.labelled import DATA_OFFSET, image_of, must
from lablib.legs import LEGS, lasting_state
from lablib.node import Node
from lablib.programs import gfs2, pacemaker
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario

NAME = "data"
MIRROR = f"/dev/mapper/{NAME}"
SHARED = "shared"
SITES = {"nodes": 2, "disks": {"leg0": "256M", "leg1": "256M"}, "memory": gfs2.MEMORY, "tags": ("san", "sites"),
         "modules": (*gfs2.MODULES, *pacemaker.MODULES, "dm_zero"), "timeout": 500,
         "san": San(arrays=(("leg0",), ("leg1",)), no_path_retry="queue", quorum_device=True),
         "rounds": Rounds(default=0, full=10, timeout_s=400)}
CLUSTER_S = 180
MONITOR_S = 20
FILES = 5       # of each node, between two events
POLL_S = 0.1
SLOW_POLL_S = 2     # each command takes a node's processor from Pacemaker


def log_of(node: Node) -> dict:
    return node.clogctl("status", "--json")["logs"][0]


def is_mounted(node: Node) -> bool:
    return node.run(f"grep -q ' {gfs2.MOUNT_POINT} gfs2 ' /proc/mounts", check=False).status == 0


class Sites:
    def __init__(self, lab: Lab, fencing: Fencing) -> None:
        self.lab = lab
        self.fencing = fencing
        self.size = 0       # of the mirror, in bytes
        self.writers: dict[Node, Handle] = {}

    def array_of(self, node: Node) -> Array:
        return self.lab.arrays[node.ident - 1]

    def other(self, node: Node) -> Node:
        return self.lab[3 - node.ident]

    def configuration(self, with_mirror: bool = True) -> str:
        names = [node.name for node in self.lab.nodes]
        # The default of return-after lets GFS2 mount before a resync: see "Mounting GFS2 fails" in docs/troubleshooting.md.
        resources = (pacemaker.fence_device(self.fencing.directory, names)
                     + pacemaker.clone("clogd", "clogd", {}, round(limit(MONITOR_S)))
                     + pacemaker.foreign_clone("dlm", "pacemaker", "controld", {}))
        if not with_mirror:
            return pacemaker.cib(names, resources)
        resources += (pacemaker.clone("mirror", "mirror", {"name": NAME}, round(limit(MONITOR_S)))
                      + pacemaker.foreign_clone("files", "heartbeat", "Filesystem",
                                                {"device": MIRROR, "directory": gfs2.MOUNT_POINT, "fstype": "gfs2",
                                                 "options": gfs2.MOUNT_OPTIONS}))
        return pacemaker.cib(names, resources, pacemaker.follows("mirror", "clogd", "Optional")
                             + pacemaker.follows("files", "mirror") + pacemaker.follows("files", "dlm"))

    def start_cluster(self, node: Node, with_mirror: bool = True) -> None:
        node.install_agents()
        node.run(f"mkdir -p {gfs2.MOUNT_POINT} /run/dlm_controld /var/log/dlm_controld && ln -sfn . /dev/misc")
        node.start_pacemaker(self.configuration(with_mirror), lasting_state(node))

    def set_up(self) -> None:
        lab, first = self.lab, self.lab[1]
        lab.each(lambda node: self.start_cluster(node, with_mirror=False))
        wait_until(lambda: all("quorate, members 1,2" in node.clogctl_run("status").out for node in lab.nodes),
                   "the daemons", CLUSTER_S)
        first.run(f"clogctl create --nosync {NAME} {' '.join(first.device(leg) for leg in LEGS)}", CLUSTER_S)
        first.gfs2_format(MIRROR, "files", lab.node_count)
        whole = self.configuration()
        first.run("cibadmin --replace --scope configuration --xml-pipe <<'END'\n"
                  f"{whole[whole.index('<configuration>'):whole.index('<status/>')]}\nEND")
        self.wait_well()
        self.size = first.device_sectors(MIRROR) * 512

    def wait_for_all(self, condition: Callable[[Node], bool], what: str) -> None:
        def holds() -> bool:
            time.sleep(SLOW_POLL_S)
            return all(condition(node) for node in self.lab.nodes)

        wait_until(holds, what, CLUSTER_S)

    def wait_well(self) -> None:
        self.wait_for_all(lambda node: is_mounted(node) and node.clogctl_run("status").status == 0,
                          "the file system is mounted on a complete mirror")

    # Files

    def start_writing(self) -> None:
        """Into an empty directory, on both nodes."""
        nodes = self.lab.nodes
        nodes[0].run(f"cd {gfs2.MOUNT_POINT} && rm -rf {SHARED} && mkdir {SHARED}")
        self.writers = {node: node.start_writing_files(SHARED) for node in nodes}
        wait_until(lambda: all(len(node.written_files()) >= FILES for node in nodes), "both write files", CLUSTER_S)

    # Failures

    def cut_link(self) -> None:
        self.lab.each(lambda node: node.cut_off_from(self.array_of(self.other(node))))
        self.lab.partition([1], [2])

    def await_survivor(self) -> Node:
        """Until one node is fenced, and the other writes to its own array only. Notes the longest pause of its writes."""
        nodes = self.lab.nodes
        last = {node: (len(node.written_files()), time.monotonic()) for node in nodes}
        longest_s = dict.fromkeys(nodes, 0.0)
        since_fencing = 0

        def goes_on() -> bool:
            nonlocal since_fencing
            for node in nodes:
                count, now = len(node.written_files()), time.monotonic()
                if count > last[node][0]:
                    longest_s[node] = max(longest_s[node], now - last[node][1])
                    since_fencing += bool(self.fencing.asked) * (count - last[node][0])
                    last[node] = (count, now)
            time.sleep(POLL_S)
            return since_fencing >= FILES

        wait_until(goes_on, "a node is fenced, and the other one writes", CLUSTER_S)
        (survivor,) = (node for node in nodes if node.is_up)
        states = [leg["state"] for leg in log_of(survivor)["legs"]]
        assert states == ["in use" if node is survivor else "not in use" for node in nodes], states
        self.lab.note(f"{survivor} goes on; its writes waited for {longest_s[survivor]:.0f} s")
        return survivor

    def bring_back(self, lost: Node, by_command: bool) -> None:
        """Boots all that is off."""
        lab = self.lab
        off = [node for node in lab.nodes if not node.is_up]
        lab.heal()
        for node in set(lab.nodes) - set(off):
            node.reconnect(self.array_of(self.other(node)))
        lab.boot()
        lab.each(self.start_cluster, off)
        self.wait_for_all(is_mounted, "the file system is mounted")
        if by_command and log_of(lost)["legs"][lost.ident - 1]["state"] == "not in use":
            must(lost, "leg", NAME, "return", str(lost.ident))
        self.wait_well()

    # Checks

    def legs_are_equal(self) -> bool:
        first, second = (image_of(self.lab, leg)[DATA_OFFSET:DATA_OFFSET + self.size] for leg in LEGS)
        return first == second

    def check(self, survivor: Node, copied_before: int) -> None:
        """Little was copied, all files are there for both nodes, and the legs are equal."""
        lab = self.lab
        logs = [log_of(node) for node in lab.nodes]
        copied = sum(log["counters"]["regions_recovered"] for log in logs) - copied_before
        lab.note(f"{copied} of {logs[0]['regions']} regions were copied")
        assert 0 < copied < logs[0]["regions"] / 2, "more than the difference was copied"
        if survivor in self.writers:
            survivor.stop_writing_files()
            self.writers[survivor].wait()
        lab.each(lambda node: node.assert_sees_all_files(SHARED))
        lab.each(lambda node: node.run("sync"))
        # A mounted GFS2 may still have a write to its journal under way.
        wait_until(self.legs_are_equal, "the legs are equal")

    def end(self) -> None:
        lab = self.lab
        lab[1].run("crm_resource --resource files-clone --meta --set-parameter target-role --parameter-value Stopped")
        wait_until(lambda: not any(is_mounted(node) for node in lab.nodes), "the file system is unmounted", CLUSTER_S)
        lab[1].run(f"fsck.gfs2 -n {MIRROR}", CLUSTER_S)
        assert self.legs_are_equal(), "the legs differ"
        lab.power_off()


@scenario(**SITES, variants={"first": {"lost": 1}, "second": {"lost": 2}, "link": {"lost": 0},
                             "first-then-all-power": {"lost": 1, "blackout": True}})
def site_is_lost(lab: Lab, rounds: int, lost: int, blackout: bool = False) -> None:
    """Or the link between the sites. One site goes on, no file is lost, and the other gets only what it has missed."""
    with Fencing(lab) as fencing:
        sites = Sites(lab, fencing)
        sites.set_up()
        for number in range(rounds):
            sites.start_writing()
            if lost:
                lab[lost].power_off()
                sites.array_of(lab[lost]).power_off()
            else:
                sites.cut_link()
            survivor = sites.await_survivor()
            survivor.assert_sees_all_files(SHARED)
            copied = 0 if blackout else log_of(survivor)["counters"]["regions_recovered"]
            if blackout:
                del sites.writers[survivor]
                for machine in (survivor, sites.array_of(survivor), lab.quorum_device):
                    machine.power_off()
            # clogd waits twice as long for a leg after each failure.
            sites.bring_back(sites.other(survivor), by_command=number > 0)
            assert fencing.asked == [sites.other(survivor).name], fencing.asked
            fencing.asked.clear()
            sites.check(survivor, copied)
        sites.end()
