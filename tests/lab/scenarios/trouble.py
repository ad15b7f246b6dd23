# SPDX-License-Identifier: GPL-2.0-or-later
"""Trouble is heard with the default settings: in the status, the check and the metrics, and by mail."""
import contextlib
import pathlib
from typing import Iterator

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import LabelledMirror, connect_all, disconnect_all, must, refusal
from lablib.legs import LEGS, lasting_state, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario

MAIL_EVENT = pathlib.Path(__file__).resolve().parents[3] / "monitoring/mail-event"
NEEDS = {"tags": ("labelled", "trouble"), "timeout": 400, "modules": ("dm_zero", "overlay")}
OK, CRITICAL = 0, 2
MAIL_S = 120
ABSENT = "is absent"


class Mailbox:
    """Root's mail of all nodes."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.path = pathlib.Path(lab.rundir.file("root-mail"))
        self.path.write_text("", encoding="utf-8")

    def install_sendmail(self, node: Node) -> None:
        node.run(f"cd /usr/local/sbin; printf '#!/bin/sh\\ncat >>{self.path}\\n' >sendmail; chmod +x sendmail")

    def expect(self, *subjects: str) -> str:
        """All mails so far. Returns the last."""
        def mails() -> list[str]:
            return self.path.read_text(encoding="utf-8").split("Subject: clogd: ")[1:]

        wait_until(lambda: len(mails()) >= len(subjects) and "The status on" in mails()[-1], f"mails: {subjects}", MAIL_S)
        assert sorted(mail.splitlines()[0] for mail in mails()) == sorted(subjects), mails()
        self.lab.note(mails()[-1])
        return mails()[-1]


@contextlib.contextmanager
def installed(lab: Lab) -> Iterator[Mailbox]:
    """The nodes have mail-event and clogctl where the daemon looks for them, and no sendmail yet."""
    lab.each(lambda node: node.run(
        f"""set -e; layer=$(mktemp -d); mkdir -p $layer/upper/clogd $layer/work; cp {MAIL_EVENT} $layer/upper/clogd
        mount -t overlay -o lowerdir=/usr/share,upperdir=$layer/upper,workdir=$layer/work overlay /usr/share
        mount -t tmpfs none /usr/local/sbin; ln -s {lab.binary('clogctl')} /usr/local/sbin"""))
    yield Mailbox(lab)
    lab.each(lambda node: node.run("umount -l /usr/share /usr/local/sbin", check=False))


def assert_missing(node: Node, reason: str) -> None:
    """Each way to ask tells of it, and why."""
    for words, statuses in ((["status"], [1]), (["status", "--json"], [1]), (["status", "data"], [1, 2]),
                            (["check"], [CRITICAL]), (["check", "data"], [CRITICAL]), (["metrics"], [0])):
        result = node.clogctl_run(*words)
        assert result.status in statuses and reason in result.out + result.err, (words, result)
    assert "\nclogd_missing_mirrors 1\n" in node.clogctl("metrics")
    node.lab.note(node.clogctl("status") + node.clogctl_run("check", "data").out)


def assert_fine(node: Node) -> None:
    result = node.clogctl_run("check")
    assert result.status == OK and "\nclogd_missing_mirrors 0\n" in node.clogctl("metrics"), result


@scenario(**NEEDS)
def mirror_that_does_not_start_is_heard(lab: Lab) -> None:
    """A node without sendmail boots without its LUNs; later the mirror starts on no node. One mail tells of each."""
    with installed(lab) as mailbox:
        connect_all(lab)
        start_daemons_anew(lab, lasting_state)
        mirror = LabelledMirror(lab).create()
        wait_well(mirror)
        lab.each(mailbox.install_sendmail, lab.nodes[:2])
        third = lab[3]
        must(third, "down", "--local", "data")
        assert_fine(third)
        third.check_clogd()
        third.power_off()
        lab.boot()
        start_daemon(third, lasting_state)
        assert_missing(third, "no attempt to start it")
        refusal(third, "up", "--boot")
        assert_missing(third, ABSENT)
        assert_fine(lab[1])
        assert "on node 3: it should run" in mailbox.expect("mirror-critical: data")
        connect_all(lab, nodes=[third])
        must(third, "up", "--boot")
        wait_well(mirror)
        mailbox.expect("mirror-critical: data", "mirror-recovered: data")

        mirror.down()
        lab.each(assert_fine)
        for leg in LEGS:
            disconnect_all(lab, leg)
        lab.each(lambda node: refusal(node, "up", "--local", "data"))
        assert_missing(lab[1], ABSENT)
        mail = mailbox.expect("mirror-critical: data", "mirror-recovered: data", "mirror-critical: data")
        assert "on nodes 1,2,3" in mail and ABSENT in mail, mail
        must(lab[1], "destroy", "--force", "data")
        lab.each(assert_fine)
        assert "event-command" not in third.all_clogd_logs()


@scenario(**NEEDS)
def only_a_mirror_that_should_run_is_missed(lab: Lab) -> None:
    """Not one that is stopped or Pacemaker's, or whose daemon restarts; but one that was removed, or is new to a node."""
    connect_all(lab)
    start_daemons_anew(lab)
    mirror = LabelledMirror(lab).create()
    wait_well(mirror)
    node = lab[3]
    assert node.clogctl("status", "--json")["node"]["corosync_lacks_key"]
    assert "Corosync has no key" in node.clogctl_run("status").err and "Corosync has no key" in node.clogctl("status", "data")
    node.kill_clogd()
    start_daemon(node)
    assert not node.clogctl("status", "--json")["node"]["missing"]
    wait_well(mirror)
    node.run("dmsetup remove --retry data data-clogd-read data-clogd-write", check=False)
    wait_until(lambda: node.clogctl_run("check").status == CRITICAL, "the mirror is missed")
    assert_missing(node, "removed without 'clogctl down'")
    must(node, "down", "--local", "data")
    assert_fine(node)

    for leg in LEGS:
        disconnect_all(lab, leg, [node])
    node.check_clogd()
    node.forget_mirrors()
    start_daemon(node)
    wait_until(lambda: node.clogctl_run("check").status == CRITICAL, "the reinstalled node misses the mirror")
    assert_missing(node, "other nodes use it")
    must(node, "down", "--local", "data")
    assert_fine(node)

    connect_all(lab, nodes=[node])
    node.run(f"OCF_RESOURCE_INSTANCE=data {lab.binary('clogctl')} up --local data")
    mirror.down()
    node.check_clogd()
    node.run("rm -r /run/clogd/legs")
    start_daemon(node)
    assert_fine(node)


@scenario(**NEEDS, default=False)
def lasting_waits_are_heard(lab: Lab) -> None:
    """A mirror stays suspended on a node with 'event-command = none', and another node stays without quorum."""
    with installed(lab) as mailbox:
        connect_all(lab)
        lab.each(mailbox.install_sendmail)
        lab.each(lambda node: start_daemon(node, options="--event-command none" if node.ident == 1 else ""))
        mirror = LabelledMirror(lab).create()
        wait_well(mirror)
        must(lab[3], "down", "--local", "data")
        lab.cut_off(lab[3])
        lab.wait_quorate([1, 2])
        lab[1].run(f"dmsetup suspend --nolockfs {lab.device_for('write')}")
        mailbox.expect("quorum-lost: node3", "mirror-critical: data")
        check = lab[1].clogctl_run("check")
        assert check.status == CRITICAL and "suspended on this node" in check.out, check
        lab[1].dm_resume(lab.device_for("write"))
        lab.heal()
        mailbox.expect("quorum-lost: node3", "mirror-critical: data", "quorum-regained: node3", "mirror-recovered: data")
        assert "The status on node1" not in mailbox.path.read_text(encoding="utf-8")
        mirror.down()


@scenario(tags=("trouble",), nodes=1, corosync=False, memory="768M", modules=("dm_zero",), default=False)
def node_beyond_the_promise_starts_no_mirror(lab: Lab) -> None:
    """It has the highest of 33 IDs, so the log has no block for its backup of the bitmap."""
    node = lab[1]
    others = "".join(f"node {{\\nring0_addr: 127.0.1.{ident}\\nname: absent{ident}\\nnodeid: {ident}\\n}}\\n"
                     for ident in range(1, 33))
    node.start_corosync(id_step=40, edit=f"s/nodeid: 40/&\\nquorum_votes: 99/; s/^nodelist {{/&\\n{others}/; /expected_votes/d")
    connect_all(lab)
    start_daemon(node)
    assert "only the 32 nodes" in refusal(node, "create", "data", *LabelledMirror(lab).legs, "--without-fencing")
    assert "33 nodes" in node.clogctl_run("status").err
    lab.power_off()
