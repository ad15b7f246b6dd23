# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands of docs/pacemaker.md and docs/lvm.md, run as they stand, on whole Debian systems."""
import pathlib
import re

from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import fill_legs, wait_in_use, wait_until
from lablib.node import Node
from lablib.programs import debian, pacemaker
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario

DOCS = pacemaker.TOP / "docs"
# "# one node, crm, replace": where, with which tool (either without one), and a word to tell blocks apart.
TITLE = re.compile(r"^# (every|one) node(?:, (crm|pcs))?(?:, (\w+))?$")
BLOCK = re.compile(r"^# (?:every|one) node.*\n(?:(?!# (?:every|one) node).*\n)*", re.M)
# Not monitors: Pacemaker also lists those that report a degraded mirror.
FAILED_ACTION = re.compile(r'<failure [^>]*task="(?:start|stop|reload-agent)"[^>]*>')
NAME = "mirror-1"
UNLABELLED = "mirror-2"
FENCING = {
    "crm": "crm configure primitive fence stonith:fence_lab params requests={requests} pcmk_host_check=static-list"
           " pcmk_host_list='{nodes}' && crm configure property stonith-action=off no-quorum-policy=freeze load-threshold={load}",
    "pcs": "pcs stonith create fence fence_lab requests={requests} pcmk_host_check=static-list pcmk_host_list='{nodes}'"
           " && pcs property set stonith-action=off no-quorum-policy=freeze load-threshold={load}",
}
COMMAND_S = 120
LOAD_THRESHOLD = "2000%"     # the nodes share the processors of one machine: by default one action runs at a time
SECTORS_PER_MB = 2048


class Block:
    def __init__(self, text: str) -> None:
        title, self.commands = text.strip("\n").split("\n", 1)
        match = TITLE.match(title)
        self.everywhere = match[1] == "every"
        self.tool = match[2]
        self.word = match[3]


def blocks_of(page: pathlib.Path, smaller: dict[str, str] | None = None) -> list[Block]:
    """`smaller` replaces sizes, which are not the lab's."""
    text = page.read_text(encoding="utf-8")
    for size, ours in (smaller or {}).items():
        text = text.replace(size, ours)
    return [Block(block) for code in deploy_page.CODE.findall(text) for block in BLOCK.findall(code)]


def paste(lab: Lab, block: Block) -> None:
    """A command that fails ends it, as it would end an administrator's session."""
    nodes = lab.nodes if block.everywhere else [lab[1]]
    lab.each(lambda node: node.run(f"set -e\n{block.commands}", COMMAND_S), nodes)


def configure_fencing(lab: Lab, tool: str, fencing: Fencing) -> None:
    """In a cluster that has been started a moment ago."""
    wait_until(lambda: "partition with quorum" in lab[1].run("crm_mon -1", check=False).out, "a DC", COMMAND_S)
    lab[1].run(FENCING[tool].format(requests=fencing.directory, nodes=" ".join(node.name for node in lab.nodes),
                                    load=LOAD_THRESHOLD))


def wait_idle(lab: Lab) -> None:
    """A mirror is in use before its agent has finished. The next commands must not compete with it for its timeout."""
    lab[1].run("crm_resource --wait", COMMAND_S)
    failed = FAILED_ACTION.findall(lab[1].run("crm_mon -1 --output-as xml").out)
    assert not failed, failed


def stop(nodes: list[Node]) -> None:
    nodes[0].lab.each(lambda node: node.run("systemctl stop pacemaker", COMMAND_S), nodes)


def wait_table(nodes: list[Node], name: str, word: str) -> None:
    """Until the mirror's table has it on all these nodes."""
    wait_until(lambda: all(f" {word} " in node.run(f"dmsetup table {name}").out for node in nodes),
               f"{word} in the table of {name}", COMMAND_S)


def number_of(node: Node, device: str) -> str:
    return node.run(f"stat -L -c %Hr:%Lr {device}").out.strip()


@scenario(disks={"leg0": "256M", "leg1": "256M", "leg2": "16M", "leg3": "16M", "leg4": "16M", "log": "4M"},
          memory=debian.MEMORY, modules=debian.MODULES, debian=True, corosync=False, timeout=1200, default=False,
          tags=("documented",), variants={tool: {"tool": tool} for tool in FENCING})
def documented(lab: Lab, tool: str) -> None:
    """docs/deploy.md until Corosync runs, then the pages on Pacemaker: two mirrors, GFS2, a node that dies, a leg replaced."""
    blocks = [block for block in blocks_of(DOCS / "pacemaker.md") + blocks_of(DOCS / "tables-pacemaker.md")
              if block.tool in (tool, None)]
    install, replace = blocks.pop(0), blocks.pop()
    after = {
        "daemon": lambda: wait_until(lambda: all("members 1,2,3" in node.clogctl_run("status").out for node in lab.nodes),
                                     "the daemons", COMMAND_S),
        "create": lambda: wait_in_use(lab, NAME, [1, 2, 3]),
        "mirror": lambda: wait_until(lambda: lab[1].run(f"crm_resource --locate -r {NAME}-clone").out.count("is running") == 3,
                                     "Pacemaker has the mirror", COMMAND_S),
        "parameters": lambda: wait_in_use(lab, UNLABELLED, [1, 2, 3]),
    }
    assert "--now pacemaker" in install.commands and replace.word == "replace", blocks
    assert [block.word for block in blocks if block.word] == list(after), [vars(block) for block in blocks]
    fill_legs(lab, ["leg2", "leg3", "leg4"])
    deploy_page.link_disks(lab, {f"leg-{letter}": f"leg{number}" for number, letter in enumerate("abcde")} | {"log": "log"})
    living = lab.nodes[:2]
    with Fencing(lab) as fencing:
        deploy_page.paste_until_corosync_runs(lab)
        paste(lab, install)
        debian.install_fence_agent(lab)
        configure_fencing(lab, tool, fencing)
        for block in blocks:
            paste(lab, block)
            if block.word:
                after[block.word]()
                wait_idle(lab)
        wait_until(lambda: all(node.run("findmnt /srv", check=False).status == 0 for node in lab.nodes),
                   "/srv on all nodes", COMMAND_S)
        lab[3].run("echo written on node3 >/srv/file; sync /srv/file")
        lab[3].power_off()
        wait_until(lambda: fencing.asked == ["node3"], "node3 to be fenced")
        wait_in_use(lab, UNLABELLED, [1, 2])
        paste(lab, replace)
        wait_table(living, UNLABELLED, number_of(lab[1], "/dev/disk/by-id/leg-e"))
        wait_idle(lab)
        for name in (NAME, UNLABELLED):
            wait_in_use(lab, name, [1, 2])
        for node in living:
            assert node.run("cat /srv/file").out == "written on node3\n"
        lab[1].run(f"clogctl verify {NAME}", COMMAND_S)
        stop(living)
    lab.assert_same("leg2", "leg4")
    lab.each(Node.power_off)


@scenario(disks={"disk-a": "192M", "disk-b": "192M", "disk-c": "192M"}, memory=debian.MEMORY, modules=debian.MODULES,
          debian=True, corosync=False, timeout=1200, default=False, tags=("documented",))
def documented_lvm(lab: Lab) -> None:
    """docs/lvm.md under Pacemaker: a mirror on volumes of a shared group; larger, another leg, another log."""
    sectors = 128 * SECTORS_PER_MB
    blocks = blocks_of(DOCS / "lvm.md", {"100G": "64M", "200G": "128M"})
    deploy_page.link_disks(lab, {disk: disk for disk in lab.disks.names})
    lab.each(lambda node: node.run("echo 'devices { types = [\"ubd\", 16] }' >>/etc/lvm/lvmlocal.conf"))

    def wait_locks() -> None:
        wait_until(lambda: all(node.run("lvmlockctl -i", check=False).status == 0 for node in lab.nodes), "lvmlockd",
                   COMMAND_S)

    after = {
        "locks": wait_locks,
        "mirror": lambda: wait_in_use(lab, "data", [1, 2, 3]),
        "larger": lambda: wait_table(lab.nodes, "data", str(sectors)),
        "leg": lambda: wait_table(lab.nodes, "data", number_of(lab[1], "/dev/vg/data_leg2")),
        "log": lambda: wait_table(lab.nodes, "data", "/dev/vg/data_log2"),
    }
    assert [block.word for block in blocks if block.word] == list(after), [vars(block) for block in blocks]
    with Fencing(lab) as fencing:
        debian.install_clogd(lab)
        debian.start_cluster(lab)
        configure_fencing(lab, "pcs", fencing)
        for block in blocks:
            paste(lab, block)
            if block.word:
                after[block.word]()
                wait_idle(lab)
            if block.word not in (None, "locks"):
                wait_in_use(lab, "data", [1, 2, 3])
        assert not fencing.asked, fencing.asked
        lab[1].run("cmp /dev/vg/data_leg0 /dev/vg/data_leg2")
        stop(lab.nodes)
    lab.each(Node.power_off)
