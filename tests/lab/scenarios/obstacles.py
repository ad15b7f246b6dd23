# SPDX-License-Identifier: GPL-2.0-or-later
"""Something on the nodes stands in the way when a leg of a labelled mirror fails."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import LabelledMirror, must
from lablib.legs import wait_degraded
from lablib.load import await_more_writes, stop_loads
from lablib.programs.dm import UDEVLESS
from lablib.scenario import scenario
from scenarios.labelled import NEEDS, SOME_WRITES, assert_only_disks, begin, mend_leg, start_loads

RUN = "/run/clogd"      # gets a file system of its own, because the lab needs room in /run
SHRINK_RUN = f"mount -o remount,size=$((($(stat -f -c %b-%f {RUN})) * $(stat -f -c %S {RUN}))) {RUN}"     # to what it holds


def create(lab: Lab) -> LabelledMirror:
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    return mirror


def end_well(mirror: LabelledMirror) -> None:
    mend_leg(mirror.lab, "leg0")
    mirror.wait_complete()
    mirror.assert_runs_from_record()
    mirror.down()
    assert_only_disks(mirror.lab)
    mirror.assert_same_data()


@scenario(**NEEDS)
def leg_fails_while_run_is_full(lab: Lab) -> None:
    """Writes go on while /run has no room on any node. Afterwards clogctl finds the legs that are in use."""
    lab.each(lambda node: node.run(f"mkdir -p {RUN} && mount -t tmpfs -o mode=700 tmpfs {RUN}"))
    mirror = create(lab)
    loads = start_loads(mirror)
    await_more_writes(loads, SOME_WRITES)
    lab.each(lambda node: node.run(SHRINK_RUN))
    # Whatever clogd removes makes room, so another program takes that at once.
    fillers = lab.each(lambda node: node.start(f"while :; do head -c 64k /dev/zero >>{RUN}/filler 2>&-; sleep 0.1; done"))
    lab.each(lambda node: node.dm_fail("dleg0"))
    wait_degraded(mirror)
    await_more_writes(loads, SOME_WRITES)
    stop_loads(loads)
    assert any("No space left on device" in node.clogd_log() for node in lab.nodes)
    for filler in fillers:
        filler.kill()
    lab.each(lambda node: node.run(f"mount -o remount,size=50% {RUN}"))
    wait_until(lambda: all(node.run(f"ls {RUN}/legs/*.entry", check=False).status == 0 for node in lab.nodes),
               "the record is published")
    must(lab[2], "down", "--local", mirror.name)
    must(lab[2], "up", "--local", mirror.name)
    end_well(mirror)
    lab.each(lambda node: node.run(f"umount --lazy {RUN}"))


@scenario(**NEEDS)
def leg_fails_after_a_rename(lab: Lab) -> None:
    """On each node other devices of the mirror have other names. Writes go on, the leg comes back, and the mirror stops."""
    mirror = create(lab)
    loads = start_loads(mirror)
    await_more_writes(loads, SOME_WRITES)
    lab[1].run(f"dmsetup rename {UDEVLESS} data data-renamed")
    if not lab.has_own_target:
        lab[2].run(f"dmsetup rename {UDEVLESS} data-clogd-write data-writes")
        lab[3].run(f"dmsetup rename {UDEVLESS} data-clogd-read data-reads")
    lab.each(lambda node: node.dm_fail("dleg0"))
    wait_degraded(mirror)
    lab[1].run("dmsetup mknodes")
    loads[0].path = "/dev/mapper/data-renamed"
    await_more_writes(loads, SOME_WRITES)
    for load in loads:
        load.stop().verify(load.node)
    assert "its device has been renamed to data-renamed" in mirror.up()
    end_well(mirror)
