# SPDX-License-Identifier: GPL-2.0-or-later
"""Under Pacemaker: the agents ocf:clogd:clogd and ocf:clogd:mirror."""
import json
import re
import time
import xml.etree.ElementTree
from typing import Sequence

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Gate, Stripe, assert_replicas_agree, fill_legs, stripes_for, wait_until
from lablib.effort import Repeat, Rounds
from lablib.host.channel import SIGKILL, Handle
from lablib.host.patience import limit
from lablib.node import Node
from lablib.programs import pacemaker
from lablib.programs.clogd import KEPT, NO_DAEMON, SIGTERM
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario

SIGCONT, SIGSTOP = 18, 19
TAGS = ("pacemaker",)
NAME = "m"
UUID = "clogd-m"
MIRROR = f"/dev/mapper/{NAME}"
# The mirror follows the daemon, but survives its restart.
CONSTRAINTS = pacemaker.follows("mirror", "clogd", "Optional")
NEEDS = {"memory": pacemaker.MEMORY, "modules": pacemaker.MODULES}
DAEMON_MONITOR_S = 5        # on a slow machine each takes seconds: more often they would take all of the nodes' time
MIRROR_MONITOR_S = 20
CLUSTER_S = 90             # for the cluster manager to get something done
WRITES_PER_S = 20          # always some under way, and time left for others
ENDLESS_S = 600
CHANGE_S = 35              # for the others; a request that goes down with a daemon is asked again after 15
WOULD_HAVE_BEGUN_S = 4     # a change that nothing holds up
THREE_LEGS = {"leg0": "16M", "leg1": "16M", "leg2": "16M", "log": "4M"}


def configuration(lab: Lab, fencing: Fencing, leg: str, options: str = "") -> str:
    """`leg` is the second one; `options` are the daemon's."""
    names = [node.name for node in lab.nodes]
    parameters = {"name": NAME, "legs": f"{lab[1].device('leg0')} {leg}", "log": lab[1].device("log")}
    return pacemaker.cib(names, pacemaker.fence_device(fencing.directory, names)
                         + pacemaker.clone("clogd", "clogd", {"options": options} if options else {},
                                           round(limit(DAEMON_MONITOR_S)))
                         + pacemaker.clone("mirror", "mirror", parameters, MIRROR_MONITOR_S), CONSTRAINTS)


def log_of(node: Node) -> dict | None:
    """What clogctl says of the mirror on a node; None where no daemon answers, or it does not know it."""
    result = node.clogctl_run("status", "--json")
    logs = [] if result.status == NO_DAEMON else json.loads(result.out)["logs"]
    return next((log for log in logs if log["uuid"] == UUID), None)


def wait_attached(lab: Lab, idents: list[int], timeout: float = CLUSTER_S) -> None:
    """Until the mirror is in use on these nodes and no others, as each of them says."""
    def is_so() -> bool:
        logs = [log_of(lab[ident]) for ident in idents]
        return all(log and log["active_on"] == idents and log["state"] == "active" for log in logs)

    wait_until(is_so, f"the mirror in use on {idents}", timeout)


def daemon_pid(node: Node) -> str:
    return node.run("cat /run/cmirrord.pid", check=False).out.strip()


def leaves_in_standby(lab: Lab, node: Node) -> None:
    others = [other.ident for other in lab.nodes if other is not node]
    node.run(f"crm_attribute --type nodes --node {node.name} --name standby --update on")
    wait_attached(lab, others)
    wait_until(lambda: not daemon_pid(node), "no daemon on the node in standby", CLUSTER_S)
    assert NAME not in node.dm_names()
    node.run(f"crm_attribute --type nodes --node {node.name} --name standby --delete")
    wait_attached(lab, sorted(others + [node.ident]))


def daemon_is_restarted(lab: Lab, node: Node) -> None:
    former = daemon_pid(node)
    node.run(f"kill -KILL {former}")
    wait_until(lambda: daemon_pid(node) not in ("", former), "another daemon", CLUSTER_S)
    wait_attached(lab, [1, 2, 3])


def dies_and_is_fenced(lab: Lab, stripe: Stripe, gate: Gate, fencing: Fencing) -> None:
    """Pacemaker's last node dies while it writes; until it is known to be fenced nothing of it is copied."""
    victim, observer = lab[3], lab[1]
    fencing.held.set()
    stripe.start_write(victim, runtime=ENDLESS_S)
    gate.close()
    wait_until(lambda: any(entry["node"] == 3 for entry in log_of(observer)["marked"]), "marks of the victim")
    victim.power_off()
    wait_until(lambda: log_of(observer)["unfenced"] == [3], "the victim to be missed", CLUSTER_S)
    wait_until(lambda: fencing.asked == [victim.name], "a request to fence it", CLUSTER_S)
    assert log_of(observer)["waits_for_fencing"], "it counts as dead before it was fenced"
    fencing.held.clear()
    wait_until(lambda: not log_of(observer)["waits_for_fencing"], "word that it was fenced", CLUSTER_S)
    wait_attached(lab, [1, 2])


@scenario(**NEEDS, timeout=300, tags=TAGS)
def pacemaker_runs_the_mirror(lab: Lab) -> None:
    """Up everywhere; a node in standby leaves, a dead daemon is restarted, a dead node fenced; no I/O fails."""
    fill_legs(lab)
    one, two, three = lab.nodes
    lab.each(lambda node: node.install_agents())
    # The same path on all nodes; on the node that will die it can be held.
    gates = lab.each(lambda node: Gate(node, "leg1"))
    mirror = ClusterMirror(lab, NAME, UUID)
    with Fencing(lab) as fencing:
        managers = lab.each(lambda node: node.start_pacemaker(configuration(lab, fencing, gates[0].path)))
        wait_attached(lab, [1, 2, 3])
        mirror.wait_in_sync()
        stripes = stripes_for(lab, mirror.path, 8)
        for stripe in stripes.values():
            stripe.write(three)
        writers = [stripes[node.ident].start_write(node, runtime=ENDLESS_S, rate_iops=WRITES_PER_S) for node in (one, two)]

        leaves_in_standby(lab, three)
        daemon_is_restarted(lab, two)
        dies_and_is_fenced(lab, stripes[3], gates[2], fencing)

        mirror.nodes = [one, two]
        for writer in writers:
            assert writer.stop().error == 0, "an I/O error on a node that lived"
        mirror.wait_in_sync()
        assert_replicas_agree(lab, mirror.nodes)
        stripes[1].verify(two)
        stripes[2].verify(one)
        for manager in managers[:2]:
            manager.kill(SIGTERM)
        for node, manager in zip(mirror.nodes, managers):
            manager.wait(CLUSTER_S)
            assert NAME not in node.dm_names() and not daemon_pid(node), "a node that stops leaves something"
    lab.assert_same("leg0", "leg1")


@scenario(disks={"leg0": "32M", "leg1": "32M"}, **NEEDS, timeout=300, tags=(*TAGS, "labelled"))
def pacemaker_runs_a_labelled_mirror(lab: Lab) -> None:
    """The name is all that the agent needs. It takes over a new mirror, stops and starts it, and names a leg that fails."""
    lab.each(lambda node: node.install_agents())
    lab.each(lambda node: node.dm_linear("failing", "leg1"))
    names = [node.name for node in lab.nodes]
    with Fencing(lab) as fencing:
        daemon = pacemaker.clone("clogd", "clogd", {}, round(limit(DAEMON_MONITOR_S)))
        wanted = pacemaker.cib(names, pacemaker.fence_device(fencing.directory, names) + daemon)
        managers = lab.each(lambda node: node.start_pacemaker(wanted))
        wait_until(lambda: all("quorate, members 1,2,3" in node.clogctl_run("status").out for node in lab.nodes),
                   "the daemons", CLUSTER_S)
        lab[1].run(f"clogctl create {NAME} {lab[1].device('leg0')} /dev/mapper/failing", CLUSTER_S)
        for scope, xml_text in (("resources", pacemaker.clone("mirror", "mirror", {"name": NAME}, MIRROR_MONITOR_S)),
                                ("constraints", f"<constraints>{CONSTRAINTS}</constraints>")):
            lab[1].run(f"cibadmin --{'create' if scope == 'resources' else 'replace'} --scope {scope} --xml-text '{xml_text}'")
        wait_until(lambda: is_well(lab[1], "mirror"), "monitors on all nodes", CLUSTER_S)
        stripe = Stripe(MIRROR, 1, 0, 2)
        stripe.write(lab[1])

        node = lab[3]
        node.run(f"crm_attribute --type nodes --node {node.name} --name standby --update on")
        wait_until(lambda: not daemon_pid(node), "no daemon on the node in standby", CLUSTER_S)
        assert node.dm_names() == ["failing"], "a stop leaves devices behind"
        node.run(f"crm_attribute --type nodes --node {node.name} --name standby --delete")
        wait_until(lambda: "active on     1,2,3" in node.clogctl_run("status", NAME).out, "it to be back", CLUSTER_S)
        stripe.verify(node)

        lab.each(lambda each: each.dm_fail("failing"))
        stripe.write(lab[2])
        wait_degraded(lab, "mirror", "leg 2 of 2 ", lab.nodes[:1])
        text = node.clogctl_run("status", NAME).out
        lab.note(text)
        assert re.search(rf"leg 1 +{node.device('leg0')} +in use", text), text
        assert re.search(r"leg 2 +/dev/mapper/failing +not in use", text), text
        assert re.search(r"log +on the legs", text), text
        assert not fencing.asked, fencing.asked
        pacemaker.end_pacemaker(managers, CLUSTER_S)


def set_legs(node: Node, *legs: str) -> None:
    node.run(f"crm_resource --resource mirror --set-parameter legs --parameter-value '{' '.join(legs)}'")


def has_leg(node: Node, leg: str) -> bool:
    major, minor = (int(number, 16) for number in node.run(f"stat -L -c '%t %T' {leg}").out.split())
    return f" {major}:{minor} 0" in node.run(f"dmsetup table {NAME}").out


def remembered(node: Node) -> str:
    """The devices that the cluster knows the mirror was last used on."""
    return node.run(f"crm_attribute --type crm_config --name clogd-devices-{NAME} --query --quiet", check=False).out.strip()


def is_suspended(node: Node) -> bool:
    return node.run(f"dmsetup info -c --noheadings -o suspended {NAME}").out.strip() == "Suspended"


@scenario(disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}, **NEEDS, timeout=300, tags=TAGS, default=False)
def pacemaker_replaces_a_leg(lab: Lab) -> None:
    """Legs are changed under writers. While one node cannot use the new leg nothing changes, and monitors say why."""
    fill_legs(lab, ["leg0", "leg1", "leg2"])
    leg0, leg1, leg2 = (lab[1].device(f"leg{number}") for number in range(3))
    lab.each(lambda node: node.install_agents())
    mirror = ClusterMirror(lab, NAME, UUID)
    with Fencing(lab) as fencing:
        managers = lab.each(lambda node: node.start_pacemaker(configuration(lab, fencing, leg1)))
        wait_attached(lab, [1, 2, 3])
        mirror.wait_in_sync()
        stripes = stripes_for(lab, mirror.path, 8)
        lab.each(lambda node: stripes[node.ident].write(node))  # all of it: what is written below may not get that far
        writers = [stripes[node.ident].start_write(node, runtime=ENDLESS_S, rate_iops=WRITES_PER_S) for node in lab.nodes]

        set_legs(lab[2], leg0, leg2)
        wait_until(lambda: all(has_leg(node, leg2) for node in lab.nodes), "the new leg on all nodes", CLUSTER_S)
        mirror.wait_in_sync()
        wait_until(lambda: remembered(lab[1]) == f"{lab[1].device('log')},{leg0},{leg2}", "it to be remembered")

        # A node that has not had its reload yet would get none, and would complain only a minute later.
        lab[1].run("crm_resource --wait", CLUSTER_S)
        lab[3].dm_create("busy", f"0 2048 linear {leg1} 0")
        set_legs(lab[2], leg0, leg1)
        wait_degraded(lab, "mirror", "in use", lab.nodes)
        assert all(has_leg(node, leg2) and not is_suspended(node) for node in lab.nodes)
        assert remembered(lab[1]) == f"{lab[1].device('log')},{leg0},{leg2}"
        lab[3].dm_remove("busy")
        wait_until(lambda: all(has_leg(node, leg1) for node in lab.nodes), "a monitor to make the change", CLUSTER_S)
        wait_until(lambda: remembered(lab[1]) == f"{lab[1].device('log')},{leg0},{leg1}", "it to be remembered")
        wait_attached(lab, [1, 2, 3])

        for writer in writers:
            assert writer.stop().error == 0, "an I/O error"
        assert not fencing.asked, fencing.asked
        mirror.wait_in_sync()
        assert_replicas_agree(lab)
        for node in lab.nodes:
            stripes[node.ident % 3 + 1].verify(node)
        pacemaker.end_pacemaker(managers, CLUSTER_S)
    lab.assert_same("leg0", "leg1")


def degraded(node: Node, resource: str) -> str:
    """What Pacemaker shows of a resource that works, but not as it should: the reasons of all nodes."""
    status = xml.etree.ElementTree.fromstring(node.run("crm_mon -1 --output-as=xml").out)
    failures = [failure for failure in status.iter("failure") if failure.get("op_key", "").startswith(resource)]
    return "\n".join(f"{failure.get('node')}: {failure.get('exitreason')}" for failure in failures
                     if failure.get("exitcode") == str(pacemaker.DEGRADED))


def is_well(node: Node, resource: str) -> bool:
    """On all nodes its last monitor succeeded: crm_mon shows an earlier failure until somebody cleans up."""
    status = xml.etree.ElementTree.fromstring(node.run("cibadmin --query --scope status").out)
    histories = [[(int(operation.get("last-rc-change")), operation.get("rc-code") == str(pacemaker.SUCCESS))
                  for operation in history.iter("lrm_rsc_op")
                  if operation.get("operation") == "monitor" and operation.get("interval") != "0"]
                 for history in status.iter("lrm_resource") if history.get("id") == resource]
    return len(histories) == 3 and all(history and max(history)[1] for history in histories)


def wait_degraded(lab: Lab, resource: str, reason: str, nodes: Sequence[Node]) -> None:
    def is_so() -> bool:
        said = degraded(lab[1], resource).splitlines()
        return all(any(line.startswith(f"{node.name}: ") and reason in line for line in said) for node in nodes)

    wait_until(is_so, f"{resource} to be degraded by '{reason}' on {nodes}", CLUSTER_S)


def set_parameter(node: Node, resource: str, name: str, value: str) -> None:
    node.run(f"crm_resource --resource {resource} --set-parameter {name} --parameter-value '{value}'")


def wrong_parameters_stop_nothing(lab: Lab) -> None:
    for name, wrong, right, reason in (("size", "20G", "64M", "enlarge the disk"),
                                       ("region_size", "1000", "512K", "region_size: "),
                                       ("block_on_error", "perhaps", "No", "block_on_error: ")):
        set_parameter(lab[1], "mirror", name, wrong)
        wait_degraded(lab, "mirror", reason, lab.nodes)
        set_parameter(lab[1], "mirror", name, right)
    wait_until(lambda: not degraded(lab[1], "mirror"), "the mirror to be well again", CLUSTER_S)


def daemon_with_a_typo_stops_nothing(lab: Lab, node: Node) -> None:
    """As in an upgrade: it runs with what it had, and with the settings of the file when they are right."""
    node.run("mkdir -p /run/settings && echo 'wndow = 5' >/run/settings/clogd.conf")
    set_parameter(lab[1], "clogd", "options", "--config /run/settings/clogd.conf")
    wait_degraded(lab, "clogd", "wndow", [node])
    assert daemon_pid(node), "it does not run with its former settings"
    lab.each(lambda each: each.run("mkdir -p /run/settings && echo 'window = 5' >/run/settings/clogd.conf"))
    wait_until(lambda: is_well(lab[1], "clogd"), "clogd to be well again", CLUSTER_S)


def daemon_that_cannot_start_stops_nothing(lab: Lab, node: Node) -> None:
    node.run("mv /usr/sbin/clogd /usr/sbin/clogd.away")
    node.run(f"kill -KILL {daemon_pid(node)}")
    wait_degraded(lab, "clogd", "there is no program", [node])
    time.sleep(2 * MIRROR_MONITOR_S)
    assert has_leg(node, node.device("leg1")), "the mirror was taken down"
    node.run("mv /usr/sbin/clogd.away /usr/sbin/clogd")
    wait_until(lambda: is_well(lab[1], "clogd"), "clogd to be well again", CLUSTER_S)


@scenario(**NEEDS, timeout=600, tags=TAGS, default=False)
def mistakes_stop_no_mirror(lab: Lab) -> None:
    """Wrong parameters, a typo in clogd.conf, a daemon that cannot start: Pacemaker says why, and writers go on."""
    fill_legs(lab)
    lab.each(lambda node: node.install_agents())
    mirror = ClusterMirror(lab, NAME, UUID)
    with Fencing(lab) as fencing:
        managers = lab.each(lambda node: node.start_pacemaker(configuration(lab, fencing, lab[1].device("leg1"))))
        wait_attached(lab, [1, 2, 3])
        mirror.wait_in_sync()
        stripes = stripes_for(lab, mirror.path, 8)
        lab.each(lambda node: stripes[node.ident].write(node))
        # An open device: whoever stops the mirror is fenced.
        writers = [stripes[node.ident].start_write(node, runtime=ENDLESS_S, rate_iops=WRITES_PER_S) for node in lab.nodes]
        wrong_parameters_stop_nothing(lab)
        daemon_with_a_typo_stops_nothing(lab, lab[2])
        daemon_that_cannot_start_stops_nothing(lab, lab[3])
        wait_attached(lab, [1, 2, 3])
        for writer in writers:
            assert writer.stop().error == 0, "an I/O error"
        assert not fencing.asked, fencing.asked
        mirror.wait_in_sync()
        assert_replicas_agree(lab)
        pacemaker.end_pacemaker(managers, CLUSTER_S)
    lab.assert_same("leg0", "leg1")


@scenario(disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}, **NEEDS, timeout=300, tags=TAGS,
          rounds=Rounds(default=1, full=20, repeat=Repeat.SCENARIO), default=False)
def pacemaker_goes_on_without_a_leg(lab: Lab) -> None:
    """A leg fails under writers: Pacemaker says so and stops nothing. Another one is named instead, and is copied."""
    fill_legs(lab, ["leg0", "leg1", "leg2"])
    leg0, leg2 = (lab[1].device(leg) for leg in ("leg0", "leg2"))
    lab.each(lambda node: node.install_agents())
    lab.each(lambda node: node.dm_linear("failing", "leg1"))
    mirror = ClusterMirror(lab, NAME, UUID)
    with Fencing(lab) as fencing:
        wanted = configuration(lab, fencing, "/dev/mapper/failing", "--replace-legs on")
        managers = lab.each(lambda node: node.start_pacemaker(wanted))
        wait_attached(lab, [1, 2, 3])
        mirror.wait_in_sync()
        stripes = stripes_for(lab, mirror.path, 8)
        lab.each(lambda node: stripes[node.ident].write(node))
        writers = [stripes[node.ident].start_write(node, runtime=ENDLESS_S, rate_iops=WRITES_PER_S) for node in lab.nodes]
        lab.each(lambda node: node.dm_fail("failing"))
        wait_degraded(lab, "mirror", "leg 2 of 2 failed", lab.nodes)
        set_legs(lab[2], leg0, leg2)
        wait_until(lambda: all(has_leg(node, leg2) for node in lab.nodes), "the new leg on all nodes", CLUSTER_S)
        mirror.wait_in_sync()
        wait_until(lambda: is_well(lab[1], "mirror"), "the mirror to be well again", CLUSTER_S)
        for writer in writers:
            assert writer.stop().error == 0, "an I/O error"
        assert not fencing.asked, fencing.asked
        assert_replicas_agree(lab)
        for node in lab.nodes:
            stripes[node.ident % 3 + 1].verify(node)
        pacemaker.end_pacemaker(managers, CLUSTER_S)
    lab.assert_same("leg0", "leg2")


class AgentMirror(ClusterMirror):
    """The mirror as its agent makes it when nobody calls it but this scenario. All nodes write to it."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab, NAME, UUID)
        fill_legs(lab, ["leg0", "leg1", "leg2"])
        lab.each(lambda node: node.install_agents())
        lab.each(lambda node: node.start_clogd(env=KEPT))
        self.act(lab.nodes, "start", "leg1")
        self.wait_in_sync()
        self.stripes = stripes_for(lab, self.path, 2, at_mb=lambda ident: 4 * (ident - 1))
        lab.each(lambda node: self.stripes[node.ident].write(node))
        self.writers = [self.stripes[node.ident].start_write(node, runtime=ENDLESS_S, rate_iops=WRITES_PER_S)
                        for node in lab.nodes]

    def parameters(self, leg: str) -> dict[str, str]:
        """`leg` is the second one."""
        device = self.lab[1].device
        return {"name": NAME, "legs": f"{device('leg0')} {device(leg)}", "log": device("log")}

    def act(self, nodes: Sequence[Node], action: str, leg: str) -> None:
        # Half of the time is waited for others.
        self.lab.each(lambda node: node.agent_does("mirror", action, self.parameters(leg), 2 * CHANGE_S), nodes)

    def begin_change(self, node: Node, leg: str) -> Handle:
        return node.start(pacemaker.agent_command("mirror", "reload-agent", self.parameters(leg), 2 * CHANGE_S))

    def ends_on(self, leg: str) -> None:
        """Monitors have the new parameters, and try again if the change was not made."""
        def is_changed() -> bool:
            results = self.lab.each(lambda node: node.run_agent("mirror", "monitor", self.parameters(leg), 2 * CHANGE_S))
            assert all(result.status in (pacemaker.SUCCESS, pacemaker.DEGRADED) for result in results), results
            return all(result.status == pacemaker.SUCCESS for result in results) and all(
                has_leg(node, node.device(leg)) for node in self.nodes)

        wait_until(is_changed, "the new leg on all nodes", CLUSTER_S)
        for writer in self.writers:
            assert writer.stop().error == 0, "an I/O error"
        self.wait_in_sync()
        for node in self.nodes:
            self.stripes[node.ident % 3 + 1].verify(node)
        self.act(self.nodes, "stop", leg)
        self.lab.assert_same("leg0", leg)


@scenario(disks=THREE_LEGS, **NEEDS, tags=TAGS, default=False)
def new_legs_wait_for_nodes_that_are_suspended_in_passing(lab: Lab) -> None:
    """Somebody suspends the mirror on two nodes for a moment: they have not changed their legs by that."""
    mirror = AgentMirror(lab)
    others = lab.nodes[1:]
    lab.each(lambda node: node.run(f"dmsetup suspend {NAME}"), others)
    change = mirror.begin_change(lab[1], "leg2")
    time.sleep(WOULD_HAVE_BEGUN_S)
    lab.each(lambda node: node.run(f"dmsetup resume {NAME}"), others)
    change.wait(2 * CHANGE_S)
    mirror.ends_on("leg2")


@scenario(disks=THREE_LEGS, **NEEDS, tags=TAGS, default=False)
def agent_is_killed_while_a_leg_is_replaced(lab: Lab) -> None:
    """One node is slow to answer, and the agent is killed meanwhile: without any monitor, all nodes end on the same legs."""
    mirror = AgentMirror(lab)
    lab[3].clogd.kill(SIGSTOP)
    change = mirror.begin_change(lab[1], "leg2")
    time.sleep(WOULD_HAVE_BEGUN_S)
    assert change.poll() is None, "it did not wait for the third node"
    assert not any(is_suspended(node) for node in lab.nodes), "writes wait for a node that has not agreed"
    change.kill(SIGKILL)
    change.wait(check=False)
    lab[3].clogd.kill(SIGCONT)
    time.sleep(WOULD_HAVE_BEGUN_S)
    wait_until(lambda: all(node.clogctl_run("status").status == 0 for node in lab.nodes), "all to go on", CHANGE_S)
    assert len({log_of(node)["device_set"] for node in lab.nodes}) == 1
    mirror.ends_on("leg2")


@scenario(disks=THREE_LEGS, **NEEDS, timeout=300, default=False, tags=TAGS)
def legs_are_changed_while_all_daemons_die(lab: Lab) -> None:
    """Daemons that know nothing of a change that is under way, under writers: all nodes end on the same legs."""
    mirror = AgentMirror(lab)
    lab[3].clogd.kill(SIGSTOP)
    change = mirror.begin_change(lab[1], "leg2")
    time.sleep(WOULD_HAVE_BEGUN_S)
    for node in lab.nodes:
        node.kill_clogd(SIGKILL)
    lab.each(lambda node: node.start_clogd(env=KEPT))
    change.wait(2 * CHANGE_S)
    mirror.ends_on("leg2")


@scenario(disks={"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "4M"}, **NEEDS, timeout=300, tags=TAGS)
def agent_leaves_a_spare_in_the_place_of_a_leg(lab: Lab) -> None:
    """A spare of the parameters takes the place of a leg that fails. Monitors and reloads change nothing then."""
    fill_legs(lab)
    lab.each(lambda node: node.install_agents())
    lab.each(lambda node: node.dm_linear("failing", "leg1"))
    lab.each(lambda node: node.start_clogd(env=KEPT))
    parameters = {"name": NAME, "legs": f"{lab[1].device('leg0')} /dev/mapper/failing", "spares": lab[1].device("leg2"),
                  "log": lab[1].device("log")}

    def all_do(action: str) -> None:
        lab.each(lambda node: node.agent_does("mirror", action, parameters, 2 * CHANGE_S))

    def legs(node: Node) -> list[str]:
        log = log_of(node)
        return [leg["state"] for leg in log["legs"]] if log and not log["degraded"] else []

    all_do("start")
    ClusterMirror(lab, NAME, UUID).wait_in_sync()
    lab.each(lambda node: node.dm_fail("failing"))
    stripes = stripes_for(lab, MIRROR, 4)
    lab.each(lambda node: stripes[node.ident].write(node))
    wait_until(lambda: all(has_leg(node, lab[1].device("leg2")) for node in lab.nodes), "the spare on all nodes", 180)
    lab.each(lambda node: node.dm_undelay("failing", "leg1"))
    spare_is_used = ["in use", "spare", "in use"]
    wait_until(lambda: all(legs(node) == spare_is_used for node in lab.nodes), "all disks to work", CLUSTER_S)
    for action in ("monitor", "reload-agent", "monitor"):
        all_do(action)
    time.sleep(WOULD_HAVE_BEGUN_S)
    assert all(legs(node) == spare_is_used for node in lab.nodes)
    all_do("stop")
    lab.assert_same("leg0", "leg2")


@scenario(**NEEDS, tags=TAGS, default=False)
def agent_does_not_wait_in_the_kernel_for_a_daemon(lab: Lab) -> None:
    """A dead daemon is not the mirror's failure. A stop needs none where nothing is to be written; else it says so."""
    fill_legs(lab)
    lab.each(lambda node: node.install_agents())
    lab.each(lambda node: node.start_clogd())
    node = lab[1]
    parameters = {"name": NAME, "legs": f"{node.device('leg0')} {node.device('leg1')}", "log": node.device("log")}
    node.agent_does("mirror", "start", parameters)
    node.kill_clogd(SIGKILL)
    node.agent_does("mirror", "monitor", parameters)
    node.agent_does("mirror", "stop", parameters, timeout_s=10)
    assert NAME not in node.dm_names()

    node.start_clogd()
    node.agent_does("mirror", "start", parameters)
    node.kill_clogd(SIGKILL)
    writer = node.start(f"dd if=/dev/zero of={MIRROR} bs=4k count=1 oflag=direct")
    result = node.run_agent("mirror", "stop", parameters, timeout_s=10)
    assert result.status == pacemaker.ERROR and "clogd does not run" in result.out + result.err, result
    node.start_clogd()
    writer.wait(60)
    node.agent_does("mirror", "monitor", parameters)
    node.agent_does("mirror", "stop", parameters)
    assert NAME not in node.dm_names()


TESTER = "PATH=$PATH:/usr/sbin timeout 300 ocf-tester -n {name} {parameters} /usr/lib/ocf/resource.d/clogd/{agent}"


@scenario(**NEEDS, timeout=300, tags=TAGS)
def agents_pass_the_tester(lab: Lab) -> None:
    """ocf-tester finds nothing wrong with either agent."""
    node = lab[1]
    node.install_agents()
    parameters = {"name": NAME, "legs": f"'{node.device('leg0')} {node.device('leg1')}'", "log": node.device("log")}

    def passes(agent: str, parameters: dict[str, str]) -> None:
        words = " ".join(f"-o {name}={value}" for name, value in parameters.items())
        result = node.run(TESTER.format(name=agent, parameters=words, agent=agent), 300, check=False)
        assert result.status == 0 and "passed all tests" in result.out, f"{result.out}{result.err}"
        wrong = [line for line in result.out.splitlines() if line.startswith("* rc=")]
        assert not wrong, wrong

    passes("clogd", {"binary": "/usr/sbin/clogd"})
    lab.each(lambda each: each.start_clogd())
    passes("mirror", parameters)
