# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing through the shared disks: by SCSI reservations, which leave the node running, and by sbd."""
import time
from typing import Callable

from lablib.cluster import Lab
from lablib.clustered import Stripe, wait_until
from lablib.effort import Rounds
from lablib.host.patience import nap
from lablib.host.san import San
from lablib.labelled import DATA_OFFSET, LabelledMirror, must
from lablib.legs import LEGS, lasting_state, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario

NEEDS = {"nodes": 3, "tags": ("san", "disk-fencing"), "timeout": 200, "rounds": Rounds(default=0, full=10, timeout_s=200),
         "disks": {"leg0": "64M", "leg1": "64M", "pill": "4M"}, "modules": ("dm_zero", "overlay"),
         "san": San(arrays=(("leg0", "pill"), ("leg1",)), multipath=False)}
FENCING = "--fencing on"
EXIT_FENCED = 3
NEVER_ACKNOWLEDGED = 1000       # the number of a stripe that must not be found
WATCHDOG_S = 10
WOULD_HAVE_LANDED_S = 5
# sbd logs nowhere else.
PRINT_SYSLOG = """import socket
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind("/dev/log")
while True: print(log.recv(4096), flush=True)"""


class Trial:
    """A labelled mirror, one of whose nodes is partitioned and fenced again and again."""

    def __init__(self, lab: Lab, victim: Node) -> None:
        self.lab, self.victim = lab, victim
        start_daemons_anew(lab, lasting_state, FENCING)
        self.mirror = mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS])
        must(lab[1], "create", mirror.name, *mirror.legs)
        mirror.uuid = mirror.status(lab[1])["uuid"]
        mirror.wait_complete()
        for node in lab.nodes:
            mirror.write(node)

    def cut_off_with_a_write(self) -> None:
        """That write is to the megabyte which confirm_and_overwrite() writes."""
        victim = self.victim
        wait_until(lambda: self.mirror.status(self.lab[1])["dirty"] == 0, "the next writes need a mark")
        cut = time.monotonic()
        self.lab.cut_off(victim)
        Stripe(self.mirror.path, NEVER_ACKNOWLEDGED, len(self.mirror.written) + 1, 1).start_write(victim)
        self.mirror.write(self.lab[1])
        self.lab.note(f"another node's write waited for {time.monotonic() - cut:.0f} s")
        wait_until(lambda: victim.has_io_under_way(self.mirror.name), "its write waits")

    def confirm_and_overwrite(self) -> None:
        first = self.lab[1]
        assert first.clogctl("status", "--json")["node"]["unfenced"] == [self.victim.ident]
        must(first, "fenced", str(self.victim.ident))
        self.mirror.write(first)

    def reboot_and_verify(self, let_in: Callable[[], None] = lambda: None) -> None:
        lab, victim = self.lab, self.victim
        victim.power_off()
        lab.heal()
        lab.boot()
        let_in()
        start_daemon(victim, lasting_state, FENCING)
        must(victim, "up", "--local", self.mirror.name)
        wait_well(self.mirror)
        self.mirror.write(victim)
        lab.each(self.mirror.verify)
        self.mirror.assert_same_data(DATA_OFFSET)


def fence_scsi(node: Node, action: str, target: Node) -> None:
    devices = ",".join(node.device(leg) for leg in LEGS)
    node.run(f"fence_scsi --action {action} --plug {target.name} --key {target.ident} --devices {devices}")


@scenario(**NEEDS)
def node_is_fenced_by_reservations(lab: Lab, rounds: int) -> None:
    """It runs on, is let in again without a reboot, and rejoins. Its waiting write never lands, and no leg is given up."""
    victim, others = lab[3], (lab[1], lab[2])
    for node in lab.nodes:
        fence_scsi(node, "on", node)
    trial = Trial(lab, victim)
    for number in range(rounds):
        trial.cut_off_with_a_write()
        fence_scsi(lab[1], "off", victim)
        refused = victim.run(f"dd if=/dev/zero of={victim.device('leg0')} seek=1 bs=1M count=1 oflag=direct", check=False)
        assert refused.status != 0, "the fenced node can write"
        trial.confirm_and_overwrite()
        if number % 2 == 0:
            # Only what the daemons have saved tells of the fencing after this.
            lab.each(lambda node: node.kill_clogd(), others)
            lab.each(lambda node: start_daemon(node, lasting_state, FENCING), others)
            trial.mirror.write(lab[1])
        fence_scsi(victim, "on", victim)
        daemon, victim.clogd = victim.clogd, None
        lab.heal()
        assert daemon.wait(check=False).status == EXIT_FENCED
        again = victim.run(f"{lab.binary('clogd')} --foreground", check=False)
        assert again.status == EXIT_FENCED and "reboot it" in again.err, again
        nap(WOULD_HAVE_LANDED_S)
        trial.mirror.write(lab[2])
        trial.mirror.verify(lab[1])
        assert lab[1].clogctl_run("status").status == 0, "the others are misled"
        trial.reboot_and_verify(lambda: fence_scsi(victim, "on", victim))
    trial.mirror.down()


def start_sbd(node: Node, sbd: str) -> None:
    node.start(f"exec python3 -c '{PRINT_SYSLOG}' >/dev/console")
    node.run("until [ -e /dev/log ]; do sleep 0.1; done")
    # With -P twice it does not ask Pacemaker, which does not run here, whether the node is healthy. The first
    # watchdog is User-Mode Linux's own.
    node.run(f"modprobe softdog && SBD_SYNC_RESOURCE_STARTUP=no {sbd} -n {node.name} -w /dev/watchdog1 "
             "-p /run/sbd.pid -P -P -c -c watch >/dev/null")


# Corosync, clogd and each process of sbd lock their memory, which is too much for a node of the usual size.
@scenario(**NEEDS, memory="384M")
def node_is_fenced_by_sbd(lab: Lab, rounds: int) -> None:
    """A partitioned node reads the message in its slot on a shared disk, and switches itself off."""
    victim = lab[3]
    sbd = f"sbd -d {lab[1].device('pill')}"
    lab[1].run(f"{sbd} -1 {WATCHDOG_S} -4 {2 * WATCHDOG_S} create")
    trial = Trial(lab, victim)
    for _ in range(rounds):
        start_sbd(victim, sbd)
        wait_until(lambda: f"{victim.name}\tclear" in lab[1].run(f"{sbd} list").out, "its slot is empty")
        trial.cut_off_with_a_write()
        lab[1].run(f"{sbd} message {victim.name} off")
        assert not victim.is_up, "sbd has confirmed the fencing of a node that runs"
        trial.confirm_and_overwrite()
        trial.reboot_and_verify()
    trial.mirror.down()
