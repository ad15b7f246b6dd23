# SPDX-License-Identifier: GPL-2.0-or-later
"""A release before 1.0 cannot run beside today's programs, but its mirrors still open (docs/upgrade.md)."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import COMMAND_S, DATA_OFFSET, MB, LabelledMirror, connect_all, disconnect_all, must
from lablib.legs import LEGS, SOON, copied, lasting_state, start_daemon
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs.released import BEFORE_1_0, TODAY, released
from lablib.scenario import scenario
from scenarios import log_copies
from scenarios.labelled import SOME_WRITES, start_loads
from scenarios.log_copies import assert_equal, assert_got_the_difference, boot, has_log_on_legs
from scenarios.upgrade_labelled import UPGRADE, begin_with

EXIT_TOO_OLD = 4
REMEDY = "upgrade"


def use_version(lab: Lab, version: str) -> None:
    for node in lab.nodes:
        node.version = version


def start_two_loads(mirror: LabelledMirror) -> list[VerifiedLoad]:
    """On nodes 1 and 2."""
    loads = start_loads(LabelledMirror(mirror.lab, nodes=mirror.nodes[:2]))
    await_more_writes(loads, SOME_WRITES)
    return loads


def names_the_remedy(text: str, subject: str) -> bool:
    words = " ".join(text.split())
    return subject in words and REMEDY in words.partition(subject)[2]


@scenario(**UPGRADE)
def daemon_from_before_1_0_is_refused(lab: Lab) -> None:
    """It starts beside today's daemons and gets no mirror. They write on, and name its node and the remedy."""
    released(BEFORE_1_0)
    mirror, old = begin_with(lab, TODAY), lab[3]
    must(old, "down", "--local", mirror.name)
    old.check_clogd()
    loads = start_two_loads(mirror)
    old.version = BEFORE_1_0
    start_daemon(old, lasting_state, SOON)
    refused = "clogd on node 3 is older than 1.0, and is refused"
    for node in lab.nodes[:2]:
        wait_until(lambda: node.clogctl("status", "--json")["node"]["too_old"] == [3], f"{node} knows of the old daemon")
        told = node.clogctl_run("status")
        assert told.status == 1 and names_the_remedy(told.out, refused), told
        wait_until(lambda: names_the_remedy(node.clogd_log(), refused), f"{node} logs it")
    told = old.clogctl_run("up", "--local", mirror.name, timeout=COMMAND_S)
    assert told.status != 0 and mirror.name not in old.dm_names(), told
    assert not old.clogctl("status", "--json")["node"]["joined"]
    await_more_writes(loads, SOME_WRITES)
    assert mirror.status(lab[1])["active_on"] == [1, 2]

    old.check_clogd()
    old.version = TODAY
    start_daemon(old, lasting_state, SOON)
    must(old, "up", "--local", mirror.name)
    stop_loads(loads)
    mirror.wait_complete()
    assert_equal(mirror)


@scenario(**UPGRADE)
def daemon_ends_beside_those_from_before_1_0(lab: Lab) -> None:
    """One node is upgraded under its mirror. Its daemon serves no write and says why; the others write on, and it can go back."""
    released(BEFORE_1_0)
    mirror, new = begin_with(lab, BEFORE_1_0), lab[3]
    loads = start_two_loads(mirror)
    new.check_clogd()
    writer = new.start(f"dd if=/dev/urandom of={mirror.path} bs=4k count=1 seek=1000 oflag=direct")
    earlier = len(new.all_clogd_logs())
    new.start_clogd(f"--replace-legs on {SOON}", f"STATE_DIRECTORY={lasting_state(new)}", wait=False, version=TODAY)
    assert new.clogd.wait(check=False).status == EXIT_TOO_OLD
    wait_until(lambda: names_the_remedy(new.all_clogd_logs()[earlier:], "older than 1.0, so this daemon ends"), "it logs why")
    await_more_writes(loads, SOME_WRITES)
    assert not writer.poll(), "a write has ended on the upgraded node"

    start_daemon(new, lasting_state, SOON)
    writer.wait()
    stop_loads(loads)
    mirror.wait_complete()
    assert_equal(mirror)


@scenario(**log_copies.NEEDS | {"tags": UPGRADE["tags"]},
          variants={"a-stop": {"crashes": False}, "a-power-failure": {"crashes": True}})
def mirror_from_before_1_0_starts_after(lab: Lab, crashes: bool) -> None:
    """Only dirty regions are copied. The log moves from the first leg to all, so that the mirror can start without that leg."""
    released(BEFORE_1_0)
    use_version(lab, BEFORE_1_0)
    mirror = log_copies.create(lab)
    assert not mirror.status(lab[1])["log_device"].get("on_legs")
    mirror.write(lab[2])
    if crashes:
        last = mirror.written[-1]
        lab[3].start(f"while dd if={mirror.path} of={mirror.path} bs=1M count=1 skip={last.offset_mb} seek={last.offset_mb} "
                     "iflag=direct oflag=direct; do sleep 0.5; done")
        wait_until(lambda: any(mark["node"] == 3 for mark in mirror.status(lab[1])["marked"]), "node 3 has dirty regions")
        lab.power_off()
        lab.disks.write("leg1", MB + DATA_OFFSET + last.offset_mb * MB, bytes(4096))    # as if a write was cut short
        use_version(lab, TODAY)
        boot(lab, LEGS)
    else:
        mirror.down()
        lab.each(Node.check_clogd)
        use_version(lab, TODAY)
        lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    mirror.up()
    wait_until(lambda: has_log_on_legs(mirror), "the log is on all legs", 60)
    if crashes:
        assert_got_the_difference(mirror)
    else:
        mirror.wait_complete()
        assert copied(mirror) == 0
        assert_equal(mirror)

    disconnect_all(lab, "leg0")
    mirror.up()
    mirror.write(lab[1])
    wait_until(lambda: has_log_on_legs(mirror), "the second leg has the log")
    before = copied(mirror)
    connect_all(lab, ["leg0"])
    assert_got_the_difference(mirror, before=before)
