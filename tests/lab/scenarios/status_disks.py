# SPDX-License-Identifier: GPL-2.0-or-later
"""What the status says of the disks of a mirror, while they fail and return."""
import re

from lablib.cluster import Lab
from lablib.clustered import Stripe, wait_until
from lablib.host.san import disk_identity
from lablib.legs import ManagedMirror, fail_disk, mend_disk, prepare, start_daemon, wait_degraded, wait_well
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {"leg0": "16M", "leg1": "16M", "log": "1M"}


def show(node: Node, words: str) -> None:
    """For whoever reads the scenario's log: the output on a terminal of 80 columns."""
    line = f"stty rows 24 cols 80; NO_COLOR=1 {node.lab.binary('clogctl')} {words}"
    text = node.run(f"TERM=xterm script -qec '{line}' /dev/null </dev/null", check=False).out
    for row in text.splitlines():
        assert len(row) <= 80 and "counters" not in row, row
        node.lab.note(row)


def summary(node: Node) -> str:
    """The column HEALTH of the only mirror."""
    return node.clogctl_run("status").out.splitlines()[2].split()[3]


def line_of(node: Node, subject: str) -> str:
    match = re.search(rf"^  {subject}  +(.*)$", node.clogctl_run("status", "m").out, re.MULTILINE)
    return " ".join(match[1].split()) if match else ""


@scenario(disks=DISKS, nodes=2)
def status_names_each_disk(lab: Lab) -> None:
    """Each disk has its line, the overview has a word for them all, and a watch waits for a missing leg."""
    prepare(lab, list(DISKS), options="--return-after 5s --resync-limit 2M", wwids=True)
    node = lab[1]
    mirror = ManagedMirror(lab, logdev="/dev/mapper/dlog").create()
    wait_until(lambda: "copying" in line_of(node, "leg 2"), "the first resync")
    assert summary(node) == "resyncing"
    assert line_of(node, "leg 2").startswith("/dev/mapper/dleg1 copying, lacks ")
    show(node, "status")
    wait_well(mirror)
    assert summary(node) == "healthy"
    well = {subject: f"/dev/mapper/d{disk} in use, {disk_identity(disk)}"
            for subject, disk in (("leg 1", "leg0"), ("leg 2", "leg1"), ("log device", "log"))}
    assert {subject: line_of(node, subject) for subject in well} == well
    node.kill_clogd()
    start_daemon(node, options="--return-after 5s")
    wait_until(lambda: {subject: line_of(node, subject) for subject in well} == well, "the same from a new daemon")

    for disk in ("leg1", "log"):
        fail_disk(lab, disk, [lab[2]])
    Stripe(mirror.path, 0, 0, 1).write(lab[2])
    wait_degraded(mirror)
    wait_until(lambda: "not in use, fails on node 2" in line_of(node, "log device"), "the log in memory")
    wait_until(lambda: re.match(r"/dev/mapper/dleg1 not in use, lacks \S+ .iB, fails on node 2, ", line_of(node, "leg 2")),
               "the leg out of use")
    assert summary(node) == "degraded"
    show(node, "status")
    show(node, "status m")
    watch = f"{lab.binary('clogctl')} watch --interval 0.2 --until-in-sync"
    assert node.run(f"timeout 2 {watch}", check=False).status == 124, "one leg counts as in sync"
    for disk in ("leg1", "log"):
        mend_disk(lab, disk, [lab[2]])
    lab.note(node.run(watch, 120).out)
    wait_well(mirror)
    mirror.remove()
