# SPDX-License-Identifier: GPL-2.0-or-later
"""Labelled mirrors under a release and today's version. A node has clogd and clogctl of the same one."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import COMMAND_S, LabelledMirror, connect_all, must
from lablib.legs import LEGS, SOON, lasting_state, start_daemon, take_back, wait_well
from lablib.load import await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.clogd import SIGTERM
from lablib.programs.kernel_module import load_target
from lablib.programs.released import RELEASES, TODAY, released
from lablib.scenario import scenario
from scenarios.labelled import A, B, NEEDS, OTHER, SOME_WRITES, begin, fail_leg, mend_leg, start_loads
from scenarios.own_target import target_loaded, targets
from scenarios.upgrade import load_released_module, variants

UPGRADE = {**NEEDS, "tags": ("upgrade", "labelled"), "timeout": 400}


def begin_with(lab: Lab, version: str, disks: tuple[str, ...] = LEGS) -> LabelledMirror:
    for node in lab.nodes:
        node.version = version
    begin(lab, disks)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    return mirror


def install(mirror: LabelledMirror, node: Node, version: str) -> None:
    """As a package does it. The new clogctl is there before the old daemon ends, and the old one may outlive it."""
    former, node.version = node.version, version
    mirror.wait_active(node)    # clogd may have suspended it just now, to move the log off a leg that has failed
    assert node.kill_clogd(SIGTERM).status == 0
    start_daemon(node, lasting_state, SOON)
    mirror.wait_active(node)
    wait_until(lambda: "active" in node.run(f"{node.binary('clogctl', former)} status data", check=False).out,
               "the former clogctl shows the mirror as active")


def replace_leg(mirror: LabelledMirror, node: Node, leaving: str, coming: str) -> None:
    """A daemon of 1.0 can forget the result of a replacement that has succeeded, so the legs have to show it."""
    told = node.clogctl_run("leg", mirror.name, "replace", leaving, coming, "--force", timeout=COMMAND_S)
    assert told.status == 0 or node.version != TODAY and "no longer knows how the nodes voted" in told.err, told
    wanted = sorted((B, coming))
    wait_until(lambda: all(sorted(leg["path"] for leg in mirror.status(each)["legs"]) == wanted for each in mirror.nodes),
               "the new leg has taken the place of the old one", 90)


def boot(lab: Lab, version: str) -> None:
    """After a power failure."""
    lab.each(Node.power_off)
    lab.boot()
    connect_all(lab)
    for node in lab.nodes:
        node.version = version
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    lab.each(lambda node: must(node, "up", "--boot"))


@scenario(**UPGRADE | {"tags": (*UPGRADE["tags"], "qemu")}, variants=variants(RELEASES), only_in_full=RELEASES[:-1])
def labelled_mirror_is_upgraded_and_goes_back(lab: Lab, release: str) -> None:
    """Node by node under verified writes. While the versions differ, a leg fails and returns, and each version replaces one."""
    first, second, third = lab.nodes
    released(release)
    mirror = begin_with(lab, release, (*LEGS, "other"))
    loads = start_loads(mirror)
    for version, leaving, coming in ((TODAY, A, OTHER), (release, OTHER, A)):
        install(mirror, first, version)
        await_more_writes(loads, SOME_WRITES)
        fail_leg(mirror, "leg1")
        # Its successor reads what the other version has saved about the legs.
        install(mirror, second, version)
        mend_leg(lab, "leg1")
        take_back(mirror, third, 1 + [leg["state"] for leg in mirror.status(third)["legs"]].index("not in use"))
        replace_leg(mirror, first, leaving, coming)
        mirror.wait_complete()
        install(mirror, third, version)
        await_more_writes(loads, SOME_WRITES)
    stop_loads(loads)
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data()


@scenario(**UPGRADE | {"tags": (*UPGRADE["tags"], "own-target")}, default=False)
def mirror_with_the_released_module_gets_the_own_target(lab: Lab) -> None:
    """Under verified writes. The release takes the devices over again after `tune --module off`."""
    release = RELEASES[-1]
    released(release)
    with target_loaded(lab, []):
        load_released_module(lab, release)
        mirror = begin_with(lab, release)
        assert mirror.status(lab[1])["kernel_log"] == "clogd"
        loads = start_loads(mirror)
        load_target(lab, lab.nodes)
        for node in lab.nodes:
            install(mirror, node, TODAY)
        for choice, expected in (("on", "clogd"), ("off", "delay")):
            must(lab[1], "tune", "--module", choice, "data")
            if choice == "off":
                for node in lab.nodes:
                    install(mirror, node, release)
            assert targets(lab) == [expected] * 3
            await_more_writes(loads, SOME_WRITES)
            fail_leg(mirror, "leg0")
            await_more_writes(loads, SOME_WRITES)
            mend_leg(lab, "leg0")
            mirror.wait_complete()
        stop_loads(loads)
        mirror.down()
        mirror.assert_same_data()


UPGRADED = {f"upgraded-from-{release}": {"release": release, "maker": release} for release in RELEASES}
DOWNGRADED = {f"downgraded-to-{release}": {"release": release, "maker": TODAY} for release in RELEASES}


@scenario(**UPGRADE, variants=UPGRADED | DOWNGRADED, only_in_full=[*list(UPGRADED)[:-1], *DOWNGRADED])
def labelled_mirror_starts_at_boot(lab: Lab, release: str, maker: str) -> None:
    """One version makes a mirror, whose first leg fails. The other starts it at boot, and then the first one again."""
    released(release)
    other = release if maker == TODAY else TODAY
    mirror = begin_with(lab, maker)
    fail_leg(mirror, "leg0")
    mirror.write(lab[2])
    for version in (other, maker):
        boot(lab, version)
        lab.each(mirror.verify)
        mirror.write(lab[3])
        wait_well(mirror)
    mirror.down()
    mirror.assert_same_data()
