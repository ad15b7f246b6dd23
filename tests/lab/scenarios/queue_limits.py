# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror has the queue limits of its legs after each kind of change, and fsync reaches the legs through all that is on it."""
import os
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, ClusterMirror, wait_until
from lablib.host.san import wwn
from lablib.labelled import LabelledMirror, connect_all, disconnect_all, must, refusal
from lablib.legs import LEGS, SOON, ManagedMirror, copied, start_daemons_anew, wait_well
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.dm import in_sysfs
from lablib.scenario import scenario

# Disks of scsi_debug, whose cache can be switched off: Linux 6.12 ignores a disk's queue/write_cache when it stacks devices.
SCSI_DISKS = {"leg0": "/dev/sda", "leg1": "/dev/sdb", "leg2": "/dev/sdc", "leg3": "/dev/sdd"}
DISKS = {"leg0": "17M", "leg1": "17M", "log": "3M"}
NEEDS = {"nodes": 1, "corosync": False, "disks": DISKS, "modules": ("dm_zero", "sd_mod"), "timeout": 240, "tags": ("limits",)}
LABELLED = NEEDS | {"tags": ("labelled", "limits")}
OPTIONS = f"--standalone --hold 1000 {SOON}"
FSYNCS = 50
FLUSHES_WORD = 15       # of a device's stat
# All that a stacked device takes over from those below it, but write_cache, fua, and what a mirror never takes.
LIMITS = ("logical_block_size", "physical_block_size", "minimum_io_size", "optimal_io_size", "../alignment_offset",
          "max_sectors_kb", "max_hw_sectors_kb", "max_segments", "max_segment_size", "stable_writes", "rotational")
LAX = {"rotational": 0, "stable_writes": 0, "max_sectors_kb": 64}
STRICT = {"rotational": 1, "stable_writes": 1, "max_sectors_kb": 32}
SYNCED_WRITES = """python3 -I - <<'END'
import mmap, os
block = mmap.mmap(-1, 4096)
device = os.open("{path}", os.O_WRONLY | os.O_DIRECT | {flags})
for _ in range({count}):
    os.pwrite(device, block, 0)
    {sync}
END"""


def set_cache(node: Node, path: str, mode: str) -> None:
    """`mode`: "write back" or "write through"."""
    folder = f"/sys/block/{os.path.basename(path)}"
    if path in SCSI_DISKS.values():
        node.run(f"cd {folder}/device/scsi_disk/* && echo 'temporary {mode}' >cache_type")
    else:
        node.run(f"echo '{mode}' >{folder}/queue/write_cache")


def make_scsi_disks(node: Node, count: int, parameters: str) -> None:
    paths = list(SCSI_DISKS.values())[:count]
    node.run(f"modprobe -r scsi_debug && modprobe scsi_debug add_host={count} per_host_store=1 dev_size_mb=17 delay=0 "
             f"opt_blks=0 {parameters}")
    wait_until(lambda: node.run(f"blockdev --getsz {' '.join(paths)}", check=False).status == 0, "the disks appear")


def connect_scsi(node: Node, disk: str) -> None:
    """As lablib.labelled.connect()."""
    path = SCSI_DISKS[disk]
    node.dm_create(f"d{disk}", f"0 {node.device_sectors(path) - SECTORS_PER_MB} linear {path} {SECTORS_PER_MB}",
                   uuid=f"mpath-3{wwn(disk)}")


def begin(lab: Lab, cached: Sequence[str] = ()) -> Node:
    """The disks with a cache also have the stricter limits."""
    node = lab[1]
    make_scsi_disks(node, len(SCSI_DISKS), "lbpu=1")
    for disk, path in SCSI_DISKS.items():
        set_cache(node, path, "write back" if disk in cached else "write through")
        limits = STRICT if disk in cached else LAX
        node.run(f"cd /sys/block/{os.path.basename(path)}/queue && " +
                 " && ".join(f"echo {value} >{name}" for name, value in limits.items()))
        connect_scsi(node, disk)
        assert has_cache(node, f"d{disk}") == (disk in cached)
    start_daemons_anew(lab, options=OPTIONS)
    return node


def limits_of(node: Node, name: str) -> dict[str, str]:
    return dict(zip(LIMITS, node.run(f"{in_sysfs(name)} cd $at/queue && cat {' '.join(LIMITS)}").out.split(), strict=True))


def has_cache(node: Node, name: str) -> bool:
    return node.sysfs_line(name, "queue/write_cache").strip() == "write back"


def assert_follows(node: Node, name: str, leg: str) -> None:
    """The mirror gets all limits of that leg, which is its strictest one."""
    wanted = limits_of(node, leg)
    try:
        wait_until(lambda: limits_of(node, name) == wanted, f"{name} has the limits of {leg}")
    finally:
        assert limits_of(node, name) == wanted, (limits_of(node, name), wanted)
    # dm-mirror cannot pass this request on, and the own target can if all legs take it.
    is_own_target = node.run(f"dmsetup table {name}").out.split()[2] == "clogd"
    legs = node.mirror_status(name).devices if is_own_target else []
    of_legs = [int(node.run(f"cat /sys/dev/block/{number}/queue/write_zeroes_max_bytes").out) for number in legs]
    assert int(node.sysfs_line(name, "queue/write_zeroes_max_bytes")) == min(of_legs, default=0)


def stack_volume(node: Node, mirror: ClusterMirror) -> str:
    """Like a logical volume, it takes over the mirror's limits now."""
    return node.dm_create("volume", f"0 {SECTORS_PER_MB} linear {mirror.path} {SECTORS_PER_MB}")


def read_below(node: Node, disk: str, file: str) -> str:
    return node.run(f"{in_sysfs(f'd{disk}')} cat $at/slaves/*/{file}").out.strip()


def flushes(node: Node, disks: Sequence[str]) -> list[int]:
    return [int(read_below(node, disk, "stat").split()[FLUSHES_WORD]) for disk in disks]


def assert_flushed(node: Node, path: str, disks: Sequence[str]) -> None:
    """Each fsync makes each of these disks flush its cache. So does each write with O_DSYNC, unless the disks have FUA."""
    ways = [("0", "os.fsync(device)")]
    if read_below(node, disks[0], "queue/fua") == "0":
        ways.append(("os.O_DSYNC", ""))
    for flags, sync in ways:
        before = flushes(node, disks)
        node.run(SYNCED_WRITES.format(path=path, flags=flags, sync=sync, count=FSYNCS))
        made = [after - old for after, old in zip(flushes(node, disks), before)]
        assert min(made) >= FSYNCS, f"{FSYNCS} synchronous writes to {path} have made {made} flushes on {disks}"


def assert_clogd_flushes(node: Node, mirror: ClusterMirror, disks: Sequence[str]) -> None:
    """A region that was written without fsync becomes clean only after a flush."""
    wait_until(lambda: mirror.status(node)["dirty"] == 0, "all regions are clean", 60)
    before = flushes(node, disks)
    node.run(f"dd if=/dev/zero of={mirror.path} bs=4k count=1 seek=1024 oflag=direct")
    wait_until(lambda: mirror.status(node)["dirty"] == 0, "the region is clean", 60)
    assert all(after > old for after, old in zip(flushes(node, disks), before))


def reload(node: Node, name: str) -> None:
    node.run(f"dmsetup table {name} | dmsetup load {name}")
    node.dm_resume(name)


def switch_cache_on(node: Node, disk: str, path: str = "") -> None:
    """As after a rescan of the disk, and a reload of its multipath device."""
    set_cache(node, path or SCSI_DISKS[disk], "write back")
    reload(node, f"d{disk}")


def replace(mirror: ClusterMirror, node: Node, old: str, new: str) -> None:
    must(node, "leg", mirror.name, "replace", f"/dev/mapper/d{old}", f"/dev/mapper/d{new}")
    wait_until(lambda: f"/dev/mapper/d{old}" not in [leg["path"] for leg in mirror.status(node)["legs"]], "the leg has left", 60)
    wait_well(mirror)


def assert_warned(node: Node, *words: str) -> None:
    wait_until(lambda: node.clogctl_run("check").status == 1, "check warns")
    for command in ("check", "status"):
        result = node.clogctl_run(command)
        assert result.status == 1 and all(word in result.out for word in words), result
    node.lab.note(result.out)


@scenario(**LABELLED)
def limits_follow_replaced_legs(lab: Lab) -> None:
    """Legs without a cache are replaced by stricter ones with a cache, and these by the former."""
    node = begin(lab, cached=("leg2", "leg3"))
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    volume = stack_volume(node, mirror)
    assert_follows(node, "data", "dleg0")
    load = VerifiedLoad(node, mirror.path, 8, size_mb=1).start()
    replace(mirror, node, "leg0", "leg2")
    assert_flushed(node, volume, ["leg2"])
    replace(mirror, node, "leg1", "leg3")
    assert_follows(node, "data", "dleg2")
    assert_flushed(node, volume, ["leg2", "leg3"])
    await_more_writes([load], 10)
    load.stop()
    load.verify(node)
    assert_clogd_flushes(node, mirror, ["leg2", "leg3"])

    for old, new in (("leg2", "leg0"), ("leg3", "leg1")):
        node.run(f"blkdiscard -zf /dev/mapper/d{new}")
        replace(mirror, node, old, new)
    assert_follows(node, "data", "dleg0")
    assert has_cache(node, "data")
    node.dm_remove("volume")
    mirror.down()
    assert not [name for name in node.dm_names() if name.startswith("data")], node.dm_names()


@scenario(**LABELLED)
def limits_follow_an_added_leg(lab: Lab) -> None:
    """The new leg has larger physical sectors. So has the mirror, until that leg is removed."""
    node = lab[1]
    start_daemons_anew(lab, options=OPTIONS)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    make_scsi_disks(node, 1, "physblk_exp=3")
    must(node, "leg", "data", "add", "/dev/sda")
    wait_well(mirror)
    assert_follows(node, "data", lab.device_for("write"))
    limits = limits_of(node, "data")
    assert limits["physical_block_size"] == "4096", limits
    must(node, "leg", "data", "remove", "3")
    assert_follows(node, "data", "dleg0")


@scenario(**LABELLED)
def limits_follow_a_spare(lab: Lab) -> None:
    """Only the spare has a cache."""
    node = begin(lab, cached=("leg2",))
    mirror = LabelledMirror(lab).create("--spare", "/dev/mapper/dleg2")
    wait_well(mirror)
    volume = stack_volume(node, mirror)
    node.dm_fail("dleg1")
    node.run(f"dd if=/dev/zero of={volume} bs=4k count=1 oflag=direct")
    wait_until(lambda: mirror.status(node)["legs"][2]["state"] == "in use", "the spare is in use", 90)
    assert_flushed(node, volume, ["leg2"])
    assert_follows(node, "data", "dleg2")


@scenario(**LABELLED)
def limits_follow_a_leg_that_was_absent(lab: Lab) -> None:
    """The mirror starts without its only leg with a cache. When that is back, it gets flushes."""
    node = begin(lab, cached=("leg1",))
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.down()
    disconnect_all(lab, "leg1")
    mirror.up()
    volume = stack_volume(node, mirror)
    node.run(f"dd if=/dev/zero of={volume} bs=4k count=1 oflag=direct conv=fsync")
    connect_scsi(node, "leg1")
    mirror.wait_complete()
    assert_flushed(node, volume, ["leg1"])
    assert_follows(node, "data", "dleg1")


@scenario(**LABELLED)
def limits_follow_a_cache_that_is_switched_on(lab: Lab) -> None:
    """An array switches its cache on under a running mirror. A limit that an administrator has set stays."""
    node = begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    volume = stack_volume(node, mirror)
    node.run(f"{in_sysfs('data')} echo 16 >$at/queue/max_sectors_kb")
    set_cache(node, SCSI_DISKS["leg0"], "write back")
    wait_until(lambda: "/dev/mapper/dleg0 passes no flushes on" in node.clogctl("status", "data"), "the status names the LUN")
    assert limits_of(node, "data")["max_sectors_kb"] == "16"

    for disk in ("leg0", "leg1"):
        switch_cache_on(node, disk)
    wait_until(lambda: all(has_cache(node, name) for name in node.dm_names() if name.startswith("data") and "zero" not in name
                           and "-log-" not in name), "all devices of the mirror that get I/O take flushes")
    assert_flushed(node, volume, ["leg0", "leg1"])
    assert_clogd_flushes(node, mirror, ["leg0", "leg1"])
    assert not mirror.status(node)["hazards"]


@scenario(nodes=2, disks=DISKS, modules=("dm_zero",), timeout=240, tags=("labelled", "limits"))
def limits_follow_a_cache_while_all_nodes_write(lab: Lab) -> None:
    """Each node reloads its devices by itself. No write fails or is lost, and nothing is resynced."""
    lab.each(lambda node: [set_cache(node, node.device(leg), "write through") for leg in LEGS])
    start_daemons_anew(lab)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    before = copied(mirror)
    loads = [VerifiedLoad(node, mirror.path, 2 * node.ident, size_mb=1).start() for node in lab.nodes]
    await_more_writes(loads, 10)
    lab.each(lambda node: [switch_cache_on(node, leg, node.device(leg)) for leg in LEGS])
    wait_until(lambda: all(has_cache(node, lab.device_for("write")) for node in lab.nodes), "the legs get flushes")
    await_more_writes(loads, 10)
    stop_loads(loads)
    for node in lab.nodes:
        assert_flushed(node, mirror.path, LEGS)
    wait_well(mirror)
    assert copied(mirror) == before
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS, variants={"": {"is_numbered": True}, "or-number": {"is_numbered": False}}, only_in_full=("or-number",))
def limits_follow_a_cache_without_labels(lab: Lab, is_numbered: bool) -> None:
    """A mirror from a table follows its legs, but not the cache of its log device. A volume on it is named until its reload."""
    node = begin(lab)
    if is_numbered:
        mirror = ManagedMirror(lab).create()
    else:
        mirror = ClusterMirror(lab)
        node.mirror_create(mirror.name, mirror.uuid, legs=["/dev/mapper/dleg0", "/dev/mapper/dleg1"])
    wait_well(mirror)
    volume = stack_volume(node, mirror)
    assert not has_cache(node, mirror.name)
    switch_cache_on(node, "leg1")
    wait_until(lambda: has_cache(node, mirror.name), "the mirror takes flushes")
    assert_flushed(node, mirror.path, ["leg1"])
    assert_warned(node, "/dev/mapper/volume passes no flushes on", "lvchange --refresh")
    reload(node, "volume")
    wait_well(mirror)
    assert_flushed(node, volume, ["leg1"])


@scenario(**NEEDS, default=False)
def limits_follow_a_split_mirror_without_labels(lab: Lab) -> None:
    """The mirror is split since a leg has failed, and takes flushes while it copies to a new leg with a cache."""
    node = begin(lab, cached=("leg2",))
    mirror = ManagedMirror(lab).create()
    wait_well(mirror)
    must(node, "leg", mirror.name, "fail", "2")
    node.clogctl("resync-limit", "64K")
    must(node, "leg", mirror.name, "replace", "2", "/dev/mapper/dleg2")
    wait_until(lambda: mirror.status(node)["legs"][1]["state"] == "copying", "the copy has begun")
    assert_flushed(node, mirror.path, ["leg2"])
    node.clogctl("resync-limit", "none")
    wait_well(mirror)
    assert_follows(node, mirror.name, "dleg2")
    assert_flushed(node, mirror.path, ["leg2"])


@scenario(**NEEDS, default=False)
def cached_leg_is_refused_below_a_volume_without_flushes(lab: Lab) -> None:
    """The volume on a mirror without labels would drop them. The advice works."""
    node = begin(lab, cached=("leg2",))
    mirror = ManagedMirror(lab).create()
    wait_well(mirror)
    stack_volume(node, mirror)
    replacement = ("leg", mirror.name, "replace", "2", "/dev/mapper/dleg2")
    assert "/dev/mapper/volume on the mirror passes no flushes on: stop that" in refusal(node, *replacement)
    node.dm_remove("volume")
    must(node, *replacement)
    wait_well(mirror)
    assert_flushed(node, stack_volume(node, mirror), ["leg2"])


@scenario(**LABELLED | {"tags": (*LABELLED["tags"], "split")})
def mirror_starts_on_a_kernel_that_lacks_modules(lab: Lab) -> None:
    """Without dm-delay the error names it. Without dm-log-writes the mirror works and follows its legs, and the status warns."""
    node = begin(lab)
    modprobe = node.run("cat /proc/sys/kernel/modprobe").out.strip()
    node.run("modprobe -r dm_delay dm_log_writes && echo /bin/false >/proc/sys/kernel/modprobe")
    try:
        error = refusal(node, "create", "data", "/dev/mapper/dleg0", "/dev/mapper/dleg1", "--without-fencing")
        assert "modprobe -a dm-mirror dm-delay" in error, error
        node.run("modprobe -a dm-mirror dm-delay")
        mirror = LabelledMirror(lab).create()
        mirror.wait_complete()
        wait_until(lambda: "lacks the module dm-log-writes" in node.clogctl("status", "data"), "the status names the module")
        switch_cache_on(node, "leg0")
        wait_until(lambda: has_cache(node, "data"), "the mirror takes flushes")
        assert_flushed(node, mirror.path, ["leg0"])
    finally:
        node.run(f"echo {modprobe} >/proc/sys/kernel/modprobe && modprobe dm-delay")
