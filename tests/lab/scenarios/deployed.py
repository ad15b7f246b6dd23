# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands of docs/deploy.md and docs/tables.md, run as they stand on whole Debian systems, and what unit and
package promise."""
import json

from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Stripe, fill_legs, wait_until
from lablib.deploy_page import COMMAND_S
from lablib.host.channel import SIGKILL
from lablib.node import Node
from lablib.programs import debian
from lablib.programs.clogd import NO_DAEMON
from lablib.scenario import scenario

DISKS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M", "log2": "4M"}
LINKS = {"leg-a": "leg0", "leg-b": "leg1", "leg-c": "leg2", "log": "log", "log-2": "log2"}
MIRROR = "/dev/mapper/mirror-1"
DATA = "/srv/data"
SIGSEGV, SIGSTOP = 11, 19
STATUS_S = 10       # it is said anew every two seconds
REFUSED = "active mirrors need it: mirror-1"


def paste_page(lab: Lab, *more: tuple[str, str]) -> None:
    """docs/deploy.md, and more blocks."""
    for where, commands in (*deploy_page.blocks(), *more):
        deploy_page.paste(lab, where, commands)
        if "--now clogd" in commands:
            wait_until(lambda: all(is_member(lab, node) for node in lab.nodes), "clogd on all nodes", COMMAND_S)
    wait_until(lambda: is_attached(lab, [1, 2, 3]), "mirror-1 in use on all nodes", COMMAND_S)


def attached(node: Node) -> list[int]:
    """The nodes that use the mirror, as this one's daemon says; none where there is no daemon yet."""
    result = node.clogctl_run("status", "--json")
    logs = [] if result.status == NO_DAEMON else json.loads(result.out)["logs"]
    return [ident for log in logs for ident in log["active_on"]]


def is_attached(lab: Lab, idents: list[int]) -> bool:
    return all(attached(lab[ident]) == idents for ident in idents)


def is_active(node: Node) -> bool:
    return node.run("systemctl is-active clogd", check=False).out == "active\n"


def daemon(node: Node) -> str:
    return node.run("systemctl show -P MainPID clogd").out.strip()


def wait_serving(lab: Lab) -> None:
    wait_until(lambda: is_attached(lab, [1, 2, 3]), "all in use again", COMMAND_S)


def is_refused(lab: Lab, node: Node, command: str) -> None:
    """And afterwards the daemon runs."""
    # Through a pipe: in a file, what the unit and systemctl write would lie over each other.
    result = node.run(f"bash -o pipefail -c '{command} 2>&1 | cat'", COMMAND_S, check=False)
    assert result.status != 0 and REFUSED in result.out, (command, result)
    wait_serving(lab)


def is_replaced(lab: Lab, node: Node, command: str) -> None:
    former = daemon(node)
    node.run(command, COMMAND_S)
    wait_until(lambda: is_active(node) and daemon(node) not in ("0", former), f"another daemon after {command}", COMMAND_S)
    wait_serving(lab)


def is_spared(node: Node) -> None:
    """By a kernel that is out of memory, Corosync as well as the daemon."""
    for unit in ("corosync", "clogd"):
        out = node.run(f"cat /proc/$(systemctl show -P MainPID {unit})/oom_score_adj").out
        assert out == "-1000\n", (unit, out)


def leaves_nothing(node: Node) -> None:
    """The flight recorder of a daemon that died is not left in memory."""
    files = node.run("ls /dev/shm").out.split()
    recorders = [name for name in files if name.startswith("qb-clogd-")]
    assert recorders and all(name.startswith(f"qb-clogd-{daemon(node)}-") for name in recorders), files


def replace_disks(lab: Lab) -> None:
    """docs/tables.md, pasted under a writer: the second leg and the log device are others, after a restart too."""
    stripe = Stripe(MIRROR, 2, 16, 8)
    writer = stripe.start_write(lab[3], runtime=600)
    for where, commands in deploy_page.blocks("tables.md", "Load a new table"):
        deploy_page.paste(lab, where, commands)
    lab[1].wait_in_sync("mirror-1", COMMAND_S)
    assert writer.stop().error == 0
    lab[2].run("systemctl restart mirror-1", COMMAND_S)
    loaded, by_unit = [node.run("dmsetup table mirror-1").out.split() for node in lab.nodes[:2]]
    assert "devices:2" in by_unit and by_unit[-6:] == loaded[-6:], (loaded, by_unit)
    wait_serving(lab)
    stripe.verify(lab[2])


@scenario(disks=DISKS, memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False, timeout=900,
          default=False, tags=("deployed",))
def deployed(lab: Lab) -> None:
    """docs/deploy.md, pasted; then stop is refused, and upgrade, crash and hang of a daemon are survived by writes."""
    deploy_page.link_disks(lab, LINKS)
    package = deploy_page.build_package(lab)
    assert len(deploy_page.blocks()) == 10, deploy_page.blocks()
    paste_page(lab, *deploy_page.blocks("operation.md", "Delete a mirror"), *deploy_page.blocks("tables.md", "Start it at boot"))
    lab.each(is_spared)
    lab[1].wait_in_sync("mirror-1", COMMAND_S)
    node = lab[2]
    stripe = Stripe(MIRROR, 1, 8, 8)
    writer = stripe.start_write(node, runtime=600)
    for command in ("systemctl stop clogd", "systemctl stop corosync", "clogctl stop", "dpkg -r clogd"):
        is_refused(lab, node, command)
    is_replaced(lab, node, "systemctl restart clogd")
    is_replaced(lab, node, f"dpkg -i {package}")
    is_replaced(lab, node, f"kill -{SIGKILL} {daemon(node)}")
    leaves_nothing(node)
    is_replaced(lab, node, f"kill -{SIGSEGV} {daemon(node)}")
    leaves_nothing(node)
    assert node.run("clogctl dump --show /run/clogd/blackbox.crash").out, "a crash leaves the flight recorder"
    is_replaced(lab, node, f"kill -{SIGSTOP} {daemon(node)}")
    node.run("clogctl stop --force")
    wait_until(lambda: not is_active(node), "a daemon that stopped")
    node.run("systemctl start clogd")
    wait_serving(lab)
    assert writer.stop().error == 0
    stripe.verify(lab[3])
    lab[1].wait_in_sync("mirror-1", COMMAND_S)
    wait_until(lambda: node.run("systemctl show -P StatusText clogd").out ==
               "node 2: quorate, 3 nodes; 1 mirror, all in sync\n", "a line of status that is so", STATUS_S)
    replace_disks(lab)
    lab.note(node.run("systemd-analyze security clogd.service | tail -n 1").out.strip())
    lab.each(lambda each: each.run("systemctl stop mirror-1 clogd && dpkg -r clogd", COMMAND_S))
    lab.assert_same("leg0", "leg2")
    lab.each(Node.power_off)


def wait_mounted(lab: Lab) -> None:
    wait_serving(lab)
    wait_until(lambda: lab[1].run(f"mountpoint {DATA}", check=False).status == 0, "the file system is mounted", COMMAND_S)
    wait_until(lambda: all(node.clogctl_run("check").status == 0 for node in lab.nodes), "all is well", COMMAND_S)


def needs_attention(node: Node) -> bool:
    return node.clogctl_run("status").status != 0


@scenario(disks={"leg0": "32M", "leg1": "32M", "system1": "256M", "system2": "256M", "system3": "256M"}, memory=debian.MEMORY,
          modules=debian.MODULES, debian=True, corosync=False, timeout=1200, default=False, tags=("documented",))
def documented_boot(lab: Lab) -> None:
    """docs/deploy.md and an entry in fstab. All comes back by itself after a shutdown, a node's death and a power failure."""
    deploy_page.link_disks(lab, {"leg-a": "leg0", "leg-b": "leg1"})
    deploy_page.build_package(lab)
    paste_page(lab, ("one", f"mkfs.ext4 -q {MIRROR}"), *deploy_page.blocks("operation.md", "Mount a file system at boot"))
    lab.each(lambda node: node.run("sync"))

    lab[1].run(f"echo before the shutdown >{DATA}/file")
    lab[1].start("systemctl poweroff")
    wait_until(lambda: not lab[1].is_up, "node 1 is off", COMMAND_S)
    wait_until(lambda: is_attached(lab, [2, 3]) and not any(needs_attention(node) for node in lab.nodes[1:]),
               "nothing waits for node 1", COMMAND_S)
    lab[1].boot()
    wait_mounted(lab)

    lab[3].power_off()
    wait_until(lambda: "clogctl fenced 3" in lab[1].clogctl_run("status").out, "a wait for fencing", COMMAND_S)
    deploy_page.paste(lab, *deploy_page.blocks("operation.md", "When a node fails")[0])
    wait_until(lambda: not needs_attention(lab[1]), "nothing waits for node 3", COMMAND_S)

    lab[1].run(f"echo before the power failure >>{DATA}/file && sync {DATA}/file")
    lab.power_off()
    lab.boot()
    wait_mounted(lab)
    assert lab[1].run(f"cat {DATA}/file").out == "before the shutdown\nbefore the power failure\n"
    lab[2].run("clogctl verify mirror-1", COMMAND_S)
    lab.power_off()


def node_status(node: Node) -> dict:
    """What the daemon says of itself; nothing where there is none."""
    result = node.clogctl_run("status", "--json")
    return {} if result.status == NO_DAEMON else json.loads(result.out)["node"]


def is_member(lab: Lab, node: Node) -> bool:
    said = node_status(node)
    return said.get("quorate", False) and said["members"] == [each.ident for each in lab.nodes]


def joins_again(lab: Lab, node: Node, ends: str, comes_back: str) -> None:
    """The daemon lives through it, and is in the cluster as soon as Corosync is."""
    former = daemon(node)
    node.run(ends, COMMAND_S)
    wait_until(lambda: not node_status(node)["quorate"], f"a node alone after {ends}", COMMAND_S)
    node.run(comes_back, COMMAND_S)
    wait_until(lambda: is_member(lab, node), f"a cluster of three after {comes_back}", COMMAND_S)
    assert daemon(node) == former != "0", "Corosync has taken the daemon with it"


def writes_go_on(lab: Lab, node: Node, command: str) -> None:
    """Corosync is another one then, the daemon is not."""
    def corosync() -> str:
        return node.run("systemctl show -P MainPID corosync").out.strip()

    former = corosync(), daemon(node)
    node.run(command, COMMAND_S)
    wait_until(lambda: corosync() not in ("0", former[0]), f"another Corosync after {command}", COMMAND_S)
    wait_until(lambda: is_member(lab, node), f"a cluster of three after {command}", COMMAND_S)
    wait_serving(lab)
    assert daemon(node) == former[1], "Corosync has taken the daemon with it"
    written = node.writes_done("mirror-1")
    wait_until(lambda: node.writes_done("mirror-1") > written, f"writes after {command}", COMMAND_S)


@scenario(memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False, timeout=600, default=False,
          tags=("deployed",))
def clogd_follows_corosync(lab: Lab) -> None:
    """However Corosync ends and comes back, clogd is in the cluster with it, and writes to a live mirror go on."""
    fill_legs(lab)
    debian.install_clogd(lab)
    debian.start_cluster(lab, "corosync clogd")
    wait_until(lambda: all(is_member(lab, node) for node in lab.nodes), "a cluster of three", COMMAND_S)
    node = lab[2]
    joins_again(lab, node, "systemctl stop corosync", "systemctl start corosync")
    joins_again(lab, node, "systemctl stop corosync", "corosync")
    joins_again(lab, node, "pkill -KILL -x corosync", "systemctl start corosync")

    mirror = ClusterMirror(lab, "mirror-1").create()
    mirror.wait_in_sync()
    stripe = Stripe(mirror.path, 1, 8, 8)
    writer = stripe.start_write(node, runtime=1200)
    is_refused(lab, node, "systemctl stop corosync")
    writes_go_on(lab, node, "systemctl restart corosync")
    writes_go_on(lab, node, "systemctl kill --signal=KILL corosync")
    assert writer.stop().error == 0
    stripe.verify(lab[3])
    mirror.wait_in_sync()
    mirror.remove()
    node.run("systemctl stop corosync", COMMAND_S)
    lab.assert_same("leg0", "leg1")
    lab.each(Node.power_off)
