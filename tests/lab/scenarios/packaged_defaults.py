# SPDX-License-Identifier: GPL-2.0-or-later
"""What an administrator gets who pastes docs/deploy.md and sets nothing."""
from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.deploy_page import COMMAND_S
from lablib.node import Node
from lablib.programs import debian
from lablib.scenario import scenario
from scenarios.deployed import paste_page

MAILBOX = "/root/mail"
SENDMAIL = f"printf '#!/bin/sh\\ncat >>{MAILBOX}\\n' >/usr/sbin/sendmail; chmod +x /usr/sbin/sendmail; touch {MAILBOX}"


@scenario(disks={"leg0": "16M", "leg1": "16M"}, memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False,
          timeout=900, default=False, tags=("deployed",))
def packaged_defaults(lab: Lab) -> None:
    """Corosync has a key. One node makes the monthly comparison, and the one that has sendmail reports a difference."""
    deploy_page.link_disks(lab, {"leg-a": "leg0", "leg-b": "leg1"})
    deploy_page.build_package(lab)
    paste_page(lab)
    for node in lab.nodes:
        assert not node.clogctl_run("status").err
        node.run("systemctl is-enabled clogd-verify.timer && systemctl is-active clogd-verify.timer")
    lab[3].run(SENDMAIL)
    lab[1].run("dd if=/dev/urandom of=/dev/mapper/mirror-1 bs=1M seek=4 count=1 oflag=direct")
    lab.disks.write("leg1", 6 << 20, b"changed without an error")
    lab.each(lambda node: node.run("systemctl start clogd-verify.service", COMMAND_S))
    assert [node.ident for node in lab.nodes if "mirror-1" in node.run("journalctl -u clogd-verify").out] == [1]
    wait_until(lambda: "the legs differ in 1 region" in lab[3].run(f"cat {MAILBOX}").out, "a mail with the status", COMMAND_S)
    lab.note(lab[3].run(f"cat {MAILBOX}").out)
    assert not any("event-command" in node.run("journalctl -u clogd").out for node in lab.nodes)
    lab[2].run("clogctl down --local --all && systemctl stop clogd && systemctl start clogd-verify.service", COMMAND_S)
    assert lab[2].run("systemctl is-failed clogd-verify.service", check=False).out == "inactive\n"
    lab.each(Node.power_off)
