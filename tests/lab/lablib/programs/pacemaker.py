# SPDX-License-Identifier: GPL-2.0-or-later
"""Pacemaker on a node, with clogd's agents installed where it looks for them, and fencing that works."""
import os
import pathlib
import shlex
import threading
import xml.sax.saxutils
from typing import Sequence

from ..host.channel import Handle, Result
from ..host.patience import limit
from .clogd import SIGTERM

MEMORY = "512M"
MODULES = ("overlay",)
TOP = pathlib.Path(__file__).resolve().parents[4]
NODE_FILES = pathlib.Path(__file__).resolve().parents[2] / "node"
DC_DEADTIME_S = 5
MONITOR_S = 30
ACTION_S = 60
# OCF's numbers.
SUCCESS = 0
ERROR = 1
DEGRADED = 190
FENCE_POLL_S = 0.1
# /usr is the host's, and read-only: a layer of the node's own above it takes what is installed.
INSTALL = """set -e
mountpoint -q /usr || {{
	mkdir -p /run/usr/upper /run/usr/work
	mount -t overlay -o lowerdir=/usr,upperdir=/run/usr/upper,workdir=/run/usr/work overlay /usr
}}
install -m 755 {clogd} {clogctl} {fence_agent} /usr/sbin
install -D -m 755 -t /usr/lib/ocf/resource.d/clogd {agents}/clogd {agents}/mirror
install -D -m 644 -t /usr/lib/ocf/lib/clogd $(find {agents} -type f ! -name sources.am ! -name clogd ! -name mirror)"""
# A new cluster: its daemons know no legs of an earlier mirror of the same name.
PREPARE = """set -e
rm -rf /var/log/legs
mount -t tmpfs tmpfs /var/lib/pacemaker
mkdir -p /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/blackbox /var/lib/pacemaker/cores
cat >/var/lib/pacemaker/cib/cib.xml <<'END'
{cib}
END
chown -R hacluster:haclient /var/lib/pacemaker
chmod -R o= /var/lib/pacemaker"""


def attributes(ident: str, kind: str, values: dict[str, str]) -> str:
    """A set of name-value pairs of the CIB."""
    if not values:
        return ""
    pairs = "".join(f'<nvpair id="{ident}-{name}" name="{name}" value={xml.sax.saxutils.quoteattr(str(value))}/>'
                    for name, value in values.items())
    return f'<{kind} id="{ident}">{pairs}</{kind}>'


def clone(ident: str, agent: str, parameters: dict[str, str], monitor_s: int) -> str:
    """An instance on each node, which hears of those that stop."""
    return (f'<clone id="{ident}-clone">'
            f'{attributes(f"{ident}-clone-meta", "meta_attributes", {"notify": "true", "interleave": "true"})}'
            f'<primitive id="{ident}" class="ocf" provider="clogd" type="{agent}">'
            f'{attributes(f"{ident}-parameters", "instance_attributes", parameters)}<operations>'
            f'<op id="{ident}-monitor" name="monitor" interval="{monitor_s}s" timeout="{limit(MONITOR_S):.0f}s"/>'
            f'<op id="{ident}-start" name="start" interval="0" timeout="{limit(ACTION_S):.0f}s"/>'
            f'<op id="{ident}-stop" name="stop" interval="0" timeout="{limit(ACTION_S):.0f}s"/>'
            f'<op id="{ident}-reload" name="reload-agent" interval="0" timeout="{limit(ACTION_S):.0f}s"/>'
            f'</operations></primitive></clone>')


def foreign_clone(ident: str, provider: str, agent: str, parameters: dict[str, str]) -> str:
    """Of an agent that is not clogd's. It has no monitor, which would cost the nodes much time."""
    operations = "".join(f'<op id="{ident}-{action}" name="{action}" interval="0" timeout="{limit(2 * ACTION_S):.0f}s"/>'
                         for action in ("start", "stop", "monitor"))
    return (f'<clone id="{ident}-clone">{attributes(f"{ident}-clone-meta", "meta_attributes", {"interleave": "true"})}'
            f'<primitive id="{ident}" class="ocf" provider="{provider}" type="{agent}">'
            f'{attributes(f"{ident}-parameters", "instance_attributes", parameters)}<operations>{operations}</operations>'
            '</primitive></clone>')


def follows(then: str, first: str, kind: str = "Mandatory") -> str:
    """The constraints for a clone that needs another one on its node."""
    return (f'<rsc_order id="{then}-after-{first}" first="{first}-clone" then="{then}-clone" kind="{kind}"/>'
            f'<rsc_colocation id="{then}-with-{first}" rsc="{then}-clone" with-rsc="{first}-clone" score="INFINITY"/>')


def fence_device(requests: str, node_names: list[str]) -> str:
    parameters = {"requests": requests, "pcmk_host_check": "static-list", "pcmk_host_list": " ".join(node_names)}
    return ('<primitive id="fence" class="stonith" type="fence_lab">'
            f'{attributes("fence-parameters", "instance_attributes", parameters)}</primitive>')


def cib(node_names: list[str], resources: str, constraints: str = "") -> str:
    properties = {"stonith-enabled": "true", "stonith-action": "off", "no-quorum-policy": "freeze",
                  "dc-deadtime": f"{DC_DEADTIME_S}s"}
    nodes = "".join(f'<node id="{ident}" uname="{name}"/>' for ident, name in enumerate(node_names, 1))
    return ('<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.7"><configuration><crm_config>'
            f'{attributes("cib-bootstrap-options", "cluster_property_set", properties)}</crm_config>'
            f'<nodes>{nodes}</nodes><resources>{resources}</resources><constraints>{constraints}</constraints>'
            '</configuration><status/></cib>')


def agent_command(agent: str, action: str, parameters: dict[str, str], timeout_s: int = ACTION_S) -> str:
    words = " ".join(f"OCF_RESKEY_{name}={shlex.quote(str(value))}" for name, value in parameters.items())
    manager = (f"OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE={agent} OCF_RESKEY_CRM_meta_interval=10000 "
               f"OCF_RESKEY_CRM_meta_timeout={limit(timeout_s) * 1000:.0f}")
    return f"{manager} {words} /usr/lib/ocf/resource.d/clogd/{agent} {action}"


class Pacemaker:
    """The part of a node that knows Pacemaker."""

    def install_agents(self) -> None:
        """Until the node is switched off: clogd, clogctl and the agents are where a package puts them."""
        self.run(INSTALL.format(clogd=self.lab.binary("clogd"), clogctl=self.lab.binary("clogctl"),
                                agents=TOP / "agents", fence_agent=NODE_FILES / "fence_lab"))

    def run_agent(self, agent: str, action: str, parameters: dict[str, str], timeout_s: int = ACTION_S) -> Result:
        """As Pacemaker would, without it. See OCF's numbers for the status."""
        return self.run(agent_command(agent, action, parameters, timeout_s), timeout_s, check=False)

    def agent_does(self, agent: str, action: str, parameters: dict[str, str], timeout_s: int = ACTION_S) -> None:
        """As run_agent(); it must succeed."""
        result = self.run_agent(agent, action, parameters, timeout_s)
        assert result.status == SUCCESS, f"{self}: {action}: {result}"

    def start_pacemaker(self, configuration: str, state: str = "/var/log") -> Handle:
        """`configuration` comes from cib(). Corosync runs already. `state` stands for /var/lib/clogd."""
        self.run(PREPARE.format(cib=configuration))
        log = self.lab.rundir.file(f"{self.name}.pacemaker.log")
        # Agents have their environment from there: /var/lib/clogd is the host's, and nodes cannot write it.
        return self.start(f"exec env PCMK_logfile={log} CLOGD_STATE={state} pacemakerd >/dev/null 2>&1")


def end_pacemaker(managers: Sequence[Handle], timeout_s: float) -> None:
    """On all nodes at once; `managers` are those of start_pacemaker()."""
    for manager in managers:
        manager.kill(SIGTERM)
    for manager in managers:
        manager.wait(timeout_s)


class Fencing:
    """The host's end of node/fence_lab: pulls the plug of the nodes that are to be fenced.

    While it is held, such a node may be running still, for all that the others know.
    """

    def __init__(self, lab) -> None:
        self.lab = lab
        self.directory = lab.rundir.file("fencing")
        self.asked: list[str] = []
        self.held = threading.Event()
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self) -> "Fencing":
        os.makedirs(self.directory, exist_ok=True)
        self._thread.start()
        return self

    def __exit__(self, *_exception) -> None:
        self._over.set()
        self._thread.join()
        # A request that was held would switch off a node of the next scenario.
        for name in os.listdir(self.directory):
            os.unlink(os.path.join(self.directory, name))

    def _serve(self) -> None:
        nodes = {node.name: node for node in self.lab.nodes}
        while not self._over.wait(FENCE_POLL_S):
            for name in os.listdir(self.directory):
                if name not in self.asked:
                    self.asked.append(name)
                if not self.held.is_set():
                    nodes[name].power_off()
                    os.unlink(os.path.join(self.directory, name))
