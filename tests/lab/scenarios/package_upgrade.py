# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/upgrade.md, pasted on whole Debian systems that have the package of a released version."""
from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import Stripe, fill_legs, wait_until
from lablib.deploy_page import COMMAND_S
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.node import Node
from lablib.programs import debian
from lablib.programs.released import RELEASES, released_package
from lablib.scenario import scenario
from scenarios.deployed import DISKS, LINKS, MIRROR, daemon, is_member, wait_serving


def install_release(lab: Lab, release: str) -> None:
    """As docs/deploy.md has it."""
    deploy_page.hand_out(lab, [released_package(release)])
    for where, commands in deploy_page.blocks():
        if "--now clogd" in commands:
            deploy_page.paste(lab, where, "echo 'fencing = on' >>/etc/clogd/clogd.conf")
        deploy_page.paste(lab, where, commands)
        if "--now clogd" in commands:
            wait_until(lambda: all(is_member(lab, node) for node in lab.nodes), "clogd on all nodes", COMMAND_S)
    wait_serving(lab)


def upgrade(lab: Lab, node: Node) -> None:
    [(_, commands)] = deploy_page.blocks("upgrade.md")
    former = daemon(node)
    node.run(f"cd /root; set -e\n{commands}", COMMAND_S)
    wait_until(lambda: daemon(node) not in ("0", former), "another daemon", COMMAND_S)
    wait_serving(lab)
    version = node.run("dpkg-query -W -f '${Version}' clogd").out.split("-")[0]
    assert f"clogd {version}: quorate, members 1,2,3" in node.run("clogctl status", check=False).out, version
    node.run("systemctl is-enabled clogd-verify.timer && systemctl is-active clogd-verify.timer")


@scenario(disks=DISKS, memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False, timeout=1200,
          default=False, tags=("deployed",),
          variants={release: {"release": release} for release in RELEASES})
def package_is_upgraded_from(lab: Lab, release: str) -> None:
    """Node by node under verified writes. Then today's version starts the mirror from what the release has stored."""
    fill_legs(lab)
    deploy_page.link_disks(lab, LINKS)
    install_release(lab, release)
    stripe = Stripe(MIRROR, 1, 8, 4)
    stripe.write(lab[1])
    lab.each(lambda node: node.run("rm /root/*.deb"))
    deploy_page.build_package(lab)
    loads = [VerifiedLoad(node, MIRROR, 16 + 2 * node.ident, 1, rate_iops=20).start() for node in lab.nodes]
    for node in lab.nodes:
        upgrade(lab, node)
        await_more_writes(loads, 10)
    stop_loads(loads)
    lab[1].run("clogctl down mirror-1 && clogctl up mirror-1", COMMAND_S)
    wait_serving(lab)
    lab.each(stripe.verify)
    lab[1].run("clogctl watch --until-in-sync && clogctl verify mirror-1", COMMAND_S)
    lab.each(Node.power_off)
