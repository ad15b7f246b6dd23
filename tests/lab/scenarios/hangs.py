# SPDX-License-Identifier: GPL-2.0-or-later
"""Disks whose I/O neither completes nor fails: behind multipath that queues, and where nothing can end the wait."""
import time
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, ClusterMirror, Gate, fill_legs, wait_until
from lablib.effort import Repeat, Rounds
from lablib.host.channel import Handle
from lablib.host.patience import nap
from lablib.host.san import Array, San, wwn
from lablib.legs import LEGS, SOON, ManagedMirror, leg_of, start_daemon, start_daemons_anew, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.scenario import scenario

SAN = {"tags": ("san", "legs", "hangs"), "nodes": 2, "disks": {"leg0": "8M", "leg1": "8M", "log": "1M"},
       "san": San(no_path_retry="queue"), "modules": ("dm_zero",), "timeout": 0,
       "rounds": Rounds(default=1, full=10, timeout_s=240, repeat=Repeat.CLEANED)}
LOCAL = {"tags": ("legs", "hangs"), "nodes": 2, "disks": {"leg0": "32M", "leg1": "32M", "log": "4M"},
         "modules": ("dm_zero", "dm_multipath", "dm_service_time"), "timeout": 150,
         "rounds": Rounds(default=1, full=10, repeat=Repeat.SCENARIO)}
TIMEOUT_S = 5
QUICK = f"{SOON} --disk-timeout {TIMEOUT_S}s"
OVERDUE_S = TIMEOUT_S + 3       # a disk that is reported to hang would have been given up by then
SOME_WRITES = 50
PART_MB = 8
RELEASED = "/run/clogd/released"
WATCHING = "/run/lab/watching"
# A release takes a second, in which its helpers leave a polling shell no time.
AWAIT_RELEASE = f"""
import ctypes, os, signal, subprocess, sys, time
IN_CREATE = 0x100
libc = ctypes.CDLL(None)
os.makedirs("{RELEASED}", exist_ok=True)
events = libc.inotify_init()
assert libc.inotify_add_watch(events, b"{RELEASED}", IN_CREATE) >= 0
open("{WATCHING}", "w").close()
while not os.path.exists("{RELEASED}/" + sys.argv[1]):
    os.read(events, 4096)
"""
# The release lasts while the daemon stands still.
STOP_DAEMON = """
os.kill(int(open("/run/cmirrord.pid").read()), signal.SIGSTOP)
"""
# The helper has the directory locked. It stands still while the table is read, so it cannot end the release meanwhile.
KILL_HELPER = f"""
directory = os.stat("{RELEASED}")
inode = "%02x:%02x:%d" % (os.major(directory.st_dev), os.minor(directory.st_dev), directory.st_ino)
(helper,) = (int(words[4]) for words in map(str.split, open("/proc/locks")) if words[5] == inode)
os.kill(helper, signal.SIGSTOP)
while b"queue_if_no_path" in subprocess.check_output(["dmsetup", "table", sys.argv[1]]):
    os.kill(helper, signal.SIGCONT)
    time.sleep(0.01)
    os.kill(helper, signal.SIGSTOP)
os.kill(helper, signal.SIGKILL)
"""


def at_release(node: Node, name: str, script: str) -> Handle:
    """Runs the script as soon as a helper begins to release that multipath device."""
    watcher = node.start(f"exec chrt --fifo 50 python3 -I - {name} <<'END'{AWAIT_RELEASE}{script}END")
    node.run(f"until rm {WATCHING} 2>/dev/null; do sleep 0.1; done")
    return watcher


def hanging(mirror: ClusterMirror, node: Node) -> dict[int | str, list[int]]:
    """The nodes, by the number of the leg or "log"."""
    return {disk.get("leg", disk["disk"]): disk["nodes"] for disk in mirror.status(node)["hanging"]}


def wait_hanging(mirror: ManagedMirror, disks: dict[int | str, list[int]], reason: str = "") -> None:
    """Until all nodes say so."""
    wait_until(lambda: all(hanging(mirror, node) == disks and reason in mirror.status(node)["reason"]
                           for node in mirror.nodes), f"{disks} hang: {reason}", 60)


def wait_without(mirror: ManagedMirror, number: int) -> None:
    def runs_without(status: dict) -> bool:
        return status["legs"][number - 1]["state"] == "not in use" and not status["changing_legs"] and not status["hanging"]

    wait_until(lambda: all(runs_without(mirror.status(node)) for node in mirror.nodes), f"all go on without leg {number}", 90)


def queues(node: Node, name: str) -> bool:
    return "queue_if_no_path" in node.run(f"dmsetup table {name}").out


def wait_queueing(nodes: Sequence[Node], names: Sequence[str]) -> None:
    wait_until(lambda: all(not node.run(f"ls {RELEASED}", check=False).out and all(queues(node, name) for name in names)
                           for node in nodes), "multipath queues again")


def maps_of(array: Array) -> list[str]:
    return [f"3{wwn(disk)}" for disk in array.disks]


def start_load(node: Node, mirror: ManagedMirror) -> VerifiedLoad:
    return VerifiedLoad(node, mirror.path, 2 * node.ident, 1, rate_iops=100).start()


def start_on_san(lab: Lab, options: str) -> tuple[ManagedMirror, list[VerifiedLoad]]:
    fill_legs(lab)
    start_daemons_anew(lab, options=options)
    mirror = ManagedMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    wait_well(mirror)
    loads = [start_load(node, mirror) for node in lab.nodes]
    await_more_writes(loads, SOME_WRITES)
    return mirror, loads


@scenario(**SAN, default=False)
def san_array_is_given_up(lab: Lab) -> None:
    """The array with leg 1 and the log is switched off, with the default timeout. All nodes name both, and go on."""
    mirror, loads = start_on_san(lab, SOON)
    array = lab.arrays[0]
    array.power_off()
    switched_off = time.monotonic()
    wait_until(lambda: 1 in hanging(mirror, lab[1]), "the leg is named")
    noticed_s = time.monotonic() - switched_off
    wait_hanging(mirror, {1: [1, 2], "log": [1, 2]}, "after disk-timeout")
    status, check = lab[2].clogctl_run("status"), lab[2].clogctl_run("check")
    assert status.status == 1 and check.status == 2, (status, check)
    assert all("leg 1 and the log device hang on nodes 1, 2" in " ".join(said.out.split()) for said in (status, check))
    metrics = lab[2].clogctl("metrics")
    assert all(f'disk="{disk}",node="{node}"}} 1' in metrics for disk in (1, "log") for node in (1, 2)), metrics
    assert leg_of(mirror, lab[1], 1)["state"] == "in use"
    await_more_writes(loads, SOME_WRITES)
    lab.note(f"noticed after {noticed_s:.0f} s, writes went on after {time.monotonic() - switched_off:.0f} s\n{status.out}")
    wait_without(mirror, 1)
    wait_queueing(lab.nodes, maps_of(array))
    array.boot()
    wait_well(mirror)
    stop_loads(loads)
    mirror.end()


@scenario(**SAN, default=False)
def san_all_arrays_hang(lab: Lab) -> None:
    """Both arrays go, some seconds apart, and return so. Writes pause, and none fails, though the daemons are restarted."""
    mirror, loads = start_on_san(lab, f"{SOON} --disk-timeout 15s")
    first, second = lab.arrays
    second.power_off()
    nap(4)
    first.power_off()
    wait_hanging(mirror, {1: [1, 2], 2: [1, 2], "log": [1, 2]}, "no other leg can take over")
    lab[2].kill_clogd()
    start_daemon(lab[2], options=f"{SOON} --disk-timeout 15s")
    nap(15)
    wait_hanging(mirror, {1: [1, 2], 2: [1, 2], "log": [1, 2]}, "no other leg can take over")
    second.boot()
    first.boot()
    switched_on = time.monotonic()
    await_more_writes(loads, SOME_WRITES)
    lab.note(f"writes went on {time.monotonic() - switched_on:.0f} s after the last array was back")
    wait_well(mirror, 10)
    assert not any("giving up" in node.all_clogd_logs().split("hang on node")[-1] for node in lab.nodes)
    stop_loads(loads)
    mirror.end()


@scenario(**SAN, default=False)
def san_daemons_die_while_an_array_is_given_up(lab: Lab) -> None:
    """All daemons are killed while multipath lets I/O fail. It queues again without them, and the next ones go on."""
    mirror, loads = start_on_san(lab, QUICK)
    array = lab.arrays[0]
    watcher = at_release(lab[1], maps_of(array)[0], STOP_DAEMON)
    array.power_off()
    watcher.wait(60)
    lab.each(lambda node: node.kill_clogd())
    wait_queueing(lab.nodes, maps_of(array))
    lab.each(lambda node: start_daemon(node, options=QUICK))
    restarted = time.monotonic()
    await_more_writes(loads, SOME_WRITES, 90)
    lab.note(f"writes went on {time.monotonic() - restarted:.0f} s after the daemons were back")
    wait_without(mirror, 1)
    array.boot()
    wait_well(mirror)
    stop_loads(loads)
    mirror.end()


class QueueingDisk:
    """A multipath device with one path and without multipathd, on all nodes. Its parts are linear devices."""

    def __init__(self, lab: Lab, disk: str, parts: int) -> None:
        self.lab, self.disk, self.name = lab, disk, f"mpath-{disk}"
        self.parts = [f"/dev/mapper/{disk}-{index}" for index in range(parts)]
        lab.each(self._create)

    def _create(self, node: Node) -> None:
        path = node.dm_create(self.name, f"0 {node.device_sectors(self.disk)} multipath 1 queue_if_no_path 0 1 1 "
                                         f"service-time 0 1 1 {node.device(self.disk)} 1")
        sectors = PART_MB * SECTORS_PER_MB
        for index in range(len(self.parts)):
            node.dm_create(f"{self.disk}-{index}", f"0 {sectors} linear {path} {index * sectors}")

    def lose_path(self, nodes: Sequence[Node] | None = None) -> None:
        self.lab.each(lambda node: node.run(f"dmsetup message {self.name} 0 fail_path {node.device(self.disk)}"), nodes)

    def regain_path(self) -> None:
        self.lab.each(lambda node: node.run(f"dmsetup message {self.name} 0 reinstate_path {node.device(self.disk)}"))


def start_on_parts(lab: Lab, count: int, options: str) -> tuple[list[QueueingDisk], list[ManagedMirror]]:
    """So many mirrors. Only the first has a log device, beside its first leg. The last part of each disk is unused."""
    fill_legs(lab)
    start_daemons_anew(lab, options=options)
    disks = [QueueingDisk(lab, leg, count + 2) for leg in LEGS]
    mirrors = [ManagedMirror(lab, f"m{index}", legs=[disk.parts[index] for disk in disks],
                             logdev="" if index else disks[0].parts[count]).create() for index in range(count)]
    wait_well(mirrors[0])
    return disks, mirrors


@scenario(**LOCAL, default=False)
def shared_multipath_device_hangs(lab: Lab) -> None:
    """It keeps queueing while it has another mirror's last leg, or an open volume. Afterwards both mirrors give it up."""
    (disk, _), mirrors = start_on_parts(lab, 2, QUICK)
    loads = [start_load(node, mirror) for node, mirror in zip(lab.nodes, mirrors)]
    lab[1].clogctl("leg", "m1", "fail", "2")
    disk.lose_path()
    wait_hanging(mirrors[0], {1: [1, 2], "log": [1, 2]}, "another mirror cannot do without")
    nap(OVERDUE_S)
    wait_hanging(mirrors[1], {1: [1, 2]}, "no other leg can take over")
    assert leg_of(mirrors[0], lab[1], 1)["state"] == "in use"
    disk.regain_path()
    # A node whose path is not back yet may give the disk up as soon as the second mirror can do without it.
    wait_until(lambda: all("no disk in use hangs any more" in node.clogd_log() for node in lab.nodes), "the paths are back")
    lab[1].clogctl("leg", "m1", "return", "2")
    wait_well(mirrors[1])

    users = lab.each(lambda node: node.start(f"exec sleep 600 <{disk.parts[-1]}"))
    disk.lose_path()
    wait_hanging(mirrors[0], {1: [1, 2], "log": [1, 2]}, "another volume on that device is in use")
    nap(OVERDUE_S)
    assert not any("giving up" in node.clogd_log() for node in lab.nodes)
    for user in users:
        user.kill()
    for mirror in mirrors:
        wait_without(mirror, 1)
    await_more_writes(loads, SOME_WRITES)
    wait_queueing(lab.nodes, [disk.name])
    disk.regain_path()
    wait_well(mirrors[0])
    stop_loads(loads)
    for mirror in mirrors:
        mirror.assert_equal_legs()
        mirror.remove()


@scenario(**LOCAL)
def hanging_leg_is_taken_out_by_hand(lab: Lab) -> None:
    """It hangs on one node. The command does not wait for disk-timeout. A release whose helper is killed is undone."""
    (_, disk), (mirror,) = start_on_parts(lab, 1, f"{SOON} --disk-timeout 1h")
    loads = [start_load(node, mirror) for node in lab.nodes]
    disk.lose_path([lab[2]])
    wait_hanging(mirror, {2: [2]})
    killer = at_release(lab[2], disk.name, KILL_HELPER)
    told = lab[1].clogctl_run("leg", mirror.name, "fail", "2", timeout=60)
    assert told.status == 0 and "out of use on all nodes" in told.out, told
    killer.wait()
    await_more_writes(loads, SOME_WRITES)
    wait_queueing(lab.nodes, [disk.name])
    disk.regain_path()
    lab[1].clogctl("leg", mirror.name, "return", "2")
    wait_well(mirror)
    stop_loads(loads)
    mirror.assert_equal_legs()
    mirror.remove()


def stuck_probes(node: Node) -> list[str]:
    """The process IDs of clogd's workers that wait for a disk."""
    return node.run("ps -e -o state=,pid=,args= | awk '$1 == \"D\" && $3 == \"clogd-disk\" { print $2 }'").out.split()


@scenario(**LOCAL, default=False)
def hang_that_cannot_be_ended(lab: Lab) -> None:
    """A suspended leg on one node is named with its cure. It stays in use, the other node goes on, and probes do not pile up."""
    fill_legs(lab)
    start_daemons_anew(lab, options=QUICK)
    gates = lab.each(lambda node: Gate(node, "leg1"))
    mirror = ManagedMirror(lab, legs=[lab[1].device("leg0"), gates[0].path]).create()
    wait_well(mirror)
    loads = [start_load(node, mirror) for node in lab.nodes]
    await_more_writes(loads, SOME_WRITES)
    gates[0].close()
    closed = time.monotonic()
    wait_hanging(mirror, {2: [1]}, "in a suspended device")
    lab.note(f"noticed after {time.monotonic() - closed:.0f} s\n{lab[2].clogctl('status', mirror.name)}")
    stuck = stuck_probes(lab[1])
    nap(OVERDUE_S)
    await_more_writes(loads[1:], SOME_WRITES)
    # The survey's probe, and perhaps one of a look at the legs that began before that was abandoned.
    assert 1 <= len(stuck) <= 2 and stuck_probes(lab[1]) == stuck, stuck
    gates[0].open()
    wait_hanging(mirror, {})
    assert not mirror.status(lab[1])["degraded"]
    stop_loads(loads)
    mirror.end()
