# SPDX-License-Identifier: GPL-2.0-or-later
"""Labelled mirrors on disks that can zero themselves: only what was ever written is copied, and takes space."""
import os
import subprocess
import time
from signal import SIGCONT, SIGSTOP
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import Stripe, wait_until
from lablib.host.san import San
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, must, refusal
from lablib.legs import LEGS, SOON, copied, hold_lock, lasting_state, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario

NAMES = tuple(f"leg{number}" for number in range(4))
SIZE_MB = 1000
THIN = {"nodes": 2, "disks": dict.fromkeys(NAMES, "2G"), "thin": NAMES, "modules": ("dm_zero",), "tags": ("labelled", "thin"),
        "timeout": 300}
SMALL = THIN | {"disks": dict.fromkeys(NAMES, "32M"), "thin": NAMES[:3]}
REGIONS_PER_MB = 2
LABEL_MB = 4        # and what else a disk allocates that has no data


def litter(lab: Lab, disks: Sequence[str] = NAMES) -> None:
    """Other data every 4 MiB, behind the label."""
    for disk in disks:
        for offset in range(6 * MB, lab.disks.sizes[disk] - MB, 4 * MB):
            lab.disks.write(disk, offset, os.urandom(512))


def written_mb(mirror: LabelledMirror) -> float:
    status, = {(each["regions"], each["unwritten"]) for each in map(mirror.status, mirror.nodes)}
    return (status[0] - status[1]) / REGIONS_PER_MB


def has_map(mirror: LabelledMirror) -> bool:
    return any(mirror.status(node)["write_map"] for node in mirror.nodes)


def assert_equal(mirror: LabelledMirror, disks: Sequence[str], offset: int = MB + DATA_OFFSET) -> None:
    """Byte by byte."""
    size = mirror.nodes[0].device_sectors(mirror.path) * 512
    differing = mirror.lab.disks.differences(*disks, length=size, begin=offset)
    assert not differing, f"{disks} differ in {len(differing)} blocks, from byte {differing[0]} on"


def replace_first_leg(mirror: LabelledMirror, path: str, *options: str) -> str:
    """Returns what the command has printed."""
    result = must(mirror.nodes[0], "leg", mirror.name, "replace", "1", path, "--force", *options)
    wait_until(lambda: all(len([leg for leg in mirror.status(node)["legs"] if leg["state"] != "spare"]) == 2
                           for node in mirror.nodes), "the old leg has left", 120)
    wait_well(mirror)
    return result.out + result.err


def write_a_hundredth(mirror: LabelledMirror) -> None:
    for number, node in enumerate(mirror.nodes):
        mirror.written.append(Stripe(mirror.path, number, 100 + 500 * number, SIZE_MB // 100 // len(mirror.nodes)))
        mirror.written[-1].write(node)


def read_mb(node: Node, device: str) -> float:
    return int(node.run(f"cat /sys/dev/block/$(stat -L -c %Hr:%Lr {device})/stat").out.split()[2]) * 512 / MB


def live_on_thin_disks(lab: Lab, paths: Sequence[str], offset: int) -> LabelledMirror:
    """Creates a mirror with a spare, writes a hundredth, replaces a leg, and enlarges it. It ends on leg1 and leg2."""
    begun = time.monotonic()
    mirror = LabelledMirror(lab, legs=paths[:2]).create("--size", f"{SIZE_MB}M", "--spare", paths[3])
    status = mirror.status(lab[2])
    allocated = [lab.disks.allocated(disk) // MB for disk in NAMES]
    lab.note(f"create took {time.monotonic() - begun:.1f} s; MiB allocated: {allocated}")
    assert status["in_sync"] == status["regions"] and copied(mirror) == 0 and written_mb(mirror) == 0
    assert lab.disks.read("leg0", offset, SIZE_MB * MB).count(0) == SIZE_MB * MB
    wait_well(mirror)

    write_a_hundredth(mirror)
    lab.note(f"{written_mb(mirror)} MiB count as written")
    assert SIZE_MB / 100 <= written_mb(mirror) <= SIZE_MB / 50
    assert "only that is copied and compared" in must(lab[1], "status", mirror.name).out
    before = read_mb(lab[1], paths[0])
    assert lab[1].verify(mirror.name)[0] == 0
    assert SIZE_MB / 100 <= read_mb(lab[1], paths[0]) - before <= SIZE_MB / 25

    assert "what was written is being copied" in replace_first_leg(mirror, paths[2])
    lab.note(f"the replacement copied {copied(mirror) / REGIONS_PER_MB} MiB of {SIZE_MB}, with {SIZE_MB // 100} written")
    assert SIZE_MB / 100 <= copied(mirror) / REGIONS_PER_MB <= SIZE_MB / 50

    copies = copied(mirror)
    assert "resynced" not in must(lab[2], "grow", mirror.name, "--size", f"{2 * SIZE_MB}M").out
    wait_well(mirror)
    assert copied(mirror) == copies
    mirror.written.append(Stripe(mirror.path, 5, 2 * SIZE_MB - 1, 1))
    mirror.written[-1].write(lab[1])
    assert_equal(mirror, ("leg1", "leg2"), offset)
    for disk in ("leg1", "leg2"):
        assert lab.disks.allocated(disk) <= (SIZE_MB / 50 + LABEL_MB) * MB
    return mirror


def boot(mirror: LabelledMirror, disks: Sequence[str]) -> None:
    lab = mirror.lab
    lab.boot()
    connect_all(lab, disks)
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    lab.each(lambda node: must(node, "up", "--boot"))


@scenario(**THIN)
def thin_mirror_copies_what_was_written(lab: Lab) -> None:
    """Create, verify, a new leg, growth, a spare after a power failure, and a leg from a snapshot cost only that."""
    litter(lab)
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, NAMES)
    mirror = live_on_thin_disks(lab, [f"/dev/mapper/d{disk}" for disk in NAMES], MB + DATA_OFFSET)

    lab.each(Node.power_off)
    boot(mirror, NAMES)
    wait_well(mirror)
    lab.each(lambda node: node.dm_fail("dleg1"))
    mirror.write(lab[2])
    wait_until(lambda: mirror.status(lab[1])["legs"][2]["state"] == "in use", "the spare has all data", 60)
    must(lab[1], "leg", mirror.name, "remove", "/dev/mapper/dleg1")
    wait_well(mirror)
    assert copied(mirror) / REGIONS_PER_MB <= 2 * SIZE_MB / 50
    assert lab.disks.allocated("leg3") <= (SIZE_MB / 25 + LABEL_MB) * MB
    assert_equal(mirror, ("leg2", "leg3"))

    snapshot = lab.rundir.image("snapshot")
    subprocess.run(["cp", "--sparse=always", lab.disks.path("leg2"), snapshot], check=True)
    mirror.write(lab[1])
    mirror.down()
    subprocess.run(["cp", "--sparse=always", snapshot, lab.disks.path("leg2")], check=True)
    mirror.up()
    wait_well(mirror)
    assert SIZE_MB / 100 <= copied(mirror) / REGIONS_PER_MB <= 2 * SIZE_MB / 50
    assert_equal(mirror, ("leg2", "leg3"))
    lab.each(mirror.verify)

    lab.disks.write("leg3", MB + DATA_OFFSET + 300 * MB, b"stray")
    assert lab[1].verify(mirror.name)[0] == 0
    assert lab[1].clogctl_run("verify", "--full", "--limit", "10G", mirror.name, timeout=120).status == 1
    mirror.down()


@scenario(**THIN | {"tags": ("labelled", "san", "thin"), "timeout": 600}, san=San(arrays=(("leg0", "leg2"), ("leg1", "leg3"))),
          default=False)
def thin_luns_get_what_was_written(lab: Lab) -> None:
    """The arrays zero their LUNs by WRITE SAME, through multipath."""
    litter(lab)
    start_daemons_anew(lab, options=SOON)
    mirror = live_on_thin_disks(lab, [lab[1].device(disk) for disk in NAMES], DATA_OFFSET)
    lab.each(mirror.verify)
    mirror.down()


def begin_small(lab: Lab, *options: str) -> LabelledMirror:
    litter(lab)
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab, NAMES)
    mirror = LabelledMirror(lab).create("--size", "24M", *options)
    wait_well(mirror)
    mirror.write(lab[1])
    return mirror


@scenario(**SMALL, variants={"lies": {"disk": "leg2"}, "cannot": {"disk": "leg3"}, "must-not": {"disk": ""}})
def unzeroed_disk_gets_a_full_copy(lab: Lab, disk: str) -> None:
    """It only reports success, it cannot zero itself, or the administrator does not want that."""
    mirror = begin_small(lab)
    if disk == "leg2":
        lab.disks.make_lying(disk)
    told = replace_first_leg(mirror, f"/dev/mapper/d{disk or 'leg2'}", *([] if disk else ["--full-copy"]))
    lab.note(told)
    assert "everything is being copied" in told and ("keeps its data" in told) == (disk == "leg2")
    assert copied(mirror) >= 24 * REGIONS_PER_MB and written_mb(mirror) >= 24
    assert_equal(mirror, ("leg1", disk or "leg2"))
    lab.each(mirror.verify)
    mirror.down()


@scenario(**SMALL | {"tags": ("labelled", "san", "thin"), "thin": ()}, san=San(arrays=(("leg0", "leg2"), ("leg1", "leg3"))),
          default=False)
def blank_luns_give_a_blank_mirror(lab: Lab) -> None:
    """They begin to zero themselves and then fail. Nothing is left of the samples with which that was found."""
    start_daemons_anew(lab, options=SOON)
    mirror = LabelledMirror(lab, legs=[lab[1].device(disk) for disk in LEGS]).create("--size", "24M")
    wait_well(mirror)
    assert written_mb(mirror) >= 24
    for leg in LEGS:
        assert not any(lab.disks.read(leg, DATA_OFFSET, 24 * MB)), leg
    mirror.down()


@scenario(**SMALL)
def all_counts_as_written_in_doubt(lab: Lab) -> None:
    """After --nosync, --keep-data and --full-copy, if one disk lies at the creation, and if the maps are damaged."""
    mirror = begin_small(lab)
    assert has_map(mirror)
    mirror.down()
    for leg in LEGS:
        lab.disks.write(leg, MB + (768 + 40 << 10), bytes(512))
    mirror.up()
    assert not has_map(mirror)
    mirror.verify(lab[2])
    for option in ("--nosync", "--keep-data", "--full-copy", ""):
        must(lab[1], "destroy", "--force", mirror.name)
        litter(lab)
        if not option:
            lab.disks.make_lying("leg1")
        mirror = LabelledMirror(lab).create("--size", "24M", *filter(None, [option]))
        wait_well(mirror)
        assert written_mb(mirror) >= 24, option
    assert_equal(mirror, LEGS)
    mirror.down()


def start_zeroing(node: Node, *words: str):
    """Starts clogctl, and returns when it shows its progress in /run/progress."""
    node.run(": >/run/progress")
    handle = node.start(f"exec {node.binary('clogctl')} {' '.join(words)} 2>/run/progress")
    wait_until(lambda: "zeroing" in node.run("cat /run/progress").out, "it shows its progress")
    return handle


@scenario(**THIN | {"disks": dict.fromkeys(LEGS, "40G"), "thin": LEGS})
def long_zeroing_is_interrupted(lab: Lab) -> None:
    """Create and grow show their progress, are killed and repeated. No other node enlarges the mirror meanwhile."""
    litter(lab, LEGS)
    start_daemons_anew(lab, options=SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab)
    creating = start_zeroing(lab[1], "create", mirror.name, *mirror.legs, "--without-fencing", "--force")
    refusal(lab[2], "create", "other", *mirror.legs, "--without-fencing", "--force")
    creating.kill()
    creating.wait(check=False)
    mirror.create("--size", "100M")
    mirror.write(lab[2])

    growing = start_zeroing(lab[1], "grow", mirror.name)
    for options in ([], ["--full-copy"]):
        assert "another command is enlarging" in refusal(lab[2], "grow", mirror.name, "--size", "200M", *options)
    mirror.write(lab[2])
    growing.kill()
    growing.wait(check=False)
    must(lab[2], "grow", mirror.name, "--size", "200M")
    wait_well(mirror)
    assert copied(mirror) == 0
    assert_equal(mirror, LEGS)
    lab.each(mirror.verify)
    mirror.down()


@scenario(**THIN | {"disks": dict.fromkeys(LEGS, "16G"), "thin": LEGS})
def leg_returns_while_growth_is_zeroed(lab: Lab) -> None:
    """clogd's own changes of tables only make the command pause."""
    litter(lab, LEGS)
    start_daemons_anew(lab, options=SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab).create("--size", "100M")
    mirror.write(lab[2])
    growing = start_zeroing(lab[1], "grow", mirror.name)
    growing.kill(SIGSTOP)
    must(lab[1], "leg", mirror.name, "fail", "2")
    # Node 2 cannot take the leg back for longer than one piece of the zeroing takes.
    holder = hold_lock(lab[2], mirror.name)
    returning = lab[1].start(f"exec {lab[1].binary('clogctl')} leg {mirror.name} return 2")
    wait_until(lambda: mirror.status(lab[1])["changing_legs"], "the change is under way")
    growing.kill(SIGCONT)
    time.sleep(5)
    holder.kill()
    returning.wait()
    grown = growing.wait(timeout=120, check=False)
    assert grown.status == 0, lab[1].run("cat /run/progress").out
    assert "resynced" not in grown.out
    wait_well(mirror)
    assert lab[2].device_sectors(mirror.path) > 15 * 1024 * MB // 512
    assert_equal(mirror, LEGS)
    lab.each(mirror.verify)
    mirror.down()


@scenario(**THIN | {"disks": dict.fromkeys(NAMES[:3], "40G"), "thin": NAMES[:3]}, default=False)
def leg_is_replaced_while_growth_is_zeroed(lab: Lab) -> None:
    """The command leaves the former disk alone, and begins again on the present ones."""
    old, kept, new = disks = NAMES[:3]
    litter(lab, disks)
    start_daemons_anew(lab, options=SOON)
    connect_all(lab, disks)
    mirror = LabelledMirror(lab).create("--size", "100M")
    mirror.write(lab[2])
    growing = start_zeroing(lab[1], "grow", mirror.name)
    growing.kill(SIGSTOP)
    replace_first_leg(mirror, f"/dev/mapper/d{new}")
    near_end, data = lab.disks.sizes[old] - 8 * MB, os.urandom(512)
    lab.disks.write(old, near_end, data)
    growing.kill(SIGCONT)
    grown = growing.wait(timeout=120, check=False)
    lab.note(lab[1].run("cat /run/progress").out + grown.out)
    assert lab.disks.read(old, near_end, len(data)) == data, "a disk was zeroed after it had left the mirror"
    assert grown.status == 0
    wait_well(mirror)
    assert lab[2].device_sectors(mirror.path) > 39 * 1024 * MB // 512
    assert_equal(mirror, (kept, new))
    lab.each(mirror.verify)
    mirror.down()
