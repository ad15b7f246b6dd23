# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults and commands that a seed chooses, several at a time, under a load that checks every read against a ledger.

A run consists of episodes. Each begins with a mirror that is well. Its faults start at random times, and each ends by itself.
Then the mirror must become well again, with identical legs that have all acknowledged writes. No I/O may ever fail. That is
clogd's promise, for the mirror has labels and fencing, and only one leg fails in an episode. A seed repeats the choices, but
not the exact timing.
"""
import concurrent.futures
import contextlib
import json
import random
import threading
import time
from typing import Callable, Iterator, Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, fill_legs, wait_until
from lablib.host.cache import building_in, run_tool
from lablib.host.channel import SIGKILL, Result
from lablib.host.errors import NodeDown
from lablib.host.network import neighbour_command
from lablib.labelled import LabelledMirror, connect, must
from lablib.ledger import DISK, Ledger
from lablib.legs import SOON, lasting_state
from lablib.node import Node
from lablib.programs.clogd import FULL_SPEED, KEPT, NO_DAEMON, PLANTED, SIGTERM
from lablib.programs.dm import becoming
from lablib.programs.kernel_module import build_module, load_target, unload_module, unload_target
from lablib.scenario import scenario

DISKS = ("leg0", "leg1", "leg2")
SIZE_MB, LARGEST_MB = 24, 36
NEEDS = {"nodes": 3, "disks": {**dict.fromkeys(DISKS, "40M"), DISK: "4M"}, "modules": ("dm_zero",), "timeout": 600}
PATIENT_S = 180     # a command may meet a paused machine, or writes that wait for another fault's end
WELL_S = 120
LATE_MS = 200
SHORT_TIMEOUT_S = 5


def path_of(disk: str) -> str:
    return f"/dev/mapper/d{disk}"


class Cluster:
    """The nodes, with what is wrong with their disks and their network: a node that boots finds that too."""

    def __init__(self, lab: Lab, seed: int, bug: str = "", with_target: Sequence[Node] = ()) -> None:
        """If `with_target` names nodes, the others have no module, and a leg that stalls may be given up."""
        self.lab = lab
        self.seed = seed
        self.bug = bug
        self.with_target = with_target
        self.mirror = LabelledMirror(lab)
        self.ledger = Ledger(self.mirror, SIZE_MB, seed)
        self.size_mb = SIZE_MB
        self.legs = list(DISKS[:2])                                 # in their order, as the episode has found them
        self.targets: dict[tuple[Node, str], str] = {}              # of the disks that are not well
        self.sides = dict.fromkeys(lab.nodes, 0)
        self.booted: set[Node] = set()
        self.wiring = {node: threading.RLock() for node in lab.nodes}
        self.story: list[str] = []

    def tell(self, text: str) -> None:
        """With the time of day as in the nodes' logs."""
        self.story.append(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}")
        with open(self.lab.rundir.file("faults.log"), "a", encoding="utf-8") as log:
            print(self.story[-1], file=log)

    def create(self) -> None:
        fill_legs(self.lab, DISKS[2:])
        if self.with_target:
            build_module(self.lab)      # the nodes load it side by side
        self.lab.each(self._connect)
        self.lab.each(lambda node: self.start_daemon(node, wait=True))
        self.mirror.create("--nosync", "--size", f"{SIZE_MB}M", "--region-size", "64K")

    def start_daemon(self, node: Node, wait: bool = False) -> None:
        options = f"--fencing on {SOON}" + (f" --disk-timeout {SHORT_TIMEOUT_S}s" if self.with_target else "")
        node.start_clogd(options, f"STATE_DIRECTORY={lasting_state(node)} CLOGD_PLANTED={self.bug}", wait,
                         version=PLANTED if self.bug else "")

    def power_off(self, node: Node) -> None:
        assert node.clogd_is_up(), f"{node}: clogd has ended by itself"
        self.booted.discard(node)
        node.power_off()
        self.ledger.assert_no_findings()

    def boot(self, node: Node) -> None:
        node.boot()
        self._connect(node)
        node.start_corosync()
        self.start_daemon(node)
        self.ledger.start(node)

    def _connect(self, node: Node) -> None:
        if node in self.with_target:
            load_target(self.lab, [node])
        elif self.with_target:
            unload_target(self.lab, [node])
            unload_module(self.lab, [node])
        with self.wiring[node]:
            for disk in DISKS:
                connect(node, disk)
            self.booted.add(node)
            self._wire(node)
            for disk in DISKS:
                if (node, disk) in self.targets:
                    self.set_disk(node, disk, self.targets[node, disk])

    def _run_if_booted(self, node: Node, command: str) -> None:
        with self.wiring[node], contextlib.suppress(NodeDown):
            if node in self.booted:
                node.run(command, PATIENT_S)

    def _wire(self, node: Node) -> None:
        others = [other for other in self.lab.nodes if other is not node]
        self._run_if_booted(node, neighbour_command(*([other.ident for other in others
                                                       if (self.sides[other] == self.sides[node]) == near]
                                                      for near in (True, False))))

    def partition(self, sides: dict[Node, int]) -> None:
        self.sides = dict.fromkeys(self.lab.nodes, 0) | sides
        self.lab.each(self._wire)

    def set_disk(self, node: Node, disk: str, target: str = "") -> None:
        """`target` is one of device-mapper, in which @ stands for the disk; without one the disk is well."""
        with self.wiring[node]:
            self.targets.pop((node, disk), None)
            self.targets |= {(node, disk): target} if target else {}
            table = f"0 {node.device_sectors(disk) - SECTORS_PER_MB} {target or 'linear @'}"
            self._run_if_booted(node, becoming(f"d{disk}", table.replace("@", f"{node.device(disk)} {SECTORS_PER_MB}")))

    def hang_disk(self, node: Node, disk: str) -> None:
        """Until set_disk(), or a boot."""
        self._run_if_booted(node, f"dmsetup suspend --noudevsync --noflush --nolockfs d{disk}")

    def command(self, node: Node, *words: str) -> Result | None:
        """It may be refused or cut short, but it must not crash."""
        with contextlib.suppress(NodeDown):
            if node in self.booted:
                result = node.run(f"{KEPT} {node.binary('clogctl')} {' '.join(words)}", PATIENT_S, check=False)
                self.tell(f"{node}: clogctl {' '.join(words)}: {result.status} {result.err.strip()}")
                assert result.status in (0, 1, NO_DAEMON), result
                return result
        return None

    def compare(self, node: Node) -> None:
        result = self.command(node, "verify", "--json", FULL_SPEED, self.mirror.name)
        if result and result.out:
            assert not any(log["places"] for log in json.loads(result.out)["logs"]), f"the legs differ: {result.out}"

    def is_well(self) -> bool:
        """Meanwhile it gives legs back, and repeats a comparison that a failing leg has spoiled, as an administrator would."""
        self.ledger.assert_no_findings()
        logs = []
        for node in self.lab.nodes:
            result = node.clogctl_run("status", "--json")
            assert node.clogd_is_up(), f"{node}: clogd has ended by itself"
            if result.status == NO_DAEMON or not (said := json.loads(result.out)["logs"]):
                return False
            logs.append((result.status, said[0]))
        if len(logs[0][1]["active_on"]) < self.lab.node_count:
            return False
        legs = logs[0][1]["legs"]
        for number, leg in enumerate(legs, 1):
            if leg["state"] == "not in use":
                self.command(self.lab[1], "leg", self.mirror.name, "return", str(number))
        for node, (_, log) in zip(self.lab.nodes, logs):
            if log.get("verified", {}).get("unreadable"):
                self.compare(node)
                break
        self.legs = [disk for leg in legs for disk in DISKS if path_of(disk) == leg.get("path")]
        return all(status == 0 for status, _ in logs)

    def settle(self) -> None:
        """With no load afterwards."""
        self.lab.wait_quorate(timeout=WELL_S)
        self.lab.each(lambda node: node.wait_clogd(WELL_S))
        self.lab.each(lambda node: must(node, "resync-limit", "none"))
        wait_until(self.is_well, "the mirror is well", WELL_S)
        self.lab.each(self.ledger.stop)
        wait_until(self.is_well, "the mirror stays well", WELL_S)
        self.ledger.assert_legs_agree(self.legs, self.lab[1].device_sectors(self.mirror.path) * 512)
        assert len(self.legs) >= 2, self.legs


class Episode:
    """Each fault and each command is a method, and runs in a thread of its own, with a generator of its own."""

    def __init__(self, cluster: Cluster, chance: random.Random) -> None:
        self.cluster = cluster
        self.lab = cluster.lab
        self.name = cluster.mirror.name
        self.chance = chance
        self.weak_leg = chance.choice(cluster.legs)
        self.weak_node = chance.choice(self.lab.nodes)      # so that faults meet on one node
        self.locks = {subject: threading.Lock() for subject in (*self.lab.nodes, "network", "disk")}
        self.token_s = self.lab.token_ms / 1000

    def run(self) -> None:
        chance = self.chance
        faults = [self.node_dies, self.node_dies, self.power_fails, self.daemon_ends, self.daemon_ends, self.corosync_dies,
                  self.network_splits, self.network_splits, self.leg_fails, self.leg_fails, self.leg_fails, self.leg_stalls,
                  *([self.machine_pauses] * 2 if self.lab.linux else [])]
        commands = [self.compare, self.take_leg_out, self.change_legs, self.change_legs, self.grow, self.prefer,
                    self.limit_resync, self.restart_mirror]
        events = chance.choices(faults, k=chance.randint(2, 3)) + chance.choices(commands, k=chance.randint(1, 2))
        # Until the new space is copied, the first leg is the only complete one, and so must not be the one that fails.
        if self.grow in events:
            self.weak_leg = self.cluster.legs[-1]
        with concurrent.futures.ThreadPoolExecutor(len(events)) as pool:
            for ended in [pool.submit(self._happen, event, random.Random(chance.random())) for event in events]:
                ended.result()

    def _happen(self, event: Callable[[random.Random], None], chance: random.Random) -> None:
        self._wait(chance)
        event(chance)

    def _wait(self, chance: random.Random) -> None:
        """Often shorter than Corosync needs to notice a death, and often longer."""
        time.sleep(chance.uniform(0, 4 * self.token_s))

    def _node(self, chance: random.Random) -> Node:
        return chance.choice([self.weak_node, *self.lab.nodes])

    @contextlib.contextmanager
    def _fault(self, text: str, *subjects: Node | str) -> Iterator[None]:
        """A subject has one fault at a time."""
        with contextlib.ExitStack() as held:
            for subject in subjects:
                held.enter_context(self.locks[subject])
            self.cluster.tell(text)
            yield
            self.cluster.tell(f"over: {text}")

    def _cut_power(self, node: Node, chance: random.Random) -> None:
        """With writes that only some legs have."""
        late = chance.choice([leg for leg in self.cluster.legs if leg != self.weak_leg])
        self.cluster.set_disk(node, late, f"delay @ 0 @ {LATE_MS}")
        time.sleep(chance.uniform(0.5, 1.5))
        self.cluster.power_off(node)
        self.cluster.set_disk(node, late)

    # Faults

    def node_dies(self, chance: random.Random) -> None:
        node = self._node(chance)
        with self._fault(f"{node} loses its power", node):
            self._cut_power(node, chance)
            if chance.random() < 0.7:
                time.sleep(3 * self.token_s)
                self.cluster.command(chance.choice([other for other in self.lab.nodes if other is not node]), "fenced", node.name)
                self._wait(chance)
            self.cluster.boot(node)

    def power_fails(self, chance: random.Random) -> None:
        own = {node: random.Random(chance.random()) for node in self.lab.nodes}
        with self._fault("all nodes lose their power", *self.lab.nodes):
            self.lab.each(lambda node: self._cut_power(node, own[node]))
            self.lab.each(lambda node: (self._wait(own[node]), self.cluster.boot(node)))

    def machine_pauses(self, chance: random.Random) -> None:
        node = self._node(chance)
        with self._fault(f"{node} is paused", node), node.kernel.paused():
            self._wait(chance)

    def daemon_ends(self, chance: random.Random) -> None:
        node, signal = self._node(chance), chance.choice([SIGKILL, SIGTERM])
        with self._fault(f"clogd gets signal {signal} on {node}", node):
            assert node.clogd_is_up(), f"{node}: clogd has ended by itself"
            node.kill_clogd(signal, PATIENT_S)
            if chance.random() < 0.5:
                self._wait(chance)
            self.cluster.start_daemon(node)

    def corosync_dies(self, chance: random.Random) -> None:
        node = self._node(chance)
        with self._fault(f"Corosync is killed on {node}", node):
            node.kill_corosync()
            self._wait(chance)
            node.start_corosync()

    def network_splits(self, chance: random.Random) -> None:
        sides = {self._node(chance): 1} if chance.random() < 0.8 else {node: node.ident for node in self.lab.nodes}
        with self._fault(f"the network cuts off {list(sides)}", "network"):
            self.cluster.partition(sides)
            self._wait(chance)
            self._wait(chance)
            self.cluster.partition({})

    def leg_fails(self, chance: random.Random) -> None:
        nodes = chance.choice([self.lab.nodes, [self._node(chance)]])
        target = chance.choice(["error", "error", "flakey @ 0 1 1 error_writes"])
        with self._fault(f"{self.weak_leg} fails on {nodes}: {target}", "disk"):
            self.lab.each(lambda node: self.cluster.set_disk(node, self.weak_leg, target), nodes)
            self._wait(chance)
            self.lab.each(lambda node: self.cluster.set_disk(node, self.weak_leg), nodes)

    def leg_stalls(self, chance: random.Random) -> None:
        nodes = chance.choice([self.lab.nodes, [self._node(chance)]])
        with self._fault(f"{self.weak_leg} stalls on {nodes}", "disk"):
            self.lab.each(lambda node: self.cluster.hang_disk(node, self.weak_leg), nodes)
            if self.cluster.with_target:
                time.sleep(chance.uniform(0, 2 * SHORT_TIMEOUT_S))
            self._wait(chance)
            self.lab.each(lambda node: self.cluster.set_disk(node, self.weak_leg), nodes)

    # Commands

    def compare(self, chance: random.Random) -> None:
        self.cluster.compare(self._node(chance))

    def take_leg_out(self, chance: random.Random) -> None:
        self.cluster.command(self._node(chance), "leg", self.name, "fail", path_of(self.weak_leg))
        self._wait(chance)
        self.cluster.command(self._node(chance), "leg", self.name, "return", path_of(self.weak_leg))

    def change_legs(self, chance: random.Random) -> None:
        leg = path_of(chance.choice(self.cluster.legs))
        free = [path_of(disk) for disk in DISKS if disk not in self.cluster.legs]
        words = chance.choice([("replace", leg, *free, "--force"), ("add", *free, "--force")]) if free else ("remove", leg)
        self.cluster.command(self._node(chance), "leg", self.name, *words)

    def grow(self, chance: random.Random) -> None:
        self.cluster.size_mb = min(self.cluster.size_mb + 1, LARGEST_MB)
        self.cluster.command(self._node(chance), "grow", self.name, "--size", f"{self.cluster.size_mb}M")

    def prefer(self, chance: random.Random) -> None:
        self.cluster.command(self._node(chance), "leg", self.name, "prefer", chance.choice(["1", "2", "none"]))

    def limit_resync(self, chance: random.Random) -> None:
        for node in self.lab.nodes:
            self.cluster.command(node, "resync-limit", chance.choice(["256K", "2M"]))

    def restart_mirror(self, chance: random.Random) -> None:
        node = self._node(chance)
        with self._fault(f"the mirror is stopped on {node}", node):
            self.cluster.ledger.stop(node)
            self.cluster.command(node, "down", "--local", self.name)
            self._wait(chance)
            self.cluster.ledger.start(node)


def run_episodes(cluster: Cluster, minutes: int) -> None:
    """The last episode begins within that time."""
    lab, seed = cluster.lab, cluster.seed
    cluster.create()
    ends = time.monotonic() + 60 * minutes
    episodes = 0
    while time.monotonic() < ends:
        episodes += 1
        cluster.story.clear()
        cluster.tell(f"episode {episodes} of seed {seed}, with {cluster.legs}")
        try:
            lab.each(cluster.ledger.start)
            Episode(cluster, random.Random(f"{seed}/{episodes}")).run()
            cluster.settle()
        except Exception:
            for line in cluster.story:
                lab.note(line)
            raise
    assert cluster.ledger.writes > 0 and cluster.ledger.reads > 0
    lab.note(f"seed {seed}: {episodes} episodes, at least {cluster.ledger.writes} writes and {cluster.ledger.reads} reads")
    cluster.mirror.down()


@scenario(**NEEDS, minutes=3, tags=("labelled", "random"))
def random_faults(lab: Lab, seed: int, minutes: int) -> None:
    """Nodes, daemons, the network and a leg fail at random during commands. No read is wrong, and the legs end up identical."""
    run_episodes(Cluster(lab, seed), minutes)


@scenario(**NEEDS, minutes=3, tags=("labelled", "random", "module"), default=False)
def random_faults_with_the_target(lab: Lab, seed: int, minutes: int) -> None:
    """The same with the own target on all nodes. Legs also stall for longer than disk-timeout."""
    run_episodes(Cluster(lab, seed, with_target=lab.nodes), minutes)
    lab.power_off()


@scenario(**NEEDS, minutes=3, tags=("labelled", "random", "module"), default=False)
def random_faults_on_mixed_nodes(lab: Lab, seed: int, minutes: int) -> None:
    """The same, but one node has no module."""
    run_episodes(Cluster(lab, seed, with_target=lab.nodes[:-1]), minutes)
    lab.power_off()


@scenario(**NEEDS, minutes=20, tags=("labelled", "random"), default=False)
def random_faults_find_a_planted_bug(lab: Lab, seed: int, minutes: int) -> None:
    """A daemon that forgets the marks of a dead node (common/planted.h) shows as a lost write, or as legs that differ."""
    with building_in(lab.build):
        run_tool(["make", "-C", lab.build, "tests/lab/clogd-planted"])
    try:
        run_episodes(Cluster(lab, seed, "forget-dead"), minutes)
    except AssertionError as finding:
        if not any(words in str(finding) for words in ("a write is lost", "the legs differ")):
            raise
        lab.note(f"found: {finding}")
        lab.power_off()
    else:
        raise AssertionError(f"the bug was not found in {minutes} minutes")
