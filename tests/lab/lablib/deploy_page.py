# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/deploy.md: its commands, run as they stand on whole Debian systems."""
import glob
import os
import pathlib
import re
import shutil
from typing import Sequence

from .clustered import wait_until
from .host.cache import building_in, run_tool
from .node import Node

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/deploy.md"
AFTER_COROSYNC = "\n## 4. "
CODE = re.compile(r"^```sh\n(.*?)^```$", re.M | re.S)
WHERE = r"(?:every|one|new|leaving)(?= node)|third(?= place)|node\d"
BLOCK = re.compile(rf"^# ({WHERE}).*\n((?:(?!# (?:{WHERE})).*\n)*)", re.M)
COMMAND_S = 180
# DKMS cannot build for User-Mode Linux. The scenario packages-are-installed-and-booted installs that package, in QEMU.
FOR_DKMS = re.compile(r" linux-headers-amd64| \./clogd-dkms_\*\.deb")
# The nodes have no SSH. This stands in for "scp -p FILE NODE:DIRECTORY", where FILE is in DIRECTORY.
SCP = 'scp() {{ tar -cf "{outbox}${{3%%:*}}" -C / "${{2#/}}"; }}'


def blocks_in(text: str) -> list[tuple[str, str]]:
    """(where, commands)"""
    return [found for code in CODE.findall(text) for found in BLOCK.findall(code)]


def blocks(page: str = PAGE.name, heading: str = "") -> list[tuple[str, str]]:
    """Those of the whole page, or of the section with this heading."""
    text = (PAGE.parent / page).read_text(encoding="utf-8")
    return blocks_in(text.split(f"\n## {heading}\n")[1].split("\n## ")[0] if heading else text)


def link_disks(lab, links: dict[str, str]) -> None:
    """Names under /dev/disk/by-id of the lab's disks."""
    commands = "; ".join(f"ln -s {lab[1].device(disk)} /dev/disk/by-id/{link}" for link, disk in links.items())
    lab.each(lambda node: node.run(f"mkdir -p /dev/disk/by-id; {commands}"))


def hand_out(lab, packages: list[str]) -> None:
    """Into each node's home directory. The nodes see the run's directory, not the checkout."""
    copies = [shutil.copy2(package, lab.rundir.path) for package in packages]
    lab.each(lambda node: node.run(f"cp {' '.join(copies)} /root/"))


def build_package(lab) -> str:
    """The packages are built as the page says, and lie in each node's home directory. Returns the path of the main one."""
    built = os.path.join(lab.build, "packages/deb")
    with building_in(lab.build):
        run_tool(["env", "DEB_BUILD_OPTIONS=nocheck", "make", "-C", lab.build, "deb"])
        hand_out(lab, [package for package in glob.glob(f"{built}/*.deb") if "dbgsym" not in package])
        [package] = glob.glob("clogd_*.deb", root_dir=built)
    return f"/root/{package}"


def is_whole(node: Node) -> bool:
    return re.search(r"Total votes: +3\n", node.run("corosync-quorumtool -s", check=False).out) is not None


def paste_on(lab, nodes: Sequence[Node], commands: str) -> None:
    """A command that fails ends it, as it would end an administrator's session."""
    outbox = lab.rundir.file("scp-to-")
    commands = FOR_DKMS.sub("", commands)
    lab.each(lambda node: node.run(f"cd /root; set -e\n{SCP.format(outbox=outbox)}\n{commands}", COMMAND_S), nodes)
    if "scp " in commands:
        for node in lab.nodes:
            node.run(f"[ ! -e {outbox}{node.name} ] || {{ tar -xpf {outbox}{node.name} -C / && rm {outbox}{node.name}; }}")


def paste(lab, where: str, commands: str) -> None:
    """The node that comes or goes is the last."""
    nodes = {"every": lab.nodes, "one": lab.nodes[:1]}.get(where, lab.nodes[-1:])
    paste_on(lab, nodes, commands)
    if "restart corosync" in commands:
        wait_until(lambda: all(is_whole(node) for node in lab.nodes), "a cluster of three", COMMAND_S)


def paste_until_corosync_runs(lab) -> None:
    """Its sections 1 to 3, with which the page on Pacemaker begins."""
    build_package(lab)
    for where, commands in blocks_in(PAGE.read_text(encoding="utf-8").split(AFTER_COROSYNC)[0]):
        paste(lab, where, commands)
