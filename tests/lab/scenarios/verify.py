# SPDX-License-Identifier: GPL-2.0-or-later
"""clogctl verify compares the legs of mirrors that are in use."""
import time
from typing import Callable, Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, start_daemons, wait_until
from lablib.comparisons import Comparisons
from lablib.effort import Rounds
from lablib.host.channel import Handle
from lablib.load import start_loads, stop_loads
from lablib.node import Node
from lablib.programs.clogd import FULL_SPEED, KEPT
from lablib.scenario import scenario

TAGS = ("verify",)
REGION_KB = 512
HOLD_MS = 500               # a region is clean so long after its last write
BUSY_HOLD_MS = 600000       # of the node that writes all the time, however slow it is
IDLE, PAUSING, BUSY = 100, 40, 60       # regions, by how they are written
SIGINT = 2
SLOW_IOPS = 200             # of writers whose regions are to be clean now and then
THREE_LEGS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}


def plant(node: Node, leg: str, region: int, block: int = 3) -> None:
    """Something that no mirror has written."""
    node.run(f"dd if=/dev/urandom of={node.device(leg)} bs=4k count=1 seek={region * REGION_KB // 4 + block} "
             "oflag=direct conv=notrunc")


def write_with_pauses(node: Node, path: str) -> Handle:
    """Now and then, for long enough that the region is clean in between."""
    block = PAUSING * REGION_KB // 4 + 9
    return node.start(f"while :; do dd if=/dev/urandom of={path} bs=4k count=1 seek={block} oflag=direct conv=notrunc; "
                      "sleep 3; done 2>/dev/null")


def find_planted(lab: Lab, legs: Sequence[str]) -> None:
    """On each leg in turn: in regions that nobody writes, that are written with pauses, and all the time."""
    fill_legs(lab, legs)
    lab.each(lambda node: node.start_clogd(f"--hold {BUSY_HOLD_MS if node is lab[3] else HOLD_MS}"))
    mirror = ClusterMirror(lab, legs=list(legs)).create()
    mirror.wait_in_sync()
    mirror.assert_equal_legs()
    writers = [write_with_pauses(lab[2], mirror.path),
               lab[3].start_fio(mirror.path, rw="randwrite", offset=f"{BUSY * REGION_KB + 64}k", size="64k", runtime=600)]
    lab[3].start_await_writes(mirror.name, lab[3].writes_done(mirror.name) + 10).wait()
    for number, leg in enumerate(legs):
        for region in (IDLE, PAUSING, BUSY):
            plant(lab[2], leg, region, 3 + number)
    status, said = lab[1].verify("m")
    assert status == 1 and (said["differing"], said["unproven"]) == (2, 1), said
    found = {(place["region"], place["sector"] // 8 % 128 - 3, place["proven"]) for place in said["places"]}
    wanted = {(region, number, region != BUSY) for region in (IDLE, PAUSING, BUSY) for number in range(len(legs))}
    # side by side on the same leg, of two, they are one place
    assert found <= wanted and {place[0] for place in found} == {IDLE, PAUSING, BUSY}, said
    assert sum(place["sectors"] for place in said["places"]) == 8 * len(wanted), said
    if len(legs) > 2:
        assert found == wanted and all(len(place["legs"]) == 1 for place in said["places"]), said
    for writer in writers:
        writer.kill()


@scenario(tags=TAGS, timeout=240, default=False)
def planted_differences_are_found(lab: Lab) -> None:
    """Two legs, in idle and busy regions of a mirror that three nodes use."""
    find_planted(lab, ("leg0", "leg1"))


@scenario(tags=TAGS, timeout=240, disks=THREE_LEGS, default=False)
def planted_differences_are_found_on_three_legs(lab: Lab) -> None:
    """The same, and the leg that is not like the others is named."""
    find_planted(lab, ("leg0", "leg1", "leg2"))


@scenario(tags=TAGS, timeout=300, default=False)
def no_false_alarm(lab: Lab) -> None:
    """Three nodes write everywhere, a daemon is killed, a node dies: never is there a difference."""
    fill_legs(lab)
    start_daemons(lab, f"--hold {HOLD_MS}")
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    loads = start_loads(lab.nodes, mirror.path)
    comparisons = Comparisons(lab[1])
    comparisons.go_on_for(20)
    lab[2].kill_clogd()
    comparisons.go_on_for(3)
    lab[2].start_clogd(f"--hold {HOLD_MS}")
    comparisons.go_on_for(10)
    lab[3].power_off()
    comparisons.go_on_for(20)
    lab.note(comparisons.end(least=4))
    stop_loads(loads[:2])


def replace_leg(mirror: ClusterMirror, device: str) -> None:
    """The second leg, as an administrator does it: the command on each node. Then all is copied to the new one."""
    mirror.nodes[0].run(f"blkdiscard -zf {device}")
    commands = [node.start_replace_leg(mirror.name, 2, device) for node in mirror.nodes]
    for command in commands:
        command.wait(90)
    mirror.options |= {"legs": ["leg0", device], "words": [f"devices:{mirror.status(mirror.nodes[0])['device_set']}"]}


@scenario(tags=TAGS, disks=THREE_LEGS, modules=("dm_zero",), rounds=Rounds(full=11, timeout_s=1200))
def no_false_alarm_for_an_hour(lab: Lab, rounds: int) -> None:
    """Six minutes a round, under writes: a daemon is killed, a leg is missing for a while and replaced by
    another disk and back, a node dies and comes back."""
    fill_legs(lab, ("leg0", "leg1", "leg2"))

    def start(node: Node) -> None:
        node.start_clogd(f"--hold {HOLD_MS} --replace-legs on", env=KEPT)

    lab.each(start)
    lab.each(lambda node: node.dm_linear("failing", "leg1"))
    mirror = ClusterMirror(lab, legs=["leg0", "/dev/mapper/failing"], words=["devices:5"]).create()
    mirror.wait_in_sync()
    loads = start_loads(lab.nodes, mirror.path, rate_iops=SLOW_IOPS)
    comparisons = Comparisons(lab[1])
    for _ in range(rounds):
        comparisons.go_on_for(40)
        lab[2].kill_clogd()
        comparisons.go_on_for(5)
        start(lab[2])
        comparisons.go_on_for(35)
        lab.each(lambda node: node.dm_fail("failing"))
        comparisons.go_on_for(15, a_leg_fails=True)
        lab.each(lambda node: node.dm_undelay("failing", "leg1"))
        comparisons.go_on_for(75)
        for device in (lab[1].device("leg2"), "/dev/mapper/failing"):
            replace_leg(mirror, device)
            comparisons.go_on_for(20)
        lab[3].power_off()
        comparisons.go_on_for(30)
        lab[3].boot()
        lab[3].start_corosync()
        start(lab[3])
        lab[3].dm_linear("failing", "leg1")
        mirror.create_on(lab[3])
        loads[2] = start_loads([lab[3]], mirror.path, rate_iops=SLOW_IOPS)[0]
        comparisons.go_on_for(60)
    lab.note(comparisons.end(least=3 * rounds + 1))
    stop_loads(loads)


@scenario(tags=TAGS, timeout=240)
def differences_are_told_and_repaired(lab: Lab) -> None:
    """Status, check and metrics tell of them, over a restart too; --copy-from repairs them while three nodes write."""
    fill_legs(lab)
    lab.each(lambda node: node.start_clogd(f"--hold {HOLD_MS}", env=KEPT))
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    loads = start_loads(lab.nodes, mirror.path)
    node = lab[1]
    for region in (IDLE, IDLE + 3):
        plant(node, "leg1", region)
    status, said = node.verify("m")
    assert (status, said["differing"], said["unproven"]) == (1, 2, 0), said

    def is_told(where: Node) -> bool:
        result = where.clogctl_run("check")
        return result.status == 1 and "m: the legs differ in 2 regions, as 'clogctl verify' found on node 1" in result.out

    for where in lab.nodes:
        wait_until(lambda: is_told(where), f"{where} tells of it")
        assert mirror.status(where)["verified"]["differing"] == 2
    assert 'clogd_verify_differing_regions{log="m",uuid="lab-m"} 2' in lab[2].clogctl("metrics")
    assert "2 regions differ" in lab[3].clogctl("status", "m")
    lab.each(Node.kill_clogd)
    lab.each(lambda node: node.start_clogd(f"--hold {HOLD_MS}", env=KEPT))
    for where in lab.nodes:
        wait_until(lambda: is_told(where), f"the next daemon of {where} tells of it")
    mirror.wait_in_sync()
    result = node.start_verify("m", "--copy-from 1", "--limit 64K").wait(60, check=False)      # it need not read them again
    assert result.status == 1 and "m: 2 regions are copied from /dev/ubda to the other legs now\n" in result.out, result
    wait_until(lambda: mirror.status(node)["counters"]["regions_recovered"] > 0
               or any(mirror.status(other)["counters"]["regions_recovered"] > 0 for other in lab.nodes[1:]), "a copy")
    mirror.wait_in_sync()
    mirror.assert_equal_legs()
    assert all(where.clogctl_run("check").status == 0 for where in lab.nodes)
    stop_loads(loads)
    mirror.end()


def copy_from_second_leg(mirror: ClusterMirror, node: Node) -> None:
    leg = node.device("leg1")
    result = node.start_verify("m", f"--copy-from {leg}", FULL_SPEED).wait(150, check=False)
    assert result.status == 1 and f"m: 1 region is copied from {leg} to the other legs now\n" in result.out, result
    assert "leg 1 of m is in use again" in result.out, result
    wait_until(lambda: not any("-clogd-" in name for each in mirror.nodes for name in each.dm_names()),
               "the mirror is as it was made", 120)


def name_second_leg_first(mirror: ClusterMirror, _: Node) -> None:
    mirror.reload(flush=False, legs=["leg1", "leg0"], words=["devices:6", "sync"])


@scenario(tags=TAGS, modules=("dm_zero",), timeout=300,
          variants={"by-clogctl": {"repair": copy_from_second_leg, "args": "--replace-legs on"},
                    "by-hand": {"repair": name_second_leg_first, "args": ""}}, default=False)
def first_leg_is_wrong(lab: Lab, repair: Callable[[ClusterMirror, Node], None], args: str) -> None:
    """It gets the data of the second leg while three nodes write, and the mirror has what was written before."""
    fill_legs(lab)
    lab.each(lambda node: node.start_clogd(f"--hold {HOLD_MS} {args}", env=KEPT))
    mirror = ClusterMirror(lab, words=["devices:5"]).create()
    mirror.wait_in_sync()
    loads = start_loads(lab.nodes, mirror.path)
    node = lab[2]

    def read() -> str:
        return node.run(f"dd if={mirror.path} bs=4k count=1 skip={IDLE * REGION_KB // 4 + 3} iflag=direct | md5sum").out

    written = read()
    plant(node, "leg0", IDLE)
    assert read() != written and node.verify("m")[1]["differing"] == 1
    repair(mirror, node)
    mirror.wait_in_sync()
    assert read() == written
    mirror.assert_equal_legs()
    stop_loads(loads)
    mirror.end()


@scenario(tags=TAGS, nodes=1, corosync=False, default=False)
def a_comparison_is_continued(lab: Lab) -> None:
    """Interrupted or out of time it says so, and goes on at its place; with another table it begins anew."""
    node = lab[1]
    node.start_clogd("--standalone")
    path = node.mirror_create("m", "lab-m", log="clustered-core", words=["nosync"])
    node.fio(path, bs="64k", offset=f"{2 * REGION_KB}k", size=f"{REGION_KB}k")
    wait_until(lambda: node.clogctl("status", "--json")["logs"][0]["dirty"] == 0, "no region is dirty")
    plant(node, "leg1", 2)
    result = node.start_verify("m", "--limit 4M", "--for 3s").wait(check=False)
    assert result.status == 1 and "m: region 2, sector 2072, 4.0 KiB: " in result.out, result
    assert "m: stopped at region " in result.out and " regions read, 1 differs\n" in result.out, result
    verified = node.clogctl("status", "--json")["logs"][0]["verified"]
    assert (verified["node"], verified["ended"], verified["differing"]) == (1, 0, 1), verified
    assert "not all regions yet, by node 1: 1 region differs" in node.clogctl("status", "m")
    handle = node.start_verify("m", "--limit 4M")
    time.sleep(2)
    handle.kill(SIGINT)
    result = handle.wait(check=False)
    assert result.status == 1 and result.out.startswith("m: continues at region "), result
    status, said = node.verify("m")
    assert (status, said["finished"], said["read"], said["differing"], said["places"]) == (1, True, 128, 1, []), said
    assert node.clogctl("status", "--json")["logs"][0]["verified"]["ended"] > 0
    handle = node.start_verify("m", "--limit 4M")
    time.sleep(1)
    node.dm_reload("m", node.mirror_line("lab-m", legs=["leg0", "log"], log="clustered-core", words=["nosync"]))
    node.dm_suspend("m")
    node.dm_resume("m")
    result = handle.wait(check=False)
    assert result.status == 1 and "m: stopped: the mirror has a new table; verify it again" in result.out, result
