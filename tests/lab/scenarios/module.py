# SPDX-License-Identifier: GPL-2.0-or-later
"""The optional kernel module dm-log-clogd: it spares requests, and nothing is lost by that."""
import time

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, assert_replicas_agree, fill_legs, start_daemons, wait_until
from lablib.labelled import LabelledMirror, connect_all, must, refusal
from lablib.legs import (LEGS, ManagedMirror, fail_disk, mend_disk, prepare, start_daemon, start_daemons_anew, take_back,
                         wait_degraded, wait_well)
from lablib.load import VerifiedLoad, assert_no_writes, await_more_writes, start_loads, stop_loads
from lablib.node import Node
from lablib.programs.kernel_module import load_module, module_loaded, unload_module
from lablib.programs.stripe import DEPTH
from lablib.scenario import scenario

TAGS = ("module",)
WRITES = 400
AFTER_LEASE_S = 1


def create(lab: Lab, **options) -> ClusterMirror:
    fill_legs(lab)
    start_daemons(lab)
    mirror = ClusterMirror(lab, kernel_log="clogd", **options).create()
    mirror.wait_in_sync()
    return mirror


def requests_for(load: VerifiedLoad, writes: int) -> int:
    """What its node's kernel asks meanwhile."""
    def asked() -> int:
        return load.node.clogctl("status", "--json")["node"]["counters"]["kernel_requests"]

    before = asked()
    await_more_writes([load], writes)
    return asked() - before


def end(lab: Lab, mirror: ClusterMirror, loads: list[VerifiedLoad]) -> None:
    await_more_writes(loads, DEPTH + 1)
    stop_loads(loads)
    mirror.wait_in_sync()
    assert_replicas_agree(lab, mirror.nodes)
    mirror.end()


@scenario(default=False, timeout=300, tags=TAGS)
def module_loses_nothing(lab: Lab) -> None:
    """Verified writes below kept marks go on through suspends, the death of a daemon and that of a node."""
    with module_loaded(lab):
        mirror = create(lab)
        assert " mirror clogd " in lab[1].run("dmsetup table m").out
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, WRITES)
        asked = requests_for(loads[0], WRITES)
        lab.note(f"{asked} requests for {WRITES} writes")
        assert asked < WRITES, "without the module it is several for each write"
        for _ in range(3):
            mirror.suspend(flush=False)
            mirror.resume()
            await_more_writes(loads, WRITES)
        lab[1].kill_clogd()
        lab[1].start_clogd()
        await_more_writes(loads, WRITES)
        lab[3].power_off()
        mirror.nodes = lab.nodes[:2]
        end(lab, mirror, loads[:2])


@scenario(default=False, timeout=300, tags=TAGS)
def module_stops_without_quorum(lab: Lab) -> None:
    """A node that is cut off writes nothing, though its kernel has kept the marks."""
    def freeze(node: Node) -> None:
        lab.wait_inquorate([node.ident])
        wait_until(lambda: mirror.status(node)["state"] == "frozen", f"{node} is frozen")
        time.sleep(AFTER_LEASE_S)

    with module_loaded(lab):
        mirror = create(lab)
        loads = start_loads(lab.nodes, mirror.path)
        await_more_writes(loads, WRITES)
        lab.partition([1], [2, 3])
        freeze(lab[1])
        assert_no_writes(mirror, loads[:1], lambda: await_more_writes(loads[1:], WRITES))
        lab.heal()
        lab.wait_quorate()
        end(lab, mirror, loads)


@scenario(default=False, timeout=300, tags=TAGS, modules=("dm_zero",))
def module_keeps_marks_while_a_leg_is_missing(lab: Lab) -> None:
    """Also after the death of a daemon. What was written below them is copied to the leg when it is back."""
    with module_loaded(lab):
        prepare(lab)
        mirror = ManagedMirror(lab).create()
        wait_well(mirror)
        loads = start_loads(lab.nodes, mirror.path)
        for number, leg in enumerate(LEGS, 1):
            await_more_writes(loads, WRITES)
            fail_disk(lab, leg)
            wait_degraded(mirror)
            await_more_writes(loads, WRITES)
            asked = requests_for(loads[0], WRITES)
            lab.note(f"{asked} requests for {WRITES} writes")
            assert asked < WRITES, "without kept marks it is several for each write"
            lab[number].kill_clogd()
            start_daemon(lab[number])
            await_more_writes(loads, WRITES)
            mend_disk(lab, leg)
            take_back(mirror, lab[3], number)
        end(lab, mirror, loads)


@scenario(nodes=3, disks={"leg0": "64M", "leg1": "64M"}, modules=("dm_zero",), default=False, timeout=300, tags=TAGS)
def module_is_taken_into_use(lab: Lab) -> None:
    """One command does it beside verified writes, also while a leg is missing. And back."""
    def logs() -> list[str]:
        return [node.run("dmsetup table data-clogd-write").out.split()[3] for node in lab.nodes]

    one = lab[1]
    unload_module(lab, lab.nodes)
    start_daemons_anew(lab)
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    loads = start_loads(lab.nodes, mirror.path)
    load_module(lab, lab.nodes[:2])
    assert "node 3: it cannot load the kernel module" in refusal(one, "tune", "--module", "on", "data")
    wait_until(lambda: logs() == ["clogd", "clogd", "userspace"], "the other nodes use it")
    load_module(lab, lab.nodes)
    must(one, "leg", "data", "fail", "2")
    lab.note(must(one, "tune", "--module", "on", "--all").out)
    must(one, "leg", "data", "return", "2")
    mirror.wait_complete()
    assert logs() == ["clogd"] * 3
    await_more_writes(loads, WRITES)
    assert requests_for(loads[2], WRITES) < WRITES, "without the module it is several for each write"
    must(one, "tune", "--module", "off", "data")
    unload_module(lab, lab.nodes)
    await_more_writes(loads, WRITES)
    stop_loads(loads)
    mirror.down()
    mirror.assert_same_data()


@scenario(nodes=1, corosync=False, modules=("dm_zero",), default=False, timeout=180, tags=TAGS)
def module_is_advised(lab: Lab) -> None:
    """After many small writes, and until the mirror uses it."""
    def is_advised() -> bool:
        return "would be faster with the module" in " ".join(must(node, "status", "data").out.split())

    node = lab[1]
    start_daemon(node, options="--standalone")
    connect_all(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    assert not is_advised()
    writer = node.start_fio(mirror.path, rw="randwrite", size="8M", runtime=100, time_based=1)
    wait_until(is_advised, "the status advises the module", 60)
    writer.stop(60)
    with module_loaded(lab):
        must(node, "tune", "--module", "on", "data")
        wait_until(lambda: not is_advised(), "the advice has gone")
        mirror.down()
