# SPDX-License-Identifier: GPL-2.0-or-later
"""What the three devices of a labelled mirror are for: reads without the daemon, and no slow region during a resync."""
import time

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, must, refusal, spoil_block
from lablib.legs import SOON, lasting_state, start_daemon, start_daemons_anew
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {"leg0": "17M", "leg1": "17M", "other": "20M", "log": "2M"}


def read_letters(node: Node) -> str:
    """One for each leg that the read device may use; "" if that is the first leg alone."""
    words = node.run("dmsetup status data-clogd-read").out.splitlines()[0].split()
    return words[-3] if words[2] == "mirror" else ""


def spoil_a_block(node: Node) -> None:
    """In the first megabyte of the first leg's data. Not the very first one, which clogd reads to see if the leg works."""
    spoil_block(node, "leg0", DATA_OFFSET + MB // 2)


@scenario(nodes=3, disks=DISKS, modules=("dm_zero",), tags=("labelled", "split"), timeout=180)
def labelled_mirror_is_read_past_the_daemon(lab: Lab) -> None:
    """All nodes write its end during the first copy. Then it is read without a daemon, and from beside a bad sector."""
    start_daemons_anew(lab, options=SOON)
    connect_all(lab)
    lab[1].clogctl("resync-limit", "64K")
    mirror = LabelledMirror(lab).create("--size", "12M")
    assert lab[2].device_sectors(mirror.path) == 12 * SECTORS_PER_MB
    mirror.write(lab[1])
    # At four a second, these writes would take longer than the copy.
    writers = [node.start_fio(mirror.path, rw="randwrite", offset=f"{12 * MB - node.ident * MB // 8}", size="128k", loops=30)
               for node in lab.nodes]
    assert not any(writer.wait().error for writer in writers), "an I/O error"
    status = mirror.status(lab[1])
    assert status["in_sync"] < status["regions"], "the writes have waited for the end of the copy"
    assert not any(read_letters(node) for node in lab.nodes), "a leg that lacks data may be read"
    lab[1].clogctl("resync-limit", "none")
    mirror.wait_complete()
    wait_until(lambda: all(read_letters(node) == "AA" for node in lab.nodes), "both legs may be read")

    lab[3].kill_clogd()
    mirror.verify(lab[3])
    start_daemon(lab[3], options=SOON)
    mirror.wait_active(lab[3])

    spoil_a_block(lab[2])
    mirror.verify(lab[2])
    wait_until(lambda: read_letters(lab[2]) == "AA", "the node reads the same leg as the others again")
    assert [leg["state"] for leg in mirror.status(lab[2])["legs"]] == ["in use", "in use"]
    assert read_letters(lab[3]) == "AA"
    # As a helper does whose read waits for the kernel to repeat a request.
    lab[1].run("exec 3</dev/$(dmsetup info -c --noheadings -o blkdevname data-clogd-write); sleep 12 >/dev/null 2>&1 &")
    mirror.down()
    mirror.assert_same_data()


def leg_that_is_read(node: Node) -> str:
    """By the first device in the table of the read device, and the disk below that."""
    number = next(word for word in node.run("dmsetup table data-clogd-read").out.split() if ":" in word)
    return node.run(f"cat /sys/dev/block/{number}/slaves/*/dm/name").out.strip()


def await_reads(node: Node, disk: str) -> None:
    wait_until(lambda: leg_that_is_read(node) == disk, f"{node} reads {disk}")


@scenario(nodes=3, disks=DISKS, modules=("dm_zero",), tags=("labelled", "split"), timeout=180)
def node_reads_the_leg_that_it_prefers(lab: Lab) -> None:
    """Also after a restart of its daemon, but not between a writer's death and the resync, nor once that leg fails."""
    one, two, three = lab.nodes
    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(one)
    assert "no such leg" in refusal(two, "leg", "data", "prefer", "3")
    lab.note(must(two, "leg", "data", "prefer", "/dev/mapper/dleg1").out)
    await_reads(two, "dleg1")
    assert leg_that_is_read(one) == "dleg0"
    mirror.wait_fine(two, lambda status: "preferred and read" in status, "the status tells")
    two.kill_clogd()
    start_daemon(two, lasting_state, SOON)
    wait_until(lambda: mirror.status(two)["legs"][1].get("preferred") == "read", "it is remembered")
    assert leg_that_is_read(two) == "dleg1"

    one.clogctl("resync-limit", "64K")
    # A node's first writes after a resync make clogd reload its table. If it died in that suspend, it would leave no marks.
    three.run(f"dd if=/dev/zero of={mirror.path} bs=4k seek=1024 count=16 oflag=direct")
    wait_until(lambda: mirror.status(two)["dirty"] == 0, "these marks and those of the first resync have ended")
    three.start_fio(mirror.path, rw="randwrite", offset="4M", size="8M", runtime=60, time_based=1, rate_iops=100)
    wait_until(lambda: mirror.status(two)["dirty"] > 8, "the third node writes")
    three.power_off()
    wait_until(lambda: len(two.clogctl("status", "--json")["node"]["members"]) == 2, "the death is noticed")
    noticed = time.monotonic()
    await_reads(two, "dleg0")
    lab.note(f"the first leg was read at most {time.monotonic() - noticed:.2f} s after the death was seen")
    assert mirror.status(two)["legs"][1]["preferred"] == "waiting"
    one.clogctl("resync-limit", "none")
    await_reads(two, "dleg1")
    assert mirror.status(two)["in_sync"] == mirror.status(two)["regions"]

    two.run(f"dmsetup reload dleg1 --table '0 {two.device_sectors('/dev/mapper/dleg1')} error' && dmsetup resume dleg1")
    mirror.verify(two)
    await_reads(two, "dleg0")


@scenario(nodes=3, disks=DISKS, modules=("dm_zero",), tags=("labelled", "split"), timeout=180)
def reads_are_spread_over_the_legs(lab: Lab) -> None:
    """By one command. It outlasts a daemon and a start of the mirror, and gives way to a node's own preference."""
    one, two, three = lab.nodes

    def await_all(*disks: str) -> None:
        for node, disk in zip(lab.nodes, disks):
            await_reads(node, disk)

    start_daemons_anew(lab, lasting_state, SOON)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(one)
    assert "neither 'spread' nor 'first'" in one.clogctl_run("tune", "--reads", "all", "data").err
    lab.note(must(one, "tune", "--reads", "spread", "data").out)
    await_all("dleg0", "dleg1", "dleg0")
    assert "spread over the legs" in must(three, "status", "data").out
    two.kill_clogd()
    start_daemon(two, lasting_state, SOON)
    wait_until(lambda: mirror.status(two)["legs"][1].get("preferred") == "read", "the next daemon knows it")
    must(one, "down", "--local", "data")
    await_reads(two, "dleg0")
    await_reads(three, "dleg1")
    must(two, "tune", "--reads", "first", "data")
    await_reads(three, "dleg0")
    mirror.down()
    mirror.up()
    assert mirror.status(one)["reads"] == "first", "a node that has missed the change"
    must(three, "tune", "--reads", "spread", "--all")
    mirror.down()
    mirror.up()
    must(three, "leg", "data", "prefer", "2")
    await_all("dleg0", "dleg1", "dleg1")
    mirror.verify(two)
    mirror.down()
    mirror.assert_same_data()
