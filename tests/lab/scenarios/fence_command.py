# SPDX-License-Identifier: GPL-2.0-or-later
"""The settings fence-command and event-command, with clogd-fence and the example that sends mail. Nobody else helps."""
import os
import pathlib
import time

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, Stripe, wait_until
from lablib.host.kernel import LAB_FILES, NODE_FILES
from lablib.host.patience import nap
from lablib.host.san import San
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all, must, refusal
from lablib.legs import LEGS, SOON, fail_disk, lasting_state, start_daemon, wait_well
from lablib.node import Node
from lablib.programs import pacemaker
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario
from scenarios.hangs import wait_hanging

PROJECT = os.path.normpath(os.path.join(LAB_FILES, "..", ".."))
CLOGD_FENCE = f"{PROJECT}/tools/clogd-fence"
FILES = "/etc/clogd/fence"
NEEDS = {"tags": ("labelled", "fence-command"), "timeout": 200, "modules": ("dm_zero", "overlay")}
LATECOMERS_S = 20   # for so long clogd waits for nodes that are still starting
FENCING_S = 90
TIMEOUT_S = 10
EXIT_FENCED = 3
NEVER_ACKNOWLEDGED = 1000       # the number of a stripe that must not be found
LISTEN_AS_FENCER = ('import socket, time; s = socket.socket(socket.AF_UNIX); s.bind("\\0stonith-ng".ljust(108, "\\0")); '
                    's.listen(); time.sleep(600)')
# /etc is the host's.
OWN_ETC = ("[ -d /run/etc-layer ] || { mkdir /run/etc-layer /run/etc-work && "
           "mount -t overlay -o lowerdir=/etc,upperdir=/run/etc-layer,workdir=/run/etc-work overlay /etc; }")


def configure(node: Node, text: str) -> None:
    """Its files for all nodes; NODE stands for each one's name."""
    node.run(f"{OWN_ETC}; mkdir -p {FILES}")
    for other in node.lab.nodes:
        node.run(f"umask 077; cat >{FILES}/{other.name}.conf <<'END'\n{text.replace('NODE', other.name)}\nEND")


def power_switch(requests: str) -> str:
    return f"agent = {NODE_FILES}/fence_lab\nrequests = {requests}\nport = NODE"


class Cluster:
    def __init__(self, lab: Lab, options: str = "") -> None:
        self.lab = lab
        self.mailbox = pathlib.Path(lab.rundir.file("mailbox"))
        self._script("sendmail", f"cat >{self.mailbox}.$$.$(hostname)")
        lab.binary("clogctl")
        mailer = self._script("mailer", f'PATH={lab.rundir.path}:$PATH exec {PROJECT}/monitoring/mail-event "$@"')
        for old in self.mailbox.parent.glob("mailbox.*"):
            old.unlink()
        self.options = f"--fencing on --fence-command {CLOGD_FENCE} --event-command {mailer} {SOON} {options}"
        self.mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS] if lab.san else LEGS)

    def _script(self, name: str, commands: str) -> str:
        path = pathlib.Path(self.lab.rundir.file(name))
        path.write_text(f"#!/bin/sh\n{commands}\n", encoding="utf-8")
        path.chmod(0o755)
        return str(path)

    def start(self, files: str) -> "Cluster":
        lab, mirror = self.lab, self.mirror
        lab.each(lambda node: node.run(f"rm -rf {lasting_state(node)}/*"))
        lab.each(lambda node: self.start_node(node, files))
        must(lab[1], "create", mirror.name, *mirror.legs)
        mirror.uuid = mirror.status(lab[1])["uuid"]
        mirror.wait_complete()
        for node in lab.nodes:
            mirror.write(node)
        return self

    def start_node(self, node: Node, files: str) -> None:
        configure(node, files)
        if not self.lab.san:
            connect_all(self.lab, nodes=[node])
        node.run(f"{CLOGD_FENCE} --unfence")
        start_daemon(node, lasting_state, self.options)

    def bring_back_and_verify(self, node: Node, files: str) -> None:
        lab, mirror = self.lab, self.mirror
        node.power_off()
        lab.heal()
        lab.boot()
        self.start_node(node, files)
        must(node, "up", "--local", mirror.name)
        wait_well(mirror)
        mirror.write(node)
        lab.each(mirror.verify)
        mirror.assert_same_data(DATA_OFFSET if lab.san else MB + DATA_OFFSET)

    def mails(self) -> list[str]:
        return [path.read_text(encoding="utf-8") for path in self.mailbox.parent.glob("mailbox.*")]

    def expect_mails(self, *subjects: str) -> None:
        """All so far, but for those of a node without quorum, which depend on how soon it is fenced."""
        def seen() -> list[str]:
            return sorted(line.removeprefix("Subject: clogd: ") for mail in self.mails() for line in mail.splitlines()
                          if line.startswith("Subject:") and "quorum-" not in line)

        wait_until(lambda: len(seen()) >= len(subjects), f"mails: {subjects}", FENCING_S)
        assert seen() == sorted(subjects), seen()


def attempts(node: Node) -> list[dict]:
    return node.clogctl("status", "--json")["node"]["fence_attempts"]


def wait_fenced(node: Node) -> dict:
    wait_until(lambda: any(each["state"] == "succeeded" for each in attempts(node)), "a fencing succeeds", FENCING_S)
    return attempts(node)[-1]


@scenario(nodes=3, **NEEDS)
def power_switch_fences(lab: Lab) -> None:
    """A node is cut off and a leg fails. The first level is broken and the switch hangs at first; then writes go on."""
    with Fencing(lab) as switch:
        files = f"[level 1]\n{power_switch('/nowhere')}\n[level 2]\n{power_switch(switch.directory)}"
        cluster = Cluster(lab, f"--fence-timeout {TIMEOUT_S}s").start(files)
        mirror, victim = cluster.mirror, lab[3]
        switch.held.set()
        lab.cut_off(victim)
        fail_disk(lab, "leg0", lab.nodes[:2])
        waiting = Stripe(mirror.path, NEVER_ACKNOWLEDGED, 40, 1).start_write(lab[1])
        wait_until(lambda: len({each["run_by"] for each in attempts(lab[1]) if each["state"] == "failed"}) == 2,
                   "both nodes have tried in vain", FENCING_S)
        assert victim.is_up and not waiting.poll(), "a fencing that failed has counted"
        shown = lab[2].clogctl_run("status").out
        lab.note(shown)
        assert "did not end in time" in " ".join(shown.split()), shown
        for request in os.listdir(switch.directory):
            os.unlink(os.path.join(switch.directory, request))
        switch.held.clear()
        assert "level 2" in wait_fenced(lab[2])["output"] and not victim.is_up
        assert waiting.wait().error == 0
        lab.each(lambda node: node.dm_undelay("dleg0", "leg0", SECTORS_PER_MB), lab.nodes[:2])
        cluster.bring_back_and_verify(victim, files)
        assert switch.asked == [victim.name], switch.asked
        cluster.expect_mails("fencing-needed: node3", "fencing-ended: node3", "mirror-degraded: data", "mirror-whole: data")
        mirror.down()


@scenario(nodes=3, **NEEDS, memory="384M", disks={"leg0": "64M", "leg1": "64M"},
          san=San(arrays=(("leg0",), ("leg1",)), multipath=False))
def reservations_fence(lab: Lab) -> None:
    """The node runs on, but its waiting write never lands, and it may not unfence itself without a reboot."""
    files = f"agent = fence_scsi\ndevices = {','.join(lab[1].device(leg) for leg in LEGS)}\nplug = NODE"
    cluster = Cluster(lab).start(files)
    mirror, victim = cluster.mirror, lab[3]
    must(lab[2], "check-fencing")
    lab.cut_off(victim)
    Stripe(mirror.path, NEVER_ACKNOWLEDGED, len(mirror.written), 1).start_write(victim)
    lab.note(wait_fenced(lab[1])["output"])
    refused = victim.run(f"dd if=/dev/zero of={victim.device('leg0')} seek=60 bs=1M count=1 oflag=direct", check=False)
    assert refused.status != 0, "the fenced node can write"
    mirror.write(lab[1])
    assert "reboot it" in victim.run(f"{CLOGD_FENCE} --unfence", check=False).err
    daemon, victim.clogd = victim.clogd, None
    lab.heal()
    assert daemon.wait(check=False).status == EXIT_FENCED
    cluster.bring_back_and_verify(victim, files)
    mirror.down()


@scenario(nodes=2, **NEEDS)
def one_half_fences_the_other(lab: Lab) -> None:
    """With two_node both have quorum. The second is fenced; when the first dies later, the second fences it in its turn."""
    with Fencing(lab) as switch:
        files = power_switch(switch.directory)
        cluster = Cluster(lab, f"--fence-timeout {TIMEOUT_S}s").start(files)
        nap(LATECOMERS_S)
        lab.partition([1], [2])
        wait_fenced(lab[1])
        cluster.mirror.write(lab[1])
        cluster.bring_back_and_verify(lab[2], files)
        assert switch.asked == ["node2"], switch.asked
        lab[1].power_off()
        lost = time.monotonic()
        wait_until(lambda: "node1" in switch.asked, "the second half has its turn", FENCING_S)
        assert time.monotonic() - lost > TIMEOUT_S
        cluster.mirror.write(lab[2])
        cluster.bring_back_and_verify(lab[1], files)
        cluster.mirror.down()


@scenario(nodes=3, **NEEDS)
def fencing_is_checked_and_spares_a_shutdown(lab: Lab) -> None:
    """check-fencing names each mistake and its node. Neither it nor a node's shutdown fences anybody."""
    with Fencing(lab) as switch:
        files = power_switch(switch.directory)
        cluster = Cluster(lab).start(files)
        lab.note(must(lab[1], "check-fencing").out.strip())
        for wrong, told in ((f"{files}\npasswrd = secret", "has no option 'passwrd'"), ("agent = fence_none", "not installed"),
                            (power_switch("/nowhere"), "cannot fence node1 at level 1")):
            configure(lab[2], wrong)
            said = refusal(lab[1], "check-fencing")
            assert told in said and "node 2" in said and "secret" not in said, said
        configure(lab[2], files)
        lab[3].run(f"chmod 644 {FILES}/node1.conf")
        assert "chmod 600" in refusal(lab[1], "check-fencing")
        must(lab[3], "down", "--local", cluster.mirror.name)
        must(lab[3], "stop")
        wait_until(lambda: not lab[3].clogd_is_up(), "its daemon has ended")
        lab[3].power_off()
        lab.wait_quorate([1, 2])
        nap(LATECOMERS_S)
        cluster.mirror.write(lab[1])
        assert not switch.asked and not attempts(lab[1]) and not cluster.mails(), (switch.asked, cluster.mails())
        cluster.mirror.down()


@scenario(nodes=3, memory=pacemaker.MEMORY, **NEEDS)
def fence_command_is_refused_under_pacemaker(lab: Lab) -> None:
    """By the agent's daemon at its start, and by any other one while Pacemaker runs. A user's socket is not Pacemaker."""
    with Fencing(lab) as switch:
        cluster = Cluster(lab).start(power_switch(switch.directory))
        impostor = lab[1].start(f"exec setpriv --reuid=nobody python3 -c '{LISTEN_AS_FENCER}'")
        wait_until(lambda: "@stonith-ng" in lab[1].run("cat /proc/net/unix").out, "the user's socket exists")
        must(lab[1], "check-fencing")
        impostor.kill()
        started = lab[1].run(f"OCF_RESOURCE_INSTANCE=clogd {lab.binary('clogd')} -f {cluster.options}", check=False)
        assert started.status != 0 and "not allowed under Pacemaker" in started.err, started
        lab.each(lambda node: node.start_pacemaker(pacemaker.cib([each.name for each in lab.nodes], "")), lab.nodes[:2])
        wait_until(lambda: "Pacemaker runs here" in lab[1].clogctl_run("check-fencing").err, "check-fencing objects")
        lab[3].power_off()
        wait_until(lambda: any("Pacemaker runs here" in each["output"] for each in attempts(lab[1])), "a refusal", FENCING_S)
        assert not switch.asked
        lab.power_off()


@scenario(nodes=3, **NEEDS)
def events_are_mailed_once(lab: Lab) -> None:
    """A disk hangs, fails and comes back, and a comparison finds a difference: one mail each, for three nodes."""
    cluster = Cluster(lab).start(power_switch("/nowhere"))
    mirror = cluster.mirror
    lab.each(lambda node: node.run("dmsetup suspend --nolockfs dleg1"))
    # A node that noticed the hang only when it had ended elsewhere would rightly report another. So all have to notice it
    # first, and a node looks for hanging disks only when its own I/O stalls.
    writes = [Stripe(mirror.path, NEVER_ACKNOWLEDGED, 40 + place, 1).start_write(node) for place, node in enumerate(lab.nodes)]
    wait_hanging(mirror, {2: [1, 2, 3]})
    cluster.expect_mails("disk-hangs: data")
    lab.each(lambda node: node.dm_resume("dleg1"))
    assert all(write.wait().error == 0 for write in writes)
    fail_disk(lab, "leg1")
    mirror.write(lab[3])
    cluster.expect_mails("disk-hangs: data", "mirror-degraded: data")
    lab.each(lambda node: node.dm_undelay("dleg1", "leg1", SECTORS_PER_MB))
    wait_well(mirror)
    lab[1].run("dd if=/dev/urandom of=/dev/mapper/dleg1 seek=50 bs=1M count=1 oflag=direct")
    assert lab[3].clogctl_run("verify", mirror.name, timeout=FENCING_S).status != 0
    cluster.expect_mails("disk-hangs: data", "mirror-degraded: data", "mirror-whole: data", "verify-found: data")
    lab.note(next(mail for mail in cluster.mails() if "mirror-degraded" in mail))
    mirror.down()
