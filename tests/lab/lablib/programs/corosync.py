# SPDX-License-Identifier: GPL-2.0-or-later
"""Corosync on a node: its configuration, life and view of the cluster."""
import os
import re
from typing import NamedTuple

from ..host.channel import SIGKILL
from ..host.errors import LabError
from ..host.network import address

LOG_LINE = "/dev/ttyS1"
PING_MS = 200       # links come up after two answered pings; the default interval is a quarter of the token's
STACK_KB = 512      # corosync locks the whole stack of each thread in memory; a page costs a node a lot of time
# A killed Corosync leaves its recorder and its connections there, megabytes of a small node's memory.
FREE_SHARED_MEMORY = """for each in /dev/shm/qb-*; do
	pid=${each#/dev/shm/qb-}
	pid=${pid#corosync-}
	kill -0 "${pid%%-*}" 2>/dev/null || rm -rf "$each"
done"""
MEMBERS = re.compile(r"\[QUORUM\] Members\[\d+\]:((?: \d+)*)")
PRIMARY = re.compile(r"\[QUORUM\] This node is within the (non-)?primary component")


class Quorum(NamedTuple):
    quorate: bool
    members: list[int]


def corosync_conf(node_count: int, token_ms: int, totem: str = "", quorum_device: str = "", id_step: int = 1) -> str:
    """`quorum_device` is its address. Without one, either of two nodes is quorate alone, as votequorum(5) suggests."""
    votes = f"\texpected_votes: {node_count}\n" + ("\ttwo_node: 1\n" if node_count == 2 else "")
    if quorum_device:
        votes = (f"\tdevice {{\n\t\tmodel: net\n\t\tvotes: 1\n\t\tnet {{\n\t\t\thost: {quorum_device}\n"
                 "\t\t\talgorithm: ffsplit\n\t\t\ttls: off\n\t\t}\n\t}\n")
    nodes = "".join(f"\tnode {{\n\t\tring0_addr: {address(ident)}\n\t\tname: node{ident}\n\t\tnodeid: {ident * id_step}\n\t}}\n"
                    for ident in range(1, node_count + 1))
    return (f"totem {{\n\tversion: 2\n\tcluster_name: lab\n\ttransport: knet\n\tcrypto_cipher: none\n"
            f"\tcrypto_hash: none\n\ttoken: {token_ms}\n\t{totem}\n"
            f"\tinterface {{\n\t\tlinknumber: 0\n\t\tknet_ping_interval: {PING_MS}\n"
            f"\t\tknet_ping_timeout: {token_ms // 2}\n\t}}\n}}\n"
            f"nodelist {{\n{nodes}}}\n"
            f"quorum {{\n\tprovider: corosync_votequorum\n{votes}}}\n"
            f"logging {{\n\tto_stderr: yes\n\tto_syslog: no\n\tto_logfile: no\n\ttimestamp: hires\n}}\n")


def parse_log(text: str) -> Quorum:
    """The latest membership and quorum in a log of one life of corosync."""
    primary = PRIMARY.findall(text)
    members = MEMBERS.findall(text)
    return Quorum(bool(primary) and primary[-1] == "",
                  sorted(map(int, members[-1].split())) if members else [])


class Corosync:
    """The part of a node that knows corosync."""

    corosync = None             # Handle while it runs
    corosync_log_start = 0      # bytes of the log that are of former lives

    def configure_corosync(self, node_count: int, id_step: int = 1) -> str:
        """The command that writes corosync.conf for the first nodes of the lab."""
        device = self.lab.quorum_device
        conf = corosync_conf(node_count, self.lab.token_ms, self.lab.totem, device.address if device else "", id_step)
        return f"cat >/etc/corosync/corosync.conf <<'END'\n{conf}END\n"

    def start_corosync(self, node_count: int = 0, id_step: int = 1, edit: str = "") -> None:
        """Returns before it is quorate: see Lab.wait_quorate. By default all nodes of the lab are configured.

        Node IDs are the multiples of `id_step`. Lab.wait_quorate works only with 1. `edit` is a script of sed for the
        configuration.
        """
        if self.corosync_is_up():
            raise LabError(f"{self.name}: corosync runs already")
        self.corosync_log_start = os.path.getsize(self.logs["corosync"])
        configure = self.configure_corosync(node_count or self.lab.node_count, id_step)
        if edit:
            configure += f"sed -i '{edit}' /etc/corosync/corosync.conf\n"
        self.corosync = self.start(f"{configure}{FREE_SHARED_MEMORY}\nulimit -s {STACK_KB}; exec corosync -f >{LOG_LINE} 2>&1")

    def start_qdevice(self) -> None:
        """Only when the node has joined the others. If it registers meanwhile, their Corosync 3.1.7 can fail an assertion
        (sender_node != NULL, in votequorum.c). It ends with Corosync."""
        self.run("mkdir -p /run/corosync-qdevice && corosync-qdevice")

    def corosync_is_up(self) -> bool:
        return self.is_up and self.corosync is not None and not self.corosync.done.is_set()

    def stop_corosync(self, timeout: float = 30) -> None:
        """An orderly leave."""
        self.kill_corosync(15, timeout)

    def kill_corosync(self, signal: int = SIGKILL, timeout: float = 30) -> None:
        self.corosync.kill(signal)
        self.corosync.wait(timeout, check=False)

    def quorum(self) -> Quorum:
        """What corosync told its clients last. Read from its log: asking costs a node a third of a second."""
        if not self.corosync_is_up():
            return Quorum(False, [])
        with open(self.logs["corosync"], encoding="utf-8", errors="replace") as log:
            log.seek(self.corosync_log_start)
            return parse_log(log.read())
