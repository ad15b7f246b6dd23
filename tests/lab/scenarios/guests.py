# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/virtual-machines.md: volumes of guests in a group on a labelled mirror."""
import json
import os
import time

from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, fill_legs, wait_until
from lablib.deploy_page import COMMAND_S
from lablib.host.cache import RELEASE, made_once, run_tool
from lablib.host.channel import Handle
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, must
from lablib.legs import LEGS, SOON, fail_disk, lasting_state, start_daemons_anew, take_back, wait_degraded
from lablib.node import Node
from lablib.programs import debian
from lablib.programs.clogd import FULL_SPEED
from lablib.programs.stripe import node_program
from lablib.scenario import scenario
from scenarios.deployed import paste_page, wait_serving

PAGE = "virtual-machines.md"
MIRROR = "mirror-1"
VOLUME, VOLUME_PATH = "guests/disk-1", "/dev/guests/disk-1"
NEEDS = {"disks": {"leg0": "48M", "leg1": "48M"}, "modules": ("dm_zero",), "tags": ("labelled", "guests")}
WITH_ROOM_FOR_LOCKS = {"leg0": "320M", "leg1": "320M"}
BLOCK, REGION = 4096, 512 << 10
VOLUME_OFFSET = DATA_OFFSET + MB        # of the first volume on a leg, behind LVM's metadata
HOLD = "--hold 500ms"                   # a region is clean so long after its last write
STOP_FILE = "/run/lab/stop-guest"
LATE_MS = 300
SANLOCK_TIMEOUT_S = 4


def paste(lab: Lab, *headings: str) -> None:
    for heading in headings:
        blocks = deploy_page.blocks(PAGE, heading)
        assert blocks, heading
        for where, commands in blocks:
            deploy_page.paste(lab, where, commands)


def begin(lab: Lab, *options: str, settings: str = "") -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, f"{SOON} {HOLD} {settings}")
    connect_all(lab)
    mirror = LabelledMirror(lab, MIRROR).create(*options)
    mirror.wait_complete()
    return mirror


def begin_without_locks(lab: Lab) -> LabelledMirror:
    fill_legs(lab)
    mirror = begin(lab, "--force")
    lab.each(lambda node: node.prepare_lvm(""))
    paste(lab, "A group without locks")
    return mirror


def begin_with_lvmlockd(lab: Lab, settings: str = "") -> LabelledMirror:
    """Switch the lab off afterwards: its daemons would outlast the scenario."""
    mirror = begin(lab, "--nosync", settings=settings)
    lab.each(lambda node: node.prepare_lvm(f"global {{ use_lvmlockd = 1 }} local {{ host_id = {node.ident} }}\n"))
    lab.each(lambda node: node.start_lvmlockd_with_sanlock(SANLOCK_TIMEOUT_S))
    lab.each(lambda node: node.name_leases_early("guests"), lab.nodes[1:])
    paste(lab, "A group with lvmlockd")
    return mirror


def qemu_io(node: Node, *commands: str, path: str = VOLUME_PATH) -> None:
    """With cache=none. It fails if a read does not find its pattern."""
    node.run(f"qemu-io -f raw -t none -d unmap {' '.join(f'-c {command!r}' for command in commands)} {path}")


def assert_verify_finds(node: Node, **regions: int) -> None:
    """And no other regions that are not equal."""
    status, said = node.verify(MIRROR)
    kinds = ("differing", "zeroed", "discarded", "unproven", "unsynced", "unreadable")
    found = {kind: said[kind] for kind in kinds if said[kind]}
    assert said["finished"] and found == regions and status == bool(found), (status, said)


def assert_one_physical_volume(node: Node) -> None:
    """Although the devices below the mirror have its signature too, and no filter hides them."""
    below = node.run(f"for minor in $(dmsetup info -c --noheadings -o minor -S 'name=~^{MIRROR}-disk-'); do "
                     "dd if=/dev/dm-$minor bs=4k count=1 iflag=direct | grep -ao LABELONE; done").out.split()
    assert below == ["LABELONE"] * 2, below
    told = node.lvm("pvs --noheadings -o pv_name,vg_name")
    assert told.out.split() == [f"/dev/mapper/{MIRROR}", "guests"] and not told.err, told


def start_guest(node: Node, pattern: int) -> Handle:
    """Writes the third megabyte of the volume until STOP_FILE exists, and then the pattern. Prints what qemu-io says."""
    return node.start(f"{{ until [ -e {STOP_FILE} ]; do echo 'write -q -P 0xff 2M 1M'; sleep 0.2; done; rm {STOP_FILE}; "
                      f"echo 'write -q -P {pattern} 2M 1M'; }} | qemu-io -f raw -t none {VOLUME_PATH}")


def move_while_a_leg_fails(lab: Lab, mirror: LabelledMirror) -> None:
    """The volume is active on two nodes, as in a live migration. The leg that they read fails while one writes."""
    source, target = lab[3], lab[2]
    lab.each(lambda node: node.lvm(f"lvchange -asy {VOLUME}"), [source, target])
    qemu_io(target, "read -P 0x11 0 1M", "read 2M 1M")
    written = source.writes_done(MIRROR)
    guest = start_guest(source, 0x22)
    source.start_await_writes(MIRROR, written + 4).wait()
    fail_disk(lab, "leg0")
    wait_degraded(mirror)
    source.run(f"touch {STOP_FILE}")
    assert "failed" not in guest.wait().out
    qemu_io(target, "read -P 0x22 2M 1M", "write -P 0x33 3M 1M")
    lab.each(lambda node: node.lvm(f"lvchange -an {VOLUME}"), [source, target])
    lab.each(lambda node: node.dm_undelay("dleg0", "leg0", SECTORS_PER_MB))
    take_back(mirror, lab[1], 1)
    lab[1].lvm(f"lvchange -ay {VOLUME}")
    qemu_io(lab[1], "read -P 0x11 0 1M", "read -P 0x22 2M 1M", "read -P 0x33 3M 1M")
    lab[1].lvm(f"lvchange -an {VOLUME}")


@scenario(**NEEDS)
def guest_moves_without_locks(lab: Lab) -> None:
    """Each node finds the group once, and reads what qemu-io has written on another, also while a leg fails."""
    mirror = begin_without_locks(lab)
    lab.each(assert_one_physical_volume)
    paste(lab, "Move a guest")
    move_while_a_leg_fails(lab, mirror)
    lab[2].lvm(f"lvextend -L 36M {VOLUME}")
    assert lab[3].lvm(f"lvs --noheadings -o lv_size {VOLUME}").out.split() == ["36.00m"]
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS | {"disks": WITH_ROOM_FOR_LOCKS}, timeout=240)
def guest_moves_with_lvmlockd(lab: Lab) -> None:
    """The same with sanlock, whose leases are on the mirror and outlast the leg. No two nodes get a volume for themselves."""
    mirror = begin_with_lvmlockd(lab)
    lab.each(assert_one_physical_volume)
    paste(lab, "Move a guest")
    move_while_a_leg_fails(lab, mirror)
    lab[1].lvm(f"lvchange -ay {VOLUME}")
    refused = lab[2].lvm(f"lvchange -ay {VOLUME}", check=False)
    assert refused.status != 0 and "locked by other host" in refused.err, refused
    lab.each(lambda node: node.lvm("vgchange -an guests && vgchange --lock-stop guests"))
    mirror.down()
    mirror.assert_same_data()
    lab.power_off()


def is_reset(node: Node) -> bool:
    return "softdog: Triggered" in node.run("dmesg").out


@scenario(**NEEDS | {"disks": WITH_ROOM_FOR_LOCKS}, timeout=600, default=False)
def leases_expire_while_writes_wait(lab: Lab) -> None:
    """An unfenced dead node costs only its own leases. If a leg fails too, the watchdog of a node with an active volume fires."""
    begin_with_lvmlockd(lab, "--fencing on")
    lab[3].lvm(f"lvchange -ay {VOLUME}")
    qemu_io(lab[3], "write -P 0x11 0 1M")
    lab[3].power_off()
    since = time.monotonic()
    assert lab[1].lvm(f"lvchange -ay {VOLUME}", check=False).status != 0
    wait_until(lambda: lab[1].lvm(f"lvchange -ay {VOLUME}", check=False).status == 0, "the dead node's lease expires", 240)
    lab.note(f"the volume is free after {time.monotonic() - since:.0f} s")
    qemu_io(lab[1], "read -P 0x11 0 1M", "write 1M 1M")
    assert not is_reset(lab[1]) and not is_reset(lab[2])
    fail_disk(lab, "leg1", lab.nodes[:2])
    since = time.monotonic()
    wait_until(lambda: is_reset(lab[1]), "the watchdog fires", 240)
    lab.note(f"the watchdog fires after {time.monotonic() - since:.0f} s")
    lab.power_off()


def read_block(node: Node, block: int) -> str:
    return node.run(f"dd if={VOLUME_PATH} bs={BLOCK} skip={block} count=1 iflag=direct | md5sum").out


def differing_blocks(lab: Lab) -> list[int]:
    """Of the volume's first megabyte."""
    return [block for block in range(MB // BLOCK)
            if len({lab.disks.read(leg, MB + VOLUME_OFFSET + block * BLOCK, BLOCK) for leg in LEGS}) > 1]


@scenario(**NEEDS | {"tags": (*NEEDS["tags"], "split")})
def guest_changes_a_buffer_in_flight(lab: Lab) -> None:
    """Only direct I/O leaves the legs different, with stable_writes too, and only in that block. Verify repairs that."""
    mirror = begin_without_locks(lab)
    node = lab[1]
    cached, direct, stable, rewritten = 10, 20, 30, 40

    def scribble(mode: str, block: int) -> None:
        node.run(f"{node_program(lab.rundir, 'scribble')} {mode} {VOLUME_PATH} {block}")

    node.lvm(f"lvchange -ay {VOLUME}")
    node.dm_slow_down("dleg1", "leg1", LATE_MS, SECTORS_PER_MB)
    scribble("cached", cached)
    scribble("direct", direct)
    scribble("direct", rewritten)
    node.run("for flag in /sys/block/dm-*/queue/stable_writes; do echo 1 >$flag || exit; done")
    scribble("direct", stable)
    node.dm_undelay("dleg1", "leg1", SECTORS_PER_MB)
    assert differing_blocks(lab) == [direct, stable, rewritten]
    qemu_io(node, f"write {rewritten * BLOCK} {BLOCK}")
    assert differing_blocks(lab) == [direct, stable]
    assert not mirror.status(node)["degraded"]

    # A region that is still dirty would be copied when the leg returns.
    wait_until(lambda: mirror.status(node)["dirty"] == 0, "no region is dirty")
    before = read_block(node, direct)
    must(node, "leg", MIRROR, "fail", "1")
    wait_degraded(mirror)
    assert read_block(node, direct) != before
    take_back(mirror, node, 1)

    assert_verify_finds(lab[2], differing=1)
    lab[2].start_verify(MIRROR, "--copy-from 1", FULL_SPEED).wait(check=False)
    wait_until(lambda: not differing_blocks(lab), "the region is copied")
    mirror.wait_complete()
    assert_verify_finds(lab[2])
    node.lvm(f"lvchange -an {VOLUME}")
    mirror.down()
    mirror.assert_same_data()


@scenario(**NEEDS)
def guests_discard_on_all_nodes(lab: Lab) -> None:
    """The guests get no error, and the legs keep the data."""
    mirror = begin_without_locks(lab)
    lab.each(lambda node: node.lvm(f"lvchange -ay {VOLUME}"))
    qemu_io(lab[1], "write -P 0x44 0 16M")
    lab.each(lambda node: qemu_io(node, f"discard {node.ident}M 1M", f"read -P 0x44 {node.ident}M 1M"))
    assert_verify_finds(lab[1])
    lab.each(lambda node: node.lvm(f"lvchange -an {VOLUME}"))
    mirror.down()
    mirror.assert_same_data()


def provide_sanlock(lab: Lab) -> None:
    """In apt's cache: the nodes have no network to fetch it from."""
    def download(path: str) -> None:
        os.makedirs(f"{path}.part", exist_ok=True)
        run_tool(["env", "-C", f"{path}.part", "apt-get", "download", "sanlock", "libsanlock1"])
        os.rename(f"{path}.part", path)

    run_tool(["cp", "-r", made_once(f"sanlock-{RELEASE}", download), lab.rundir.file("sanlock")])
    lab.each(lambda node: node.run(f"cp {lab.rundir.file('sanlock')}/*.deb /var/cache/apt/archives"))


# Stands in for what starts and stops guests. This one is slow to stop, writes to the last, and leaves its volume active.
GUEST_UNIT = f"""cat >/etc/systemd/system/libvirt-guests.service <<'END'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=lvchange -ay {VOLUME}
ExecStop=sh -c 'exec 3<{VOLUME_PATH}; sleep 5; echo last words | dd of={VOLUME_PATH} bs=4k conv=sync,nocreat oflag=direct'
[Install]
WantedBy=multi-user.target
END
systemctl enable --now libvirt-guests"""
UNITS = ("clogd.service", "clogd-mirrors.service", "guests-group.service", "libvirt-guests.service")


def unit_events(node: Node, boot: int) -> list[tuple[str, str, str]]:
    """(unit, "start" or "stop", result), as they have ended."""
    told = node.run(f"journalctl -b {boot} -o json --output-fields UNIT,JOB_TYPE,JOB_RESULT _PID=1").out
    entries = [json.loads(line) for line in told.splitlines()]
    return [(each["UNIT"], each["JOB_TYPE"], each["JOB_RESULT"]) for each in entries
            if each.get("UNIT") in UNITS and "JOB_RESULT" in each]


@scenario(disks=WITH_ROOM_FOR_LOCKS | {f"system{ident}": "256M" for ident in (1, 2, 3)}, memory=debian.MEMORY,
          modules=debian.MODULES, debian=True, corosync=False, timeout=1200, default=False,
          tags=("documented",), variants={"without-locks": {"has_locks": False}, "with-lvmlockd": {"has_locks": True}})
def documented_guests(lab: Lab, has_locks: bool) -> None:
    """The page, pasted. Guest, group and mirror stop in this order and without a failure, and start in the opposite one."""
    node = lab[1]
    deploy_page.link_disks(lab, {"leg-a": "leg0", "leg-b": "leg1"})
    lab.each(lambda each: each.run("mkdir -p /var/log/journal && journalctl --flush"))
    deploy_page.build_package(lab)
    paste_page(lab)
    if has_locks:
        provide_sanlock(lab)
        paste(lab, "Set up lvmlockd", "A group with lvmlockd", "Boot and shutdown", "Boot and shutdown with lvmlockd")
    else:
        paste(lab, "A group without locks", "Boot and shutdown")
    lab.each(assert_one_physical_volume)
    node.run(GUEST_UNIT)

    def shut_down(each: Node) -> None:
        each.start("systemctl poweroff")
        wait_until(lambda: not each.is_up, f"{each} is off", COMMAND_S)

    # Node 2 has no guest. Node 3 stays, and tells whether the others have left in good order.
    for each in (lab[2], node):
        shut_down(each)
        wait_until(lambda: lab[3].clogctl_run("status").status == 0, f"nothing waits for {each}", COMMAND_S)
        each.boot()
        wait_serving(lab)
        each.run("systemctl is-system-running --wait", COMMAND_S, check=False)
    assert unit_events(node, -1)[-len(UNITS):] == [(unit, "stop", "done") for unit in reversed(UNITS)], unit_events(node, -1)
    assert unit_events(node, 0) == [(unit, "start", "done") for unit in UNITS], unit_events(node, 0)
    for each in (node, lab[2]):
        failures = each.run("journalctl -b -1 _PID=1 -o cat | grep -E '(clogd|guests|sanlock|wdmd|lvmlock).*Failed'", check=False)
        assert not failures.out, failures
    assert [each.ident for each in lab.nodes if "guests-disk--1" in each.dm_names()] == [1]
    node.run(f"dd if={VOLUME_PATH} bs=4k count=1 iflag=direct | grep -a 'last words'")
    if has_locks:
        node.run("wdmd --dump | grep sanlock_lvm_guests")       # the watchdog guards its lease
    node.run("systemctl stop libvirt-guests")
    paste(lab, "Shut down the whole cluster")
    for each in lab.nodes:
        shut_down(each)
    size = lab.disks.sizes["leg0"] - DATA_OFFSET - MB
    assert len({lab.disks.read(leg, DATA_OFFSET, size) for leg in LEGS}) == 1, "the legs differ"
