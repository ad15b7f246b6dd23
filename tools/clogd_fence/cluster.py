# SPDX-License-Identifier: GPL-2.0-or-later
"""Asks Corosync and clogd about the nodes and their mirrors."""
import contextlib
import functools
import json
import os
import pathlib
import re
import time
from typing import Any

from .files import read_levels
from .model import Cluster, Failure, Node
from .programs import QUESTION_S, ask, execute, last_words

LIVE_MIRRORS = "/run/clogd/live"    # clogd keeps a file there for each


def read_cluster(directory: str, until: float) -> Cluster:
    keys: dict[str, str] = {}
    with contextlib.suppress(Failure):
        keys = dict(re.findall(r"^(\S+) \(\w+\) = (.*)$", ask(["corosync-cmapctl"], until), re.M))
    nodes: list[Node] = []
    while names := [keys[key] for member in ("name", *(f"ring{link}_addr" for link in range(8)))
                    if (key := f"nodelist.node.{len(nodes)}.{member}") in keys]:
        ident = int(keys.get(f"nodelist.node.{len(nodes)}.nodeid", 0))
        nodes.append(Node(len(nodes), ident, names, keys.get(f"runtime.members.{ident}.status") == "joined"))
    own_name = next((node.names[0] for node in nodes if str(node.position) == keys.get("nodelist.local_node_pos")), "")
    files = {}
    for name in [node.names[0] for node in nodes] or [path.stem for path in pathlib.Path(directory).glob("*.conf")]:
        with contextlib.suppress(Failure):
            files[name] = read_levels(directory, name)
    return Cluster(keys.get("totem.cluster_name", ""), nodes, own_name, files)


def need_own_name(cluster: Cluster) -> str:
    if not cluster.own_name:
        raise Failure("Corosync does not tell this node's name: start it")
    return cluster.own_name


def uses_mirrors() -> bool:
    return any(pathlib.Path(LIVE_MIRRORS).glob("*"))


@functools.cache
def read_status() -> dict[str, Any]:
    """That of clogctl-json(7). Empty on a node that has neither a daemon nor mirrors."""
    output = "clogctl does not answer"
    with contextlib.suppress(Failure, ValueError):
        _, output = execute([os.environ.get("CLOGCTL", "clogctl"), "status", "--json"], time.monotonic() + QUESTION_S)
        return dict(json.JSONDecoder().raw_decode(output, output.index("{"))[0])
    if uses_mirrors():
        raise Failure(f"clogd does not tell which disks the mirrors have: {last_words(output)}")
    return {}
