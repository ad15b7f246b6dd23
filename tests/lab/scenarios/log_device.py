# SPDX-License-Identifier: GPL-2.0-or-later
"""The log device fails under writes, comes back, or is slow."""
import time
from statistics import median

from lablib.cluster import Lab
from lablib.clustered import (ClusterMirror, Gate, assert_replicas_agree, blocks_of, die_writing_everywhere, fill_legs,
                              out_of_sync, start_daemons, wait_until)
from lablib.effort import Rounds
from lablib.legs import ManagedMirror, fail_disk, mend_disk, prepare, wait_well
from lablib.load import VerifiedLoad, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.fio import FioResult
from lablib.programs.stripe import DEPTH
from lablib.scenario import scenario
from scenarios.hangs import hanging
from scenarios.leg_outages import MODULES

TAGS = ("log-device",)
LOG_DEVICE = "/dev/mapper/logdev"
ATTENTION = 1
SECTORS_PER_MB = 2048
PART_MB = 24                # of each of two mirrors on the lab's legs
SLOW_MS = 2000
MEASURE_S = 8
RATIO_WANTED = 2
REPETITIONS_S = 17          # a new log writer repeats its writes for 15.5 s


def create(lab: Lab, **options) -> ClusterMirror:
    """A mirror in sync whose log device can be made to fail on each node."""
    fill_legs(lab)
    start_daemons(lab)
    lab.each(lambda node: node.dm_linear("logdev", "log"))
    mirror = ClusterMirror(lab, logdev=LOG_DEVICE, **options).create()
    mirror.wait_in_sync()
    return mirror


def assert_dead(mirror: ClusterMirror, node: Node) -> None:
    """The kernel, programs and people see it."""
    wait_until(lambda: node.mirror_status(mirror.name).log_words[-1] == "D", f"{node} sees the log device dead")
    status = mirror.status(node)
    assert (status["state"], status["log_device"]["health"]) == ("failed", "D"), status
    result = node.clogctl_run("status")
    assert result.status == ATTENTION and "failed: the log device cannot be written" in result.out, result
    assert "which is DEAD" in node.clogctl("status", mirror.name)


def assert_well(lab: Lab, mirror: ClusterMirror) -> None:
    for node in lab.nodes:
        wait_until(lambda: node.mirror_status(mirror.name).log_words[-1] == "A", f"{node} sees the log device well")
        wait_until(lambda: node.clogctl_run("status").status == 0, f"{node} sees no trouble")
        assert mirror.status(node)["state"] == "active"


def assert_device_says_clean(lab: Lab, mirror: ClusterMirror) -> None:
    """What was marked is marked no more: the device has heard of it."""
    lab.each(lambda node: node.dm_suspend(mirror.name))
    log = lab.read_log()
    assert 0 < len(log.clean) == log.region_count, f"{len(log.clean)} of {log.region_count} clean"
    lab.each(lambda node: node.dm_resume(mirror.name))


@scenario(tags=TAGS, rounds=Rounds(default=1, full=5, timeout_s=90))
def dead_log_device_holds_writes(lab: Lab, rounds: int) -> None:
    """With handle_errors no write ends while the log device is dead; after a reload with it back all go on."""
    fail_and_reload(lab, rounds)


@scenario(tags=TAGS, rounds=Rounds(full=5, timeout_s=90))
def dead_log_device_blocks_writes(lab: Lab, rounds: int) -> None:
    """The same with block_on_error, and a kernel that handles no errors."""
    fail_and_reload(lab, rounds, words=["block_on_error"], features="")


def bring_back(lab: Lab, mirror: ClusterMirror, loads: list[VerifiedLoad], flush: bool) -> None:
    """The device works again and the table is reloaded: the writes go on, and end well."""
    lab.each(lambda node: node.dm_undelay("logdev", "log"))
    mirror.reload(flush=flush)
    assert_well(lab, mirror)
    stop_loads(loads)
    mirror.wait_in_sync()
    assert_replicas_agree(lab)
    assert_device_says_clean(lab, mirror)


def fail_and_reload(lab: Lab, rounds: int, **options) -> None:
    mirror = create(lab, **options)
    for _ in range(rounds):
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, 1)
        lab.each(lambda node: node.dm_fail("logdev"))
        for node in lab.nodes:
            assert_dead(mirror, node)
        errors = sum(mirror.status(node)["counters"]["log_device_errors"] for node in lab.nodes)
        assert errors > 0, "the log device was never tried"
        assert not any(load.command.poll() for load in loads), "a write ended while the log could not be written"
        bring_back(lab, mirror, loads, flush=False)
    mirror.end()


@scenario(tags=TAGS, default=False)
def daemons_are_replaced_beside_a_dead_log_device(lab: Lab) -> None:
    """Its kernel reconnects without it, for the others have the state: it reads on, and its table can be replaced."""
    mirror = create(lab)
    loads = start_loads(lab.nodes, mirror.path)
    await_more_writes(loads, 1)
    lab.each(lambda node: node.dm_fail("logdev"))
    for node in lab.nodes:
        assert_dead(mirror, node)
        node.kill_clogd()
        node.start_clogd()
        node.run(f"dd if={mirror.path} of=/dev/null bs=1M count=1 iflag=direct status=none")
        assert_dead(mirror, node)
    assert not any(load.command.poll() for load in loads), "a write ended while the log could not be written"
    bring_back(lab, mirror, loads, flush=False)
    mirror.end()


@scenario(tags=TAGS, rounds=Rounds(full=5, timeout_s=90))
def dead_log_device_without_handle_errors(lab: Lab, rounds: int) -> None:
    """Without handle_errors the kernel hears of it, and writes on without a log, as with its own disk log."""
    mirror = create(lab, features="")
    for _ in range(rounds):
        loads = start_loads(lab.nodes, mirror.path)
        lab.each(lambda node: node.dm_fail("logdev"))
        for node in lab.nodes:
            assert_dead(mirror, node)
        await_more_writes(loads, 4 * DEPTH)
        bring_back(lab, mirror, loads, flush=True)
    mirror.end()


@scenario(tags=TAGS, nodes=3, modules=MODULES, timeout=180, default=False)
def log_device_dies_under_a_locked_suspend(lab: Lab) -> None:
    """With block_on_error, during a resync: the suspend ends although clogd cannot load the next table before that."""
    prepare(lab)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = ManagedMirror(lab, logdev="/dev/mapper/dlog")
    lab.each(lambda node: node.dm_create(mirror.name, node.clogctl(*mirror.table_words(node), "--block-on-error").strip()))
    wait_well(mirror)
    node, survivors = lab[1], lab.nodes[:2]
    copied = mirror.status(node)["counters"]["regions_recovered"]
    lab.each(lambda node: node.dm_slow_down("dleg1", "leg1", SLOW_MS), survivors)
    die_writing_everywhere(mirror, lab[3], survivors)
    wait_until(lambda: mirror.status(node)["counters"]["regions_recovered"] > copied, "the node resyncs")
    wait_until(lambda: 0 in lab.read_log().clean, "the first region is clean")
    suspend = f"dmsetup suspend --noflush --nolockfs {mirror.name} && dmsetup resume --noudevsync {mirror.name}"
    with node.dm_locked(mirror.name, then=suspend, timeout=20):
        fail_disk(lab, "log", survivors)
        write = node.start(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 oflag=direct")
        wait_until(lambda: mirror.status(node)["log_device"]["in_memory"], "the log is to move to memory")
        assert not write.poll(), "a write ended while the log could not be written"
    write.wait(60)
    mend_disk(lab, "leg1", survivors)
    wait_until(lambda: out_of_sync(mirror, node) == 0, "the resync", 60)
    lab.assert_same("leg0", "leg1")


def slowest_ms(result: FioResult) -> float:
    return 1000 * result.longest_write_s


def p99_ms(result: FioResult) -> float:
    return result.job["write"]["clat_ns"]["percentile"]["99.000000"] / 1e6


def create_two(lab: Lab) -> tuple[ClusterMirror, ClusterMirror]:
    """Mirrors side by side on the legs, whose log devices are parts of one disk; that of the first can be made late."""
    mirrors = []
    for number, name in enumerate(("slow", "other")):
        lab.each(lambda node: node.dm_create(f"{name}-part", f"0 1024 linear {node.device('log')} {1024 * number}"))
        lab.each(lambda node: node.dm_linear(f"{name}-log", f"/dev/mapper/{name}-part"))
        legs = [f"{lab[1].device(leg)} {SECTORS_PER_MB * PART_MB * number}" for leg in ("leg0", "leg1")]
        mirror = ClusterMirror(lab, name, legs=legs, length_sectors=SECTORS_PER_MB * PART_MB, region_size=64,
                               logdev=f"/dev/mapper/{name}-log")
        # The first node writes the log: the same for both.
        mirror.create_on(lab[1])
        lab.each(mirror.create_on, lab.nodes[1:])
        mirrors.append(mirror)
    for mirror in mirrors:
        mirror.wait_in_sync()
    return mirrors[0], mirrors[1]


@scenario(tags=TAGS, timeout=120, rounds=Rounds(default=1, full=5, timeout_s=120), default=False)
def slow_log_device_delays_no_other(lab: Lab, rounds: int) -> None:
    """Writes of one mirror wait 2 s for its log device; another mirror's, written by the same daemons, do not."""
    fill_legs(lab)
    # Without a window every write waits for its log device.
    start_daemons(lab, "--window 0")
    slow, other = create_two(lab)
    writer = lab[other.status(lab[1])["log_writer"]]
    assert slow.status(writer)["log_writer"] == writer.ident, "one daemon writes both logs"
    without, beside = [], []
    for _ in range(rounds):
        without.append(writer.fio(other.path, rw="randwrite", runtime=MEASURE_S))
        lab.each(lambda node: node.dm_slow_down("slow-log", "/dev/mapper/slow-part", SLOW_MS))
        jobs = [node.start_fio(slow.path, **blocks_of(node, PART_MB), runtime=MEASURE_S) for node in lab.nodes]
        beside.append(writer.fio(other.path, rw="randwrite", runtime=MEASURE_S))
        waited = [job.wait() for job in jobs]
        lab.each(lambda node: node.dm_undelay("slow-log", "/dev/mapper/slow-part"))
        assert max(slowest_ms(result) for result in waited) >= SLOW_MS, "the slow log device delayed nobody"
    before, after = (median(p99_ms(result) for result in results) for results in (without, beside))
    lab.note(f"p99 of the other mirror's writes: {before:.1f} ms, and {after:.1f} ms beside a log device that takes "
             f"{SLOW_MS} ms a write, {after / before:.2f} times (wanted: {RATIO_WANTED}); "
             f"the slowest of {sum(result.job['write']['total_ios'] for result in beside)}: "
             f"{max(slowest_ms(result) for result in beside):.0f} ms")
    late = [slowest_ms(result) for result in beside if slowest_ms(result) >= SLOW_MS / 2]
    assert not late, f"writes waited for another log's device: {late} ms"
    for mirror in (slow, other):
        mirror.wait_in_sync()
    assert_replicas_agree(lab)
    for mirror in (slow, other):
        mirror.remove()
    lab.assert_same("leg0", "leg1", 2 * PART_MB << 20)


@scenario(tags=TAGS, timeout=180, default=False)
def next_daemon_waits_for_a_write_of_the_killed_one(lab: Lab) -> None:
    """The log device holds a write when its daemon is killed. The next daemon serves other mirrors, and that one afterwards."""
    fill_legs(lab)
    start_daemons(lab, "--window 0")
    held, other = create_two(lab)
    node = lab[held.status(lab[1])["log_writer"]]
    writes = held.status(node)["counters"]["log_device_writes"]
    node.dm_suspend("slow-log", flush=False)
    write = node.start(f"dd if=/dev/urandom of={held.path} bs=4k count=1 seek=1000 oflag=direct")
    wait_until(lambda: held.status(node)["counters"]["log_device_writes"] > writes, "a write waits for the log device")
    node.kill_clogd()
    # The next daemon cannot rely on the device nodes that the last one found: udev may have given them to another user.
    node.run('number=$(dmsetup info -c --noheadings -o major,minor slow-log) && rm -f /dev/block/$number /dev/dm-${number#*:}')
    node.start_clogd()
    wait_until(lambda: "-> OFDLCK" in node.run("cat /proc/locks").out, "the open waits for the killed daemon's lock", 40)
    node.run(f"dd if=/dev/urandom of={other.path} bs=4k count=1 oflag=direct")
    node.dm_resume("slow-log")
    write.wait(60)
    assert "->" not in node.run("cat /proc/locks").out
    for mirror in (held, other):
        mirror.wait_in_sync()
        mirror.remove()
    lab.assert_same("leg0", "leg1", 2 * PART_MB << 20)


class LateLogWrite:
    """A mirror in sync whose log writer has a write of the bitmap held back."""
    REGION_BYTES = 1 << 19

    def __init__(self, lab: Lab) -> None:
        # A region stays dirty for long enough to hold the write that makes it clean.
        start_daemons(lab, "--mark-ahead 0 --hold 15000")
        self.lab = lab
        self.log_gates = lab.each(lambda node: Gate(node, "log"))
        self.leg_gates = lab.each(lambda node: Gate(node, "leg1"))
        self.mirror = ClusterMirror(lab, legs=["leg0", self.leg_gates[0].path], logdev=self.log_gates[0].path,
                                    region_size=self.REGION_BYTES // 512).create()
        self.mirror.wait_in_sync()
        self.former = lab[self.mirror.status(lab[1])["log_writer"]]
        self.others = [node for node in lab.nodes if node is not self.former]
        # Each node keeps the regions that it has copied dirty until it has flushed the legs. The old block must have none.
        regions = self.mirror.status(self.former)["regions"]
        wait_until(lambda: len(lab.read_log().clean) == regions, "the log device has the end of the resync")

    def write_command(self, region: int) -> str:
        return f"dd if=/dev/urandom of={self.mirror.path} bs=4k count=1 seek={region * self.REGION_BYTES // 4096} oflag=direct"

    def hold_a_mark(self) -> None:
        """The counter of writes would miss one that begins just as the gate closes, and no other begins behind that."""
        self.log_gates[self.former.ident - 1].close()
        self.former.start(self.write_command(3))
        wait_until(lambda: "log" in hanging(self.mirror, self.former), "a write waits for the log device")

    def hold_next_write(self) -> None:
        """That must be seconds away."""
        def count() -> int:
            return self.mirror.status(self.former)["counters"]["log_device_writes"]

        self.log_gates[self.former.ident - 1].close()
        writes = count()
        wait_until(lambda: count() > writes, "a write waits for the log device")

    def assert_hides_no_mark(self) -> None:
        """It lands after the last repetition of the next writer, and all nodes lose power."""
        lab, mirror, region = self.lab, self.mirror, 77
        time.sleep(REPETITIONS_S)
        self.leg_gates[self.others[0].ident - 1].close()
        self.others[0].start(self.write_command(region))
        wait_until(lambda: bool(lab.compare("leg0", "leg1")), "the legs differ")
        assert region not in lab.read_log().clean
        self.log_gates[self.former.ident - 1].open()
        wait_until(lambda: region in lab.read_log().clean, "the old block lands")
        lab.each(Node.power_off)

        lab.boot()
        start_daemons(lab)
        lab.each(lambda node: (Gate(node, "log"), Gate(node, "leg1")))
        lab.each(mirror.create_on)
        mirror.wait_in_sync()
        resynced = sum(mirror.status(node)["counters"]["regions_recovered"] for node in lab.nodes)
        assert 1 <= resynced <= 2, resynced
        mirror.end()


@scenario(tags=TAGS, timeout=180)
def late_write_of_a_former_log_writer_hides_no_mark(lab: Lab) -> None:
    """It lands after its successor's last repetition, and all nodes lose power: the backup has the dirty region."""
    late = LateLogWrite(lab)
    late.hold_a_mark()
    lab.cut_off(late.former)
    wait_until(lambda: late.mirror.status(late.others[0])["log_writer"] != late.former.ident, "another log writer")
    late.assert_hides_no_mark()


@scenario(tags=TAGS, timeout=180, default=False)
def late_write_of_a_killed_log_writer_hides_no_mark(lab: Lab) -> None:
    """No other node has the mirror when the daemon is killed. Its next daemon detaches the node before another starts."""
    late = LateLogWrite(lab)
    for node in late.others:
        late.mirror.remove_on(node)
    # The write that is held makes the region clean again, so the kernel waits for nothing and can be suspended.
    late.former.run(late.write_command(3))
    late.hold_next_write()
    late.former.kill_clogd()
    late.former.start_clogd()
    wait_until(lambda: "-> OFDLCK" in late.former.run("cat /proc/locks").out, "the open waits for the killed daemon's lock", 40)
    late.mirror.create_on(late.others[0])
    # It would attach as soon as the old block has landed, and have the bitmap written anew.
    late.former.kill_clogd()
    late.assert_hides_no_mark()
