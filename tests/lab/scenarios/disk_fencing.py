# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing through the shared disks: by SCSI reservations, which leave the node running, and by sbd."""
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

NEEDS = {"nodes": 3, "tags": ("san", "disk-fencing"), "timeout": 400, "rounds": Rounds(default=0, full=10, anew=True),
         "disks": {"leg0": "32M", "leg1": "32M", "pill": "4M"}, "modules": ("dm_zero", "overlay"),
         "san": San(arrays=(("leg0", "pill"), ("leg1",)), multipath=False)}
FENCING = "--fencing on"
EXIT_FENCED = 3
CONTESTED_MB = 8        # where the victim has a write waiting, and the others write later
WATCHDOG_S = 10
WOULD_HAVE_LANDED_S = 5
# sbd logs nowhere else.
PRINT_SYSLOG = """import socket
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind("/dev/log")
while True: print(log.recv(4096), flush=True)"""


def create(lab: Lab) -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, FENCING)
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS])
    must(lab[1], "create", mirror.name, *mirror.legs)
    mirror.uuid = mirror.status(lab[1])["uuid"]
    mirror.wait_complete()
    for node in lab.nodes:
        mirror.write(node)
    return mirror


def cut_off_with_a_write(mirror: LabelledMirror, victim: Node) -> None:
    mirror.lab.cut_off(victim)
    Stripe(mirror.path, 100, CONTESTED_MB, 1).start_write(victim)
    wait_until(lambda: victim.has_io_under_way(mirror.name), "its write waits")


def confirm_and_overwrite(mirror: LabelledMirror, victim: Node) -> None:
    first = mirror.lab[1]
    assert first.clogctl("status", "--json")["node"]["unfenced"] == [victim.ident]
    must(first, "fenced", str(victim.ident))
    mirror.written.append(Stripe(mirror.path, 101, CONTESTED_MB, 1))
    mirror.written[-1].write(first)


def reboot_and_verify(mirror: LabelledMirror, victim: Node, let_in: Callable[[], None] = lambda: None) -> None:
    lab = mirror.lab
    victim.power_off()
    lab.heal()
    lab.boot()
    let_in()
    start_daemon(victim, lasting_state, FENCING)
    must(victim, "up", "--local", mirror.name)
    wait_well(mirror)
    mirror.write(victim)
    lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data(DATA_OFFSET)


def fence_scsi(node: Node, action: str, target: Node) -> None:
    devices = ",".join(node.device(leg) for leg in LEGS)
    node.run(f"fence_scsi --action {action} --plug {target.name} --key {target.ident} --devices {devices}")


@scenario(**NEEDS)
def node_is_fenced_by_reservations(lab: Lab) -> None:
    """It runs on, is let in again without a reboot, and rejoins. Its waiting write never lands, and no leg is given up."""
    victim = lab[3]
    for node in lab.nodes:
        fence_scsi(node, "on", node)
    mirror = create(lab)
    cut_off_with_a_write(mirror, victim)
    fence_scsi(lab[1], "off", victim)
    refused = victim.run(f"dd if=/dev/zero of={victim.device('leg0')} seek=1 bs=1M count=1 oflag=direct", check=False)
    assert refused.status != 0, "the fenced node can write"
    confirm_and_overwrite(mirror, victim)
    # Only what the daemons have saved tells of the fencing after this.
    for node in (lab[1], lab[2]):
        node.kill_clogd()
    for node in (lab[1], lab[2]):
        start_daemon(node, lasting_state, FENCING)
    mirror.write(lab[1])
    fence_scsi(victim, "on", victim)
    daemon, victim.clogd = victim.clogd, None
    lab.heal()
    assert daemon.wait(check=False).status == EXIT_FENCED
    again = victim.run(f"{lab.binary('clogd')} --foreground", check=False)
    assert again.status == EXIT_FENCED and "reboot it" in again.err, again
    nap(WOULD_HAVE_LANDED_S)
    mirror.write(lab[2])
    mirror.verify(lab[1])
    assert lab[1].clogctl_run("status").status == 0, "the others are misled"
    reboot_and_verify(mirror, victim, lambda: fence_scsi(victim, "on", victim))


@scenario(**NEEDS)
def node_is_fenced_by_sbd(lab: Lab) -> None:
    """A partitioned node reads the message in its slot on a shared disk, and switches itself off."""
    victim = lab[3]
    sbd = f"sbd -d {lab[1].device('pill')}"
    lab[1].run(f"{sbd} -1 {WATCHDOG_S} -4 {2 * WATCHDOG_S} create")
    victim.start(f"exec python3 -c '{PRINT_SYSLOG}' >/dev/console")
    victim.run("until [ -e /dev/log ]; do sleep 0.1; done")
    # With -P twice it does not ask Pacemaker, which does not run here, whether the node is healthy. The first
    # watchdog is User-Mode Linux's own.
    victim.run(f"modprobe softdog && SBD_SYNC_RESOURCE_STARTUP=no {sbd} -n {victim.name} -w /dev/watchdog1 "
               "-p /run/sbd.pid -P -P -c -c watch >/dev/null")
    wait_until(lambda: victim.name in lab[1].run(f"{sbd} list").out, "it has a slot")
    mirror = create(lab)
    cut_off_with_a_write(mirror, victim)
    lab[1].run(f"{sbd} message {victim.name} off")
    assert not victim.is_up, "sbd has confirmed the fencing of a node that runs"
    confirm_and_overwrite(mirror, victim)
    reboot_and_verify(mirror, victim)
