# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/two-sites-setup.md, pasted on whole Debian systems. Afterwards only the power and the links change."""
import json
import statistics
import time

from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.deploy_page import COMMAND_S
from lablib.effort import Rounds
from lablib.host.network import address
from lablib.host.patience import nap
from lablib.host.san import San, wwn
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror
from lablib.ledger import DISK as LEDGER, Ledger
from lablib.node import Node
from lablib.programs import debian
from lablib.programs.clogd import NO_DAEMON
from lablib.scenario import scenario

ARRAYS = (("leg-a", "sbd-a"), ("leg-b", "sbd-b"), ("sbd-c",))
LEGS = ("leg-a", "leg-b")
DISKS = {"leg-a": "64M", "leg-b": "64M", "sbd-a": "4M", "sbd-b": "4M", "sbd-c": "4M", LEDGER: "8M",
         "system1": "256M", "system2": "256M"}
LEDGER_MB = 32
RETURN_AFTER_S = 5
# The wait for a leg doubles with each failure, and begins anew after a time without one.
LOSSES_IN_A_ROW = 5
FAILURES_ARE_FORGOTTEN_S = 128 * RETURN_AFTER_S + 10
ROUND_S = 400
POLL_S = 1
TEXTFILES = "/var/lib/prometheus/node-exporter"
MAILBOX = "/var/mail/root"
PREPARE = f"""echo InitiatorName=iqn.2001-01.invalid.lab:$(hostname) >/etc/iscsi/initiatorname.iscsi
printf '#!/bin/sh\\ncat >>{MAILBOX}\\n' | install -m 755 /dev/stdin /usr/sbin/sendmail
touch {MAILBOX}"""


def status(node: Node) -> dict:
    """Without mirrors while the node has no daemon yet."""
    result = node.clogctl_run("status", "--json")
    return {"logs": []} if result.status == NO_DAEMON else json.loads(result.out)


class Sites:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.nodes = lab.nodes[:2]
        self.mirror = LabelledMirror(lab, nodes=self.nodes)
        self.ledger = Ledger(self.mirror, LEDGER_MB, seed=1)
        self.pauses_s: list[float] = []

    def with_our_names(self, commands: str) -> str:
        names = {"arbiter": "node3", "/dev/watchdog": "/dev/watchdog1",     # the first is User-Mode Linux's own
                 **{f"array-{letter}": address(array.ident) for letter, array in zip("abc", self.lab.arrays)},
                 **{f"WWID-OF-{disk.upper()}": f"3{wwn(disk)}" for disks in ARRAYS for disk in disks}}
        for name, ours in names.items():
            commands = commands.replace(name, ours)
        return commands

    def paste_page(self) -> None:
        lab = self.lab
        places = {"every": self.nodes, "one": [lab[1]], "third": [lab[3]], "node1": [lab[1]], "node2": [lab[2]]}
        deploy_page.build_package(lab)
        lab.each(lambda node: node.run(PREPARE), self.nodes)
        for where, commands in deploy_page.blocks("two-sites-setup.md"):
            script = self.with_our_names(commands)
            if "clogd.conf" in commands:
                script = f"echo 'return-after = {RETURN_AFTER_S}s' >>/etc/clogd/clogd.conf\n{script}"
            deploy_page.paste_on(lab, places[where], script)
            if "restart corosync" in commands:
                wait_until(lambda: all(deploy_page.is_whole(node) for node in self.nodes), "three votes", COMMAND_S)
        lab.each(lambda node: node.run("sync"))

    def wait_whole(self) -> None:
        def is_whole(node: Node) -> bool:
            time.sleep(POLL_S)
            logs = status(node)["logs"]
            return (len(logs) == 1 and logs[0]["active_on"] == [1, 2] and not logs[0].get("resync_finishing")
                    and node.clogctl_run("status").status == 0)

        wait_until(lambda: all(is_whole(node) for node in self.nodes), "both nodes use a whole mirror", ROUND_S)

    def wait_for_writes(self, node: Node) -> None:
        before = node.writes_done(self.mirror.name)
        wait_until(lambda: node.writes_done(self.mirror.name) > before + 50, f"{node} writes", COMMAND_S)

    def lose(self, lost: Node | None) -> Node:
        """A site, or else the link between the two. Returns the node that goes on, when it writes again."""
        lab = self.lab
        probes = {node: node.start_fio(self.mirror.path, offset=f"{LEDGER_MB + 8 * node.ident}M", size="8M", rw="randwrite",
                                       rate_iops=10, runtime=ROUND_S) for node in self.nodes}
        lab.each(self.wait_for_writes, self.nodes)
        if lost:
            lost.power_off()
            lab.arrays[lost.ident - 1].power_off()
        else:
            lab.each(lambda node: node.cut_off_from(lab.arrays[2 - node.ident]), self.nodes)
            lab.each(lambda node: node.cut_off_from(lab[3 - node.ident]), self.nodes)
            wait_until(lambda: not all(node.is_up for node in self.nodes), "a node is reset", COMMAND_S)
        [survivor] = (node for node in self.nodes if node.is_up)

        def has_one_leg() -> bool:
            time.sleep(POLL_S)
            return status(survivor)["logs"][0]["legs"][2 - survivor.ident]["state"] == "not in use"

        wait_until(has_one_leg, "the other site's leg is given up", COMMAND_S)
        self.wait_for_writes(survivor)
        probe = probes[survivor].stop()
        assert probe.error == 0, probe
        self.pauses_s.append(probe.longest_write_s)
        attempt = status(survivor)["node"]["fence_attempts"][-1]
        assert (attempt["state"], attempt["run_by"]) == ("succeeded", survivor.ident), attempt
        lab.note(f"{survivor} goes on after {probe.longest_write_s:.0f} s, of which the fencing took {attempt['took_s']}")
        return survivor

    def bring_back(self, survivor: Node) -> None:
        lab, lost = self.lab, self.lab[3 - survivor.ident]
        lost.power_off()
        survivor.reconnect(lab.arrays[lost.ident - 1])
        survivor.reconnect(lost)
        lab.boot()
        self.ledger.assert_no_findings()
        self.ledger.start(lost, starts_mirror=False)
        self.wait_whole()

    def assert_nothing_is_lost(self) -> None:
        """Before the node that was lost has overwritten much of what it wrote last."""
        self.lab.each(self.ledger.stop, self.nodes)
        self.ledger.assert_legs_agree(LEGS, (LEDGER_MB + 24) * MB, DATA_OFFSET)

    def count_mails(self, event: str) -> int:
        return sum(node.run(f"cat {MAILBOX}").out.count(f"Subject: clogd: {event}:") for node in self.nodes)


@scenario(nodes=3, disks=DISKS, memory=debian.MEMORY, modules=(*debian.MODULES, "softdog"), debian=True, corosync=False,
          san=San(arrays=ARRAYS), timeout=900, rounds=Rounds(default=0, full=10, timeout_s=ROUND_S),
          tags=("documented", "sites"), variants={"power": {}, "link": {"only_link": True}})
def unattended_site_loses(lab: Lab, rounds: int, only_link: bool = False) -> None:
    """With no Pacemaker and no command, the other site fences it and goes on, and it comes back. No write is lost."""
    sites = Sites(lab)
    sites.paste_page()
    for number in range(rounds):
        if number and number % LOSSES_IN_A_ROW == 0:
            nap(FAILURES_ARE_FORGOTTEN_S)
        lab.each(lambda node: sites.ledger.start(node, starts_mirror=False), sites.nodes)
        sites.bring_back(sites.lose(None if only_link else sites.nodes[number % 2]))
        sites.assert_nothing_is_lost()
        for event in ("fencing-needed", "mirror-degraded", "mirror-whole"):
            wait_until(lambda event=event, count=number + 1: sites.count_mails(event) == count, f"one more mail: {event}")
        lab.each(lambda node: node.run("sync"), sites.nodes)
    lab[1].run(f"mkdir -p {TEXTFILES} && systemctl enable --now clogd-metrics.timer")
    wait_until(lambda: 'clogd_log_degraded{log="data"' in lab[1].run(f"cat {TEXTFILES}/clogd.prom", check=False).out,
               "the timer writes the metrics")
    pauses = sites.pauses_s
    lab.note(f"{sites.ledger.writes} writes checked; pauses of {min(pauses):.0f} to {max(pauses):.0f} s, "
             f"median {statistics.median(pauses):.0f}")
    lab.power_off()
