# SPDX-License-Identifier: GPL-2.0-or-later
"""Mirrors that are made with `clogctl create`: their life, and their start after disks have failed or were tampered with."""
import signal
import time

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, fill_legs, wait_until
from lablib.host.san import San, wwn
from lablib.labelled import (DATA_OFFSET, LOG_OFFSET, MB, LabelledMirror, connect, connect_all, disconnect_all, image_of, must,
                             refusal, spoil_block)
from lablib.legs import LEGS, SOON, ManagedMirror, lasting_state, start_daemon, start_daemons_anew, wait_degraded, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs import debian
from lablib.scenario import scenario
from scenarios.start import FENCING, confirm_fencing, lose_node_2_in_a_change

DISKS = {"leg0": "17M", "leg1": "17M", "other": "20M", "log": "2M"}
NEEDS = {"nodes": 3, "disks": DISKS, "modules": ("dm_zero",), "tags": ("labelled",)}
A, B, OTHER = "/dev/mapper/dleg0", "/dev/mapper/dleg1", "/dev/mapper/dother"
SOME_WRITES = 30
HEADER_OFFSETS = (4096, 8192)
RING_OFFSET, RING_COPY_OFFSET = 64 << 10, 512 << 10


def begin(lab: Lab, disks: tuple[str, ...] = LEGS) -> None:
    fill_legs(lab)
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, disks)


def start_loads(mirror: LabelledMirror) -> list[VerifiedLoad]:
    """Behind what LabelledMirror.write() uses."""
    return [VerifiedLoad(node, mirror.path, 9 + node.ident, 1, rate_iops=100).start() for node in mirror.nodes]


def show(node: Node, *words: str) -> None:
    for line in node.clogctl(*words).splitlines():
        node.lab.note(line)


def assert_waits_for_node_3(lab: Lab) -> None:
    told = lab[1].run(f"{lab.binary('clogctl')} status", check=False).out
    lab.note(told)
    assert "node 3 may be writing regions that no daemon knows of" in told


def assert_only_disks(lab: Lab) -> None:
    for node in lab.nodes:
        assert not [name for name in node.dm_names() if name.startswith("data")], node.dm_names()


def fail_leg(mirror: LabelledMirror, disk: str) -> None:
    mirror.lab.each(lambda node: node.dm_fail(f"d{disk}"))
    mirror.write(mirror.lab[1])
    wait_degraded(mirror)


def mend_leg(lab: Lab, disk: str) -> None:
    def mend(node: Node) -> None:
        sectors = node.device_sectors(disk) - MB // 512
        node.dm_reload(f"d{disk}", f"0 {sectors} linear {node.device(disk)} {MB // 512}")
        node.dm_resume(f"d{disk}")

    lab.each(mend)


def reinstall_all(lab: Lab) -> None:
    """While the mirror is down."""
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: node.run("rm -rf /run/clogd"))
    start_daemons_anew(lab, lasting_state, SOON)


@scenario(**NEEDS, timeout=150)
def labelled_mirror_lives(lab: Lab) -> None:
    """One node creates, stops, starts and destroys a mirror for all. Wrong disks are refused, and stay as they are."""
    begin(lab)
    connect_all(lab, ["other"], lab.nodes[:2])
    before = [image_of(lab, disk) for disk in DISKS]
    create = ("create", "data")
    assert "node 3: it does not see the disk /dev/mapper/dother" in refusal(lab[1], *create, "--force", A, OTHER)
    lab[2].dm_create("user", f"0 8 linear {B} 0")
    assert "node 2: /dev/mapper/dleg1 is in use" in refusal(lab[1], *create, "--force", A, B)
    lab[2].dm_remove("user")
    assert [image_of(lab, disk) for disk in DISKS] == before

    mirror = LabelledMirror(lab).create()
    loads = start_loads(mirror)
    mirror.wait_complete()
    show(lab[2], "examine")
    show(lab[2], "status", "data")
    stop_loads(loads)
    held = lab[3].run(f"exec 3<{mirror.path}; {lab.binary('clogctl')} down data 3<&-; exit $?", 60, check=False)
    assert held.status == 1 and "node 3: data is in use" in held.err, held
    assert "which is up" in refusal(lab[3], "wipe", "--force", A)
    lab[1].run(f"mkfs.ext4 -q {mirror.path}")
    assert lab[1].run(f"blkid -p {A} {B}", check=False).out == ""
    mirror.write(lab[2])
    mirror.down()
    assert_only_disks(lab)
    mirror.assert_same_data()
    assert "has the label of data" in refusal(lab[1], "create", "more", "--without-fencing", A, B)

    reinstall_all(lab)
    disconnect_all(lab, "leg1", [lab[3]])
    assert f"leg 2 (WWID naa.{wwn('leg1')})" in refusal(lab[3], "up", "data")
    connect(lab[3], "leg1")
    must(lab[3], "up", "--all")
    lab.each(mirror.verify)
    assert "--force" in refusal(lab[2], "destroy", "data")
    must(lab[2], "destroy", "--force", "data")
    assert_only_disks(lab)
    assert lab[1].clogctl("examine", "--json") == {"mirrors": [], "disks": []}


@scenario(**NEEDS, timeout=150)
def node_that_no_daemon_has_met_is_waited_for(lab: Lab) -> None:
    """A new node starts the mirror alone, and loses its daemon. Only the log device tells the others that it may be writing."""
    def start_new(node: Node) -> None:
        node.run(f"rm -rf /run/clogd {lasting_state(node)}/*")
        start_daemon(node, lasting_state, SOON)

    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.down()
    lab.each(lambda node: node.kill_clogd())
    start_new(lab[3])
    must(lab[3], "up", "--local", "data")
    mirror.write(lab[3])
    lab[3].kill_clogd()

    lab.each(start_new, lab.nodes[:2])
    for node in lab.nodes[:2]:
        must(node, "up", "--local", "data")
        mirror.verify(node)
    assert_waits_for_node_3(lab)
    start_daemon(lab[3], lasting_state, SOON)
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=200)
def start_without_a_leg_waits_for_a_node_without_daemon(lab: Lab) -> None:
    """Node 3 still reads the first leg. The other nodes come back without it, and remember nothing of that table."""
    fencing = f"{SOON} --fencing on"
    others = lab.nodes[:2]
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[3])
    lab.each(lambda node: must(node, "down", "--local", "data"), others)
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: node.run("rm -rf /run/clogd"), others)
    disconnect_all(lab, "leg0", others)
    lab.each(lambda node: start_daemon(node, lasting_state, fencing), others)

    starting = lab[1].start(f"{lab.binary('clogctl')} up --local data")
    wait_until(lambda: "start it where it does not run" in lab[1].clogctl_run("status").out, "node 1 waits, and says why", 60)
    lab.note(lab[1].clogctl_run("status").out)
    assert mirror.status(lab[1])["changing_legs"] == [3]
    assert "SUSPENDED" in lab[1].run(f"dmsetup info {lab.device_for('read')}").out

    start_daemon(lab[3], lasting_state, fencing)
    starting.wait(60)
    mirror.write(lab[1])
    mirror.verify(lab[3])
    connect_all(lab, ["leg0"], others)
    mirror.up()
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=200)
def labelled_mirror_starts_without_its_log(lab: Lab) -> None:
    """A bad sector in the log on both legs, which work otherwise. Nothing names the nodes then, so a new daemon waits for all."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[2])
    mirror.down()
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: [spoil_block(node, leg, LOG_OFFSET) for leg in LEGS])
    lab.each(lambda node: node.run(f"rm -rf /run/clogd {lasting_state(node)}/*"))
    lab.each(lambda node: start_daemon(node, lasting_state, f"{SOON} --fencing on"), lab.nodes[:2])
    mirror.up()
    wait_until(lambda: mirror.status(lab[1])["log_device"].get("in_memory"), "the log is to move to memory")
    assert_waits_for_node_3(lab)
    assert mirror.status(lab[1])["in_sync"] == 0

    start_daemon(lab[3], lasting_state, f"{SOON} --fencing on")
    mirror.up()
    mirror.write(lab[3])
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] == status["regions"], "all is resynced")
    show(lab[1], "status", "data")
    for leg in LEGS:
        mend_leg(lab, leg)
    mirror.wait_complete()
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, corosync=False, timeout=200)
def daemons_follow_the_node_list(lab: Lab) -> None:
    """Node 3 is added to corosync.conf under running daemons. A mirror that starts without its log waits for it too."""
    first = lab.nodes[:2]
    lab.each(lambda node: node.start_corosync(node_count=2), first)
    lab.wait_quorate(2)
    lab.each(lambda node: start_daemon(node, lasting_state, f"{SOON} --fencing on"), first)
    connect_all(lab)
    mirror = LabelledMirror(lab, nodes=first)
    mirror.create("--nosync").wait_complete()
    mirror.down()
    lab.each(lambda node: node.run(node.configure_corosync(3)), first)
    lab[1].run("corosync-cfgtool -R")
    lab.each(lambda node: [spoil_block(node, leg, LOG_OFFSET) for leg in LEGS])
    mirror.up()
    wait_until(lambda: "node 3 not confirmed as fenced" in lab[1].clogctl_run("status").out, "a wait for node 3")
    assert mirror.status(lab[1])["in_sync"] == 0

    lab[3].start_corosync()
    lab.wait_quorate()
    start_daemon(lab[3], lasting_state, f"{SOON} --fencing on")
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] == status["regions"], "all is resynced")
    mirror.down()
    lab.each(Node.power_off)


@scenario(**NEEDS | {"nodes": 2}, timeout=150)
def label_is_read_from_either_header(lab: Lab) -> None:
    """Each leg has a bad sector in another copy of its header."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    mirror.down()
    for disk, offset in zip(LEGS, HEADER_OFFSETS):
        lab.each(lambda node, disk=disk, offset=offset: spoil_block(node, disk, offset))
    assert mirror.up() == ""
    mirror.wait_complete()
    lab.each(mirror.verify)
    mirror.down()


def newest_record_offset(node: Node, leg: int) -> int:
    """Within the ring."""
    disk = next(disk for disk in node.clogctl("examine", "--json")["disks"] if disk.get("leg") == leg)
    return (disk["epoch"] % 4 * 8 + disk["generation"] % 8) * 4096


@scenario(**NEEDS | {"nodes": 2}, timeout=200, variants={"ring": {"ring": RING_OFFSET}, "copy": {"ring": RING_COPY_OFFSET}},
          only_in_full=("copy",))
def only_complete_leg_has_a_bad_sector_in_its_label(lab: Lab, ring: int) -> None:
    """It has the newest record, and fails writes too. The mirror starts without force, until the ring has gone round."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    must(lab[1], "leg", "data", "fail", "2")
    mirror.write(lab[1])
    mirror.down()
    offset = ring + newest_record_offset(lab[1], 1)
    lab.each(lambda node: spoil_block(node, "leg0", offset))
    assert mirror.states() == {1: "complete", 2: "stale"}
    for _ in range(3):      # a start and a stop write four of eight blocks
        mirror.up()
        lab.each(mirror.verify)
        mirror.down()
    mirror.up()
    must(lab[1], "leg", "data", "return", "2")
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=200)
def labelled_mirror_loses_leg_and_power(lab: Lab) -> None:
    """The first leg fails under writes, then all nodes. The stale leg alone is refused, the newest one starts."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    loads = start_loads(mirror)
    fail_leg(mirror, "leg0")
    await_more_writes(loads, SOME_WRITES)
    stop_loads(loads)
    mirror.write(lab[2])
    lab.power_off()
    lab.boot()
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, ["leg1"])
    lab.note(mirror.up().strip())
    lab.each(mirror.verify)
    mirror.down()
    disconnect_all(lab, "leg1")
    connect_all(lab, ["leg0"])
    assert "'clogctl up --force data' starts from /dev/mapper/dleg0" in refusal(lab[2], "up", "data")
    assert_only_disks(lab)
    disconnect_all(lab, "leg0")
    connect_all(lab, ["leg1"])
    mirror.up()
    connect_all(lab, ["leg0"])
    mirror.wait_complete()
    mirror.verify(lab[3])
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS | {"nodes": 2, "tags": ("labelled", "split")}, timeout=200)
def abandoned_devices_release_the_disks_at_once(lab: Lab) -> None:
    """Somebody removes only the top device, and a look at the legs finds the rest. Its removal does not wait for that look."""
    begin(lab)
    mirror = LabelledMirror(lab).create("--nosync")
    node = lab[2]
    # While it is open, the event of the removal does not make clogd remove it. A resume is followed by a look.
    node.run("dmsetup mknodes && { dmsetup remove --retry data && sleep 3; } </dev/mapper/data-clogd-write")
    node.run("dmsetup suspend --noflush data-clogd-write && dmsetup resume data-clogd-write")
    wait_until(lambda: "data-clogd-write" not in node.dm_names(), "clogd removes its devices")
    assert "cannot be released" not in node.clogctl_run("down", "--local", "data").err
    assert not any(name.startswith("data") for name in node.dm_names()), node.dm_names()
    mirror.down()


@scenario(**NEEDS | {"nodes": 2}, timeout=200)
def labelled_disk_with_later_data_is_not_overwritten(lab: Lab) -> None:
    """The nodes and their legs are from before a disk was added. Adding it again would erase the only copy of later writes."""
    begin(lab, (*LEGS, "other"))
    mirror = LabelledMirror(lab).create("--nosync")
    mirror.down()
    snapshots = {disk: image_of(lab, disk) for disk in LEGS}
    mirror.up()
    must(lab[1], "leg", "data", "add", OTHER)
    mirror.wait_complete(3)
    mirror.write(lab[1])
    mirror.down()
    disconnect_all(lab, "other")
    for disk, snapshot in snapshots.items():
        lab.disks.write(disk, 0, snapshot)
    reinstall_all(lab)
    mirror.up()
    connect_all(lab, ["other"])
    later = image_of(lab, "other")
    assert "may have its newest data" in refusal(lab[1], "leg", "data", "add", OTHER)
    assert image_of(lab, "other") == later
    show(lab[1], "examine", OTHER)
    must(lab[1], "leg", "data", "add", OTHER, "--force")
    mirror.wait_complete(3)
    mirror.down()


@scenario(**NEEDS, timeout=200)
def labelled_spare_has_lost_its_label(lab: Lab) -> None:
    """As after a repeated command that has failed. The status names the spare, and the disk can be added again."""
    begin(lab, (*LEGS, "other"))
    mirror = LabelledMirror(lab).create("--nosync")
    blank = image_of(lab, "other")
    must(lab[1], "leg", "data", "add", "--spare", OTHER)
    mirror.write(lab[2])
    mirror.down()
    lab.disks.write("other", 0, blank)
    mirror.up()
    wait_until(lambda: "a spare, failed" in lab[1].clogctl_run("status", "data").out, "the status names the spare", 90)
    assert "is a spare: 'remove' it" in refusal(lab[1], "leg", "data", "replace", "3", OTHER)
    must(lab[1], "leg", "data", "remove", "3")
    must(lab[1], "leg", "data", "add", "--spare", OTHER)
    wait_until(lambda: not any(mirror.status(node)["degraded"] for node in lab.nodes), "the spare works", 90)
    lab.each(mirror.verify)
    mirror.down()


@scenario(**NEEDS, timeout=200)
def labelled_leg_is_rolled_back_or_cloned(lab: Lab) -> None:
    """A first leg that was restored from a snapshot gets a full copy. A clone is ignored, and refused if it is alone."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    snapshot = image_of(lab, "leg0")
    mirror.write(lab[3])
    mirror.down()
    lab.disks.write("leg0", 0, snapshot)
    assert mirror.states() == {1: "rolled back", 2: "complete"}
    assert "rolled back" in mirror.up()
    lab.each(mirror.verify)
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()

    lab.disks.write("other", 0, image_of(lab, "leg1"))
    connect(lab[1], "other")
    assert f"{OTHER} is a clone of {B}" in mirror.up()
    mirror.down()
    for disk in LEGS:
        lab[1].dm_remove(f"d{disk}")
    assert "is a clone" in refusal(lab[1], "up", "data")
    assert_only_disks(lab)


def restore_in_power_failure(lab: Lab, leg: str, snapshot: bytes) -> None:
    lab.power_off()
    lab.disks.write(leg, 0, snapshot)
    lab.boot()
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    connect_all(lab, LEGS)


@scenario(**NEEDS, timeout=300)
def labelled_leg_is_rolled_back_after_a_crash(lab: Lab) -> None:
    """The labels of a running mirror get a new generation after a write, so a snapshot shows without a clean stop too."""
    def generation() -> int:
        return min(disk["generation"] for disk in lab[1].clogctl("examine", "--json")["disks"])

    def has_advanced() -> bool:
        time.sleep(2)
        return generation() > before + 1

    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    snapshot, before = image_of(lab, "leg0"), generation()
    mirror.write(lab[3])
    wait_until(has_advanced, "the labels have a new generation", 90)
    restore_in_power_failure(lab, "leg0", snapshot)
    assert "rolled back" in mirror.up()
    lab.each(mirror.verify)
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=240)
def labelled_leg_is_rolled_back_after_a_change(lab: Lab) -> None:
    """The only complete leg is restored to a time before the other one failed. Only the nodes know that, and they refuse it."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    snapshot = image_of(lab, "leg0")
    fail_leg(mirror, "leg1")
    mirror.write(lab[3])
    restore_in_power_failure(lab, "leg0", snapshot)
    assert "rolled back" in refusal(lab[2], "up", "data")
    assert "forced to start" in mirror.up("--force")
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


def create_with_failing_saves(lab: Lab) -> LabelledMirror:
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    lab.each(lambda node: node.run(f"cd {lasting_state(node)}/legs && for file in *.seen *.label; do "
                                   "until mkdir $file.new; do sleep 0.1; done; done"))
    return mirror


def stop_unsaved(mirror: LabelledMirror) -> None:
    mirror.down()
    wait_until(lambda: all("cannot save" in node.clogd_log() for node in mirror.lab.nodes), "the saves to fail")


def assert_needs_second_leg(mirror: LabelledMirror) -> None:
    """The first leg was rolled back, and the second one is disconnected."""
    lab = mirror.lab
    assert "too few nodes remember" in refusal(lab[2], "up", "data")
    connect_all(lab, ("leg1",))
    assert "rolled back" in mirror.up("--force")
    lab.each(mirror.verify)
    mirror.wait_complete()
    mirror.down()
    mirror.assert_same_data()


def allow_saves(lab: Lab) -> None:
    lab.each(lambda node: node.run(f"rmdir {lasting_state(node)}/legs/*.new"))
    wait_until(lambda: all(node.run(f"find {lasting_state(node)}/legs -name '*.node' -size +6c").out for node in lab.nodes),
               "the witness files are no longer truncated")


@scenario(**NEEDS, timeout=240, default=False)
def labelled_leg_is_rolled_back_while_saves_fail(lab: Lab) -> None:
    """No node has saved how far the labels have got, so the leg does not start alone. The other one shows the rollback."""
    mirror = create_with_failing_saves(lab)
    snapshot = image_of(lab, "leg0")
    mirror.write(lab[3])
    stop_unsaved(mirror)
    restore_in_power_failure(lab, "leg0", snapshot)
    allow_saves(lab)
    disconnect_all(lab, "leg1")
    assert "too few nodes remember" in refusal(lab[2], "up", "data")
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    assert_needs_second_leg(mirror)


@scenario(**NEEDS, timeout=240, default=False)
def labelled_mirror_is_forced_once_after_saves_fail(lab: Lab) -> None:
    """No node could notice a rollback of both legs, so the administrator has to rule that out."""
    mirror = create_with_failing_saves(lab)
    mirror.write(lab[3])
    stop_unsaved(mirror)
    restore_in_power_failure(lab, "leg0", image_of(lab, "leg0"))
    allow_saves(lab)
    reason = refusal(lab[2], "up", "data")
    assert "could not save its state" in reason and "'clogctl up --force " in reason
    mirror.up("--force")
    mirror.wait_complete()
    mirror.down()
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    mirror.up()
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=240,
          variants={"empty": {"spoil": "truncate -s 0 *.seen *.label *.set"},
                    "cut-short": {"spoil": "truncate -s -3 *.seen *.label"},
                    "deleted": {"spoil": "rm *.seen *.label"}}, only_in_full=("empty", "deleted"))
def labelled_leg_is_rolled_back_and_saved_files_are(lab: Lab, spoil: str) -> None:
    """No node can read how far the labels have got, so the leg does not start alone."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    snapshot = image_of(lab, "leg0")
    mirror.write(lab[3])
    mirror.down()
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: node.run(f"cd {lasting_state(node)}/legs && {spoil} && sync"))
    restore_in_power_failure(lab, "leg0", snapshot)
    disconnect_all(lab, "leg1")
    assert_needs_second_leg(mirror)


@scenario(**NEEDS, timeout=240)
def altered_saved_files_are_named(lab: Lab) -> None:
    """On a file system with extended attributes, as on a real node. The other nodes tell what this one has lost."""
    node, state = lab[1], "/run/state"
    begin(lab)
    node.kill_clogd()
    node.run(f"mkfs.ext4 -q {node.device('other')} && mkdir {state} && mount {node.device('other')} {state}", 120)
    try:
        start_daemon(node, lambda _: state, SOON)
        mirror = LabelledMirror(lab).create()
        mirror.wait_complete()
        mirror.write(node)
        mirror.down()
        node.kill_clogd(signal.SIGTERM)
        names = node.run(f"cd {state} && ls nodes legs/*").out.split()
        assert {name.partition(".")[2] for name in names} >= {"", "set", "seen", "label", "node", "index"}, names
        for name in names:
            node.run(f"cd {state} && printf '\\377' | dd of={name} bs=1 seek=$(($(stat -c %s {name}) - 2)) conv=notrunc")
        start_daemon(node, lambda _: state, SOON)
        mirror.up()
        lab.each(mirror.verify)
        assert [name for name in names if f"{state}/{name} is damaged" not in node.all_clogd_logs()] == []
        mirror.down()
        node.kill_clogd(signal.SIGTERM)
    finally:
        node.run(f"umount -l {state}")


def create_with_fencing(lab: Lab) -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, FENCING)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[2])
    return mirror


def fail_leg_and_show_it_in_the_log(mirror: LabelledMirror) -> None:
    """A daemon without records learns of a change only from the log's header. Node 1 must not suspend the mirror before that is
    written: the next log writer would write the header last, and so not at all while a leg fails."""
    lab, node = mirror.lab, mirror.lab[1]
    header = lab.disks.read("leg0", MB + LOG_OFFSET, 512)
    node.run("dmsetup load data --table '0 8 zero'")    # holds up the change
    lab.each(lambda one: one.dm_fail("dleg1"))
    wait_until(lambda: mirror.status(node)["degraded"], "the change is decided")
    node.start(f"dd if=/dev/zero of={mirror.path} bs=4k seek=2048 count=1 oflag=direct")
    wait_until(lambda: lab.disks.read("leg0", MB + LOG_OFFSET, 512) != header, "the log shows the change")
    node.run("dmsetup clear data")


@scenario(**NEEDS | {"nodes": 2, "tags": ("labelled", "split")}, timeout=240)
def labelled_survivor_is_forced_in_a_change(lab: Lab) -> None:
    """Node 1 has also lost its saved records. `up --force` ends the wait, and warns only if it has forced something."""
    mirror, node = create_with_fencing(lab), lab[1]
    assert "forced" not in mirror.up("--force")
    writer = lose_node_2_in_a_change(mirror, lambda: fail_leg_and_show_it_in_the_log(mirror))
    node.run(f"rm -r {lasting_state(node)}/*")
    start_daemon(node, lasting_state, FENCING)
    confirm_fencing(node, lab[2])
    wait_until(lambda: "'clogctl up --force " in " ".join(node.clogctl_run("status", "data").out.split()),
               "the status names the command")
    assert "forced to go on without the absent nodes" in mirror.up("--force")
    assert writer.wait().status == 0
    mirror.write(node)
    mirror.verify(node)


@scenario(**NEEDS | {"nodes": 2, "tags": ("labelled", "split")}, timeout=240)
def labelled_survivor_loses_its_records_in_a_suspend(lab: Lab) -> None:
    """Its daemon dies before it has answered the suspend. The next one takes the disks from the label, and ends the change."""
    mirror, node = create_with_fencing(lab), lab[1]
    header = lab.disks.read("leg0", MB + LOG_OFFSET, 512)
    lab.each(lambda one: one.run("dmsetup load data --table '0 8 zero'"))    # holds up the change
    lab.each(lambda one: one.dm_fail("dleg1"))
    writer = node.start(f"dd if={mirror.path} of={mirror.path} bs=4k count=1 iflag=direct oflag=direct")
    wait_until(lambda: mirror.status(node)["degraded"], "the change is decided")
    node.dm_slow_down("dleg0", "leg0", 2000, SECTORS_PER_MB)    # a suspend ends with a flush
    node.run("dmsetup clear data")
    wait_until(lambda: "SUSPENDED" in node.run(f"dmsetup info {lab.device_for('write')}").out, "the suspend")
    node.kill_clogd()
    lab[2].power_off()
    node.run(f"rm -r {lasting_state(node)}/*")
    node.dm_undelay("dleg0", "leg0", SECTORS_PER_MB)
    lab.wait_quorate([1])
    lab.disks.write("leg0", MB + LOG_OFFSET, header)     # as if the change had not reached the log yet
    start_daemon(node, lasting_state, FENCING)
    confirm_fencing(node, lab[2])
    assert writer.wait(60).status == 0
    mirror.write(node)
    mirror.verify(node)


@scenario(**NEEDS, timeout=240)
def labelled_legs_diverge(lab: Lab) -> None:
    """After a forced start from a stale leg the other one is not overwritten, nor used, until the administrator says so."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    fail_leg(mirror, "leg0")
    mirror.down()
    mirror.written.pop()
    mend_leg(lab, "leg0")
    disconnect_all(lab, "leg1")
    assert "forced to start from /dev/mapper/dleg0" in mirror.up("--force")
    newer = image_of(lab, "leg1")
    connect_all(lab, ["leg1"])
    wait_until(lambda: mirror.status(lab[1])["legs"][1].get("obstacle"), "clogd has found the other leg")
    show(lab[1], "status", "data")
    told = "".join(node.clogd_log() for node in lab.nodes)
    assert f"'clogctl leg {mirror.name} return 2' overwrites it" in told and "blkdiscard" not in told
    mirror.down()
    assert "diverged" in refusal(lab[2], "up", "data")
    assert image_of(lab, "leg1") == newer
    mirror.up("--force")
    mirror.wait_complete()
    mirror.verify(lab[2])
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, timeout=200)
def existing_data_gets_labels(lab: Lab) -> None:
    """--keep-data mirrors a file system without touching it, and adopt takes over a running mirror without a copy."""
    begin(lab, (*LEGS, "other", "log"))
    lab[1].run(f"mkfs.ext4 -q {A}")
    data = image_of(lab, "leg0")
    assert "--keep-data" in refusal(lab[1], "create", "data", "--without-fencing", A, OTHER)
    assert "too small" in refusal(lab[1], "create", "data", "--without-fencing", "--keep-data", A, B)
    mirror = LabelledMirror(lab, legs=["leg0", "other"]).create("--keep-data")
    mirror.wait_complete(1)
    mirror.down()
    assert image_of(lab, "leg0") == data
    assert image_of(lab, "other")[MB + DATA_OFFSET:][:len(data) - MB] == data[MB:]
    mirror.up()
    mirror.write(lab[2])
    fail_leg(mirror, "other")
    mirror.down()
    mirror.up()
    mirror.verify(lab[3])
    must(lab[1], "destroy", "--force", "data")

    table = ManagedMirror(lab, name="old", logdev="/dev/mapper/dlog").create()
    wait_well(table)
    mirror = LabelledMirror(lab, "old")
    mirror.write(lab[1])
    must(lab[2], "adopt", "old")
    mirror.down()
    lab.each(lambda node: node.kill_clogd())
    lab.each(lambda node: node.run("rm -rf /run/clogd"))
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    lab.each(lambda node: must(node, "up", "--boot"))
    lab.each(mirror.verify)
    assert all(mirror.status(node)["counters"]["regions_recovered"] == 0 for node in lab.nodes)
    mirror.assert_equal_legs()


@scenario(**NEEDS, timeout=200)
def adopted_mirror_gives_up_its_log_device(lab: Lab) -> None:
    """That takes a labelled leg, which then has to stay. A spare is not enough, because it has no copy of the log."""
    begin(lab, (*LEGS, "other", "log"))
    wait_well(ManagedMirror(lab, name="old", logdev="/dev/mapper/dlog").create())
    mirror = LabelledMirror(lab, "old")
    must(lab[1], "adopt", "old")
    must(lab[1], "leg", "old", "add", "--spare", OTHER)
    assert "room for the log" in refusal(lab[1], "leg", "old", "replace", "log", OTHER)
    must(lab[1], "leg", "old", "remove", OTHER)
    must(lab[1], "leg", "old", "add", "--force", OTHER)
    wait_until(lambda: [leg["state"] for leg in mirror.status(lab[1])["legs"]] == ["in use"] * 3, "the new leg is complete")
    assert "has its log on all legs now" in must(lab[1], "leg", "old", "replace", "log", OTHER).out
    mirror.write(lab[2])
    assert "room for the log" in refusal(lab[1], "leg", "old", "remove", OTHER)
    status = mirror.status(lab[1])
    assert status["log_device"]["on_legs"] and not status["degraded"], status
    lab.each(mirror.verify)


@scenario(tags=("san", "labelled"), nodes=3, disks={"leg0": "16M", "leg1": "16M"}, modules=("dm_zero",), timeout=300,
          san=San(arrays=(("leg0",), ("leg1",)), paths=2, large_sectors=LEGS))
def san_labelled_mirror(lab: Lab) -> None:
    """On multipath devices with large sectors: an array fails under writes, and is absent at the next start."""
    fill_legs(lab)
    start_daemons_anew(lab, lasting_state, f"{SOON} --fencing on")
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    mirror.wait_complete()
    show(lab[2], "examine")
    loads = start_loads(mirror)
    lab.arrays[0].power_off()
    mirror.write(lab[1])
    await_more_writes(loads, SOME_WRITES)
    stop_loads(loads)
    mirror.down()
    lab.note(mirror.up().strip())
    mirror.write(lab[2])
    lab.arrays[0].boot()
    mirror.wait_complete()
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data(DATA_OFFSET)


@scenario(tags=("san", "labelled"), nodes=2, disks={"leg0": "16M", "leg1": "16M"}, modules=("dm_zero",), timeout=300,
          san=San(arrays=(("leg0",), ("leg1",)), multipath=False))
def san_labelled_disks_return_renumbered(lab: Lab) -> None:
    """A disk vanishes under a running mirror, and is found by its label when it returns as another device."""
    fill_legs(lab)
    start_daemons_anew(lab, lasting_state, SOON)
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create("--nosync")
    wait_well(mirror)
    number = f"stat -Lc %t:%T {lab[1].device('leg0')}"
    before = lab[1].run(number).out
    # Otherwise the number is free again if clogd lets go of the disk before it returns.
    holder = lab[1].start(f"exec 3<{lab[1].device('leg0')} && touch /run/lab/held && exec sleep 600")
    lab[1].run("until rm /run/lab/held; do sleep 0.1; done")
    lab.each(lambda node: node.log_out(lab.arrays[0]))
    lab.each(lambda node: node.log_in(lab.arrays[0]))
    holder.kill()
    assert lab[1].run(number).out != before
    mirror.write(lab[2])
    mirror.wait_complete()
    mirror.verify(lab[1])
    mirror.down()
    first, second = (image_of(lab, leg)[DATA_OFFSET:DATA_OFFSET + MB] for leg in LEGS)
    assert first == second and any(first)


@scenario(nodes=2, disks={"leg0": "16M", "leg1": "16M"}, memory=debian.MEMORY, modules=debian.MODULES, debian=True,
          corosync=False, timeout=600, default=False, tags=("deployed", "labelled"))
def labelled_mirror_starts_at_boot(lab: Lab) -> None:
    """On whole Debian systems the units start a mirror on a node that has forgotten it, and when its disks come late."""
    def is_up(node: Node) -> bool:
        return node.run(f"test -b {mirror.path}", check=False).status == 0

    debian.install_clogd(lab)
    lab.each(lambda node: node.run("udevadm control --reload"))
    connect_all(lab)
    debian.start_cluster(lab, "corosync clogd")
    wait_until(lambda: lab[1].clogctl("status", "--json")["node"]["members"] == [1, 2], "clogd on both nodes", 120)
    mirror = LabelledMirror(lab).create("--nosync")
    mirror.write(lab[2])
    node = lab[2]
    node.run("systemctl stop clogd-mirrors && systemctl stop clogd", 120)
    assert sorted(node.dm_names()) == ["dleg0", "dleg1"], node.dm_names()
    disconnect_all(lab, "leg0", [node])
    disconnect_all(lab, "leg1", [node])
    node.run("rm -r /var/lib/clogd /run/clogd && systemctl start clogd && systemctl start clogd-up", 120)
    assert not is_up(node)
    for leg in LEGS:
        node.run(f"dmsetup create d{leg} --uuid mpath-3{wwn(leg)} --table '0 {15 * 2048} linear {node.device(leg)} 2048'")
    wait_until(lambda: is_up(node), "udev has had the mirror started", 120)
    mirror.verify(node)
    assert node.run(f"lsblk --nodeps --noheadings -o FSTYPE {A}").out == "clogd_member\n"
    node.run("clogctl down --local data && systemctl start clogd-up")
    assert not is_up(node)
    lab.each(Node.power_off)
