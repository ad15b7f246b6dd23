# SPDX-License-Identifier: GPL-2.0-or-later
"""A command is held up while it writes to a disk. No other command gets that disk until none of these writes can be left."""
import signal
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.host.channel import Handle
from lablib.labelled import MB, LabelledMirror, connect_all, image_of, must, refusal
from lablib.legs import LEGS, SOON, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.start import FENCING
from scenarios.thin import litter, start_zeroing

DISKS = (*LEGS, "new")
NEEDS = {"nodes": 3, "disks": dict.fromkeys(DISKS, "24M"), "thin": DISKS, "modules": ("dm_zero",),
         "tags": ("labelled", "late-writes"), "timeout": 300}
LARGE = NEEDS | {"disks": dict.fromkeys(DISKS, "16G")}
A, B, NEW = (f"/dev/mapper/d{disk}" for disk in DISKS)
CREATE = ("create", "data", A, B, "--without-fencing", "--size", "8M")
CREATE_LARGE = (*CREATE[:-2], "--force")
CLAIMS_OFFSET, CLAIMS_BYTES = 192 << 10, 256 << 10
DATA_START = 3 * MB         # in the image of a connected disk
SLOW_MS = 400
SLOWER_MS = 1500


def begin(lab: Lab, options: str = SOON) -> None:
    start_daemons_anew(lab, options=options)
    connect_all(lab, DISKS)


def is_claimed(lab: Lab, disk: str) -> bool:
    return b"clogdCLM" in lab.disks.read(disk, MB + CLAIMS_OFFSET, CLAIMS_BYTES)


def start_slowly(node: Node, disk: str, words: Sequence[str], write_ms: int = SLOW_MS) -> Handle:
    node.dm_slow_down(f"d{disk}", disk, write_ms, SECTORS_PER_MB)
    return node.start(f"exec {node.binary('clogctl')} {' '.join(words)}")


def speed_up(node: Node, disk: str) -> None:
    node.dm_undelay(f"d{disk}", disk, SECTORS_PER_MB)


def assert_data_stays(mirror: LabelledMirror) -> None:
    wait_well(mirror)
    mirror.lab.each(mirror.verify, mirror.nodes)
    assert mirror.nodes[0].verify(mirror.name)[0] == 0


@scenario(**LARGE)
def stalled_create_keeps_its_disks(lab: Lab) -> None:
    """The paths of a node queue while it zeroes. Neither the end of its daemon nor that of the command frees the disks."""
    litter(lab, LEGS)
    begin(lab, FENCING)
    stalled = start_zeroing(lab[3], *CREATE_LARGE)
    lab[3].dm_suspend("dleg0", flush=False)
    wait_until(lambda: lab[3].run("grep -l '^State:.D' /proc/[0-9]*/task/*/status", check=False).out, "its I/O waits")
    lab[3].kill_clogd(signal.SIGTERM)
    told = refusal(lab[1], *CREATE, "--force")
    assert "'clogctl create' on node 3" in told and "clogctl fenced 3" in told

    stalled.kill()
    start_daemon(lab[3], options=FENCING)
    wait_until(lambda: len(lab[1].clogctl("status", "--json")["node"]["members"]) == 3, "the daemon is back")
    assert "runs or waits for the disk" in refusal(lab[1], *CREATE, "--force")
    lab[3].dm_resume("dleg0")
    stalled.wait(check=False)
    must(lab[1], *CREATE)
    mirror = LabelledMirror(lab)
    mirror.write(lab[2])
    assert_data_stays(mirror)
    assert not any(is_claimed(lab, disk) for disk in LEGS)
    mirror.down()


@scenario(**NEEDS)
def late_claim_harms_nothing(lab: Lab) -> None:
    """The very first write of a command waits, so nobody can know of it. It lands on a mirror that is in use by then."""
    begin(lab)
    stalled = start_slowly(lab[3], "leg0", CREATE, 600_000)
    assert "cannot write to" in stalled.wait(check=False).err and not is_claimed(lab, "leg0")
    lab[3].kill_clogd(signal.SIGTERM)
    mirror = LabelledMirror(lab, nodes=lab.nodes[:2]).create("--size", "8M")
    mirror.write(lab[1])
    speed_up(lab[3], "leg0")
    wait_until(lambda: is_claimed(lab, "leg0"), "the write has landed")
    assert_data_stays(mirror)
    assert set(mirror.states().values()) == {"complete"}
    mirror.down()


def hold_up(lab: Lab, disk: str, words: Sequence[str], rivals: Sequence[Sequence[str]]) -> None:
    """Node 3 is stopped in the command, and leaves the cluster. Its rivals are refused, and later the command is repeated."""
    node = lab[3]
    held = start_slowly(node, disk, words)
    wait_until(lambda: is_claimed(lab, disk), "the disk is claimed", 60)
    held.kill(signal.SIGSTOP)
    speed_up(node, disk)
    is_up = "data" in node.dm_names()
    if is_up:
        must(node, "down", "--local", "data")
    node.kill_clogd(signal.SIGTERM)
    before = image_of(lab, disk)[DATA_START:]
    for rival in (words, *rivals):
        assert f"'clogctl {words[0]}' on node 3" in refusal(lab[1], *rival), rival
    assert image_of(lab, disk)[DATA_START:] == before
    held.kill()
    held.wait(check=False)
    start_daemon(node, options=SOON)
    wait_until(lambda: len(lab[1].clogctl("status", "--json")["node"]["members"]) == 3, "the daemon is back")
    if is_up:
        must(node, "up", "--local", "data")
    must(lab[1], *words)
    assert not is_claimed(lab, disk)


@scenario(**NEEDS | {"timeout": 500}, default=False)
def each_writing_command_keeps_its_disks(lab: Lab) -> None:
    """Each command that writes to a disk is held up, against the commands that could take that disk, and is then repeated."""
    def taking(disk: str) -> list[tuple[str, ...]]:
        return [("create", "other", disk, B if disk == NEW else NEW, "--without-fencing", "--force"),
                ("create", "other", disk, B if disk == NEW else NEW, "--without-fencing", "--keep-data"),
                ("wipe", "--force", disk), ("repair", "--force", disk)]

    begin(lab)
    hold_up(lab, "leg0", CREATE, taking(A))
    mirror = LabelledMirror(lab)
    mirror.write(lab[2])
    hold_up(lab, "leg0", ("grow", "data", "--size", "12M"), [("grow", "data", "--size", "16M", "--full-copy")])
    wait_well(mirror)
    hold_up(lab, "new", ("leg", "data", "add", NEW, "--spare"), [("leg", "data", "add", NEW, "--force"), *taking(NEW)])
    must(lab[1], "leg", "data", "remove", NEW)
    hold_up(lab, "new", ("leg", "data", "replace", "1", NEW), [])
    wait_until(lambda: all(len(mirror.status(node)["legs"]) == 2 for node in lab.nodes), "the old leg has left", 90)
    assert_data_stays(mirror)
    hold_up(lab, "leg0", ("wipe", "--force", A), [("leg", "data", "add", A, "--force")])
    mirror.down()
    lab[1].run(f"mkswap {NEW}")
    hold_up(lab, "new", ("repair", "--force", NEW), taking(NEW))
    mirror.up()
    assert_data_stays(mirror)
    mirror.down()
    hold_up(lab, "leg1", ("destroy", "--force", "data"), taking(B))


@scenario(**LARGE)
def interrupted_replacement_is_repeated(lab: Lab) -> None:
    """After a kill while it zeroes, at once and without --force. After its node has died, once that is fenced."""
    litter(lab, ["new"])
    begin(lab, FENCING)
    mirror = LabelledMirror(lab).create()
    mirror.write(lab[1])
    replace = ("leg", "data", "replace", "1", NEW)
    start_zeroing(lab[3], *replace, "--force").kill()
    must(lab[3], *replace)
    wait_until(lambda: all(len(mirror.status(node)["legs"]) == 2 for node in lab.nodes), "the old leg has left", 90)
    wait_well(mirror)

    add = ("leg", "data", "add", A)
    start_slowly(lab[3], "leg0", add)
    wait_until(lambda: is_claimed(lab, "leg0"), "the disk is claimed")
    lab[3].power_off()
    mirror.nodes = lab.nodes[:2]
    wait_until(lambda: lab[1].clogctl_run("fenced", "3").status == 0, "the cluster waits for the fencing", 60)
    wait_well(mirror)
    must(lab[2], *add)
    assert_data_stays(mirror)
    mirror.down()


@scenario(**NEEDS | {"tags": ("late-writes",)})
def claim_of_a_dead_node_needs_a_confirmation(lab: Lab) -> None:
    """Without fencing nothing tells that the node is off. A reboot would, or the administrator."""
    begin(lab, f"{SOON} --fencing off")
    assert "--without-fencing" in refusal(lab[1], "create", "data", A, B)
    start_slowly(lab[3], "leg0", CREATE)
    wait_until(lambda: is_claimed(lab, "leg0"), "the disk is claimed")
    lab[3].power_off()
    lab.wait_quorate([1, 2])
    assert "clogctl fenced 3" in refusal(lab[1], *CREATE)
    must(lab[1], "fenced", "3")
    must(lab[1], *CREATE)
    must(lab[1], "down", "data")

    start_slowly(lab[2], "leg0", ("wipe", "--force", A))
    wait_until(lambda: is_claimed(lab, "leg0"), "the disk is claimed")
    lab[2].power_off()
    lab.boot()
    connect_all(lab, DISKS, lab.nodes[1:])
    lab.each(lambda node: start_daemon(node, options=SOON), lab.nodes[1:])
    wait_until(lambda: len(lab[1].clogctl("status", "--json")["node"]["members"]) == 3, "the daemons are back")
    must(lab[1], *CREATE, "--force")
    must(lab[1], "down", "data")


@scenario(**NEEDS)
def stalled_destroy_keeps_the_mirror_down(lab: Lab) -> None:
    """Its next write would erase a label, so the mirror starts only by force. That is needed once, when its node is off."""
    begin(lab)
    mirror = LabelledMirror(lab).create("--size", "8M")
    mirror.write(lab[1])
    mirror.down()
    lab[3].dm_slow_down("dleg1", "leg1", SLOWER_MS, SECTORS_PER_MB)
    stalled = start_slowly(lab[3], "leg0", ("destroy", "--force", "data"), SLOWER_MS)
    wait_until(lambda: all(is_claimed(lab, disk) for disk in LEGS), "the disks are claimed", 60)
    stalled.kill(signal.SIGSTOP)
    assert "has begun to erase the label" in refusal(lab[1], "up", "data")
    assert not any("data" in node.dm_names() for node in lab.nodes)

    lab[3].power_off()
    lab.wait_quorate([1, 2])
    mirror.nodes = lab.nodes[:2]
    mirror.up("--force")
    assert_data_stays(mirror)
    mirror.down()
    mirror.up()
    assert_data_stays(mirror)
    mirror.down()


@scenario(**NEEDS)
def all_nodes_claim_a_disk_at_once(lab: Lab) -> None:
    """One of them adds the disk, and the others find that done."""
    begin(lab)
    mirror = LabelledMirror(lab).create("--size", "8M")
    mirror.write(lab[1])
    lab.each(lambda node: must(node, "leg", "data", "add", NEW))
    lab.each(lambda node: node.clogctl_run("grow", "data", "--size", "12M", timeout=120))
    assert_data_stays(mirror)
    assert len(mirror.status(lab[1])["legs"]) == 3 and lab[1].device_sectors(mirror.path) == 12 * SECTORS_PER_MB
    assert not any(is_claimed(lab, disk) for disk in DISKS)
    mirror.down()
