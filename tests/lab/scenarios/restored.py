# SPDX-License-Identifier: GPL-2.0-or-later
"""A whole leg is restored from a backup, as docs/tables.md has it for Pacemaker."""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, wait_until
from lablib.node import Node
from lablib.programs import pacemaker
from lablib.programs.pacemaker import Fencing
from lablib.scenario import scenario
from scenarios.pacemaker import CLUSTER_S, NAME, NEEDS, TAGS, UUID, configuration, set_legs, wait_attached

ROLE = "crm_resource --resource mirror-clone --meta"
FORGET = f"dd if=/dev/zero of={{log}} bs=4096 count=1 && crm_attribute --type crm_config --name clogd-log-{NAME} --delete"


def disable(node: Node) -> None:
    """As `pcs resource disable` does it."""
    node.run(f"{ROLE} --set-parameter target-role --parameter-value Stopped")
    wait_until(lambda: not any(NAME in each.dm_names() for each in node.lab.nodes), "the mirror to be stopped", CLUSTER_S)


def enable(node: Node) -> None:
    node.run(f"{ROLE} --delete-parameter target-role")
    wait_attached(node.lab, [each.ident for each in node.lab.nodes])


@scenario(disks={"leg0": "64M", "leg1": "64M", "backup": "64M", "log": "4M"}, **NEEDS, timeout=300, default=False,
          tags=TAGS)
def whole_leg_is_restored(lab: Lab) -> None:
    """The second leg, which is named first then; and the same one again, whose place and device-set number stay."""
    fill_legs(lab)
    lab.each(lambda node: node.install_agents())
    node = lab[1]
    mirror = ClusterMirror(lab, NAME, UUID)
    leg0, leg1, backup, log = [node.device(disk) for disk in ("leg0", "leg1", "backup", "log")]
    with Fencing(lab) as fencing:
        managers = lab.each(lambda each: each.start_pacemaker(configuration(lab, fencing, leg1, "--replace-legs on")))
        wait_attached(lab, [1, 2, 3])
        mirror.wait_in_sync()
        for _ in range(2):
            disable(node)
            node.run(f"dd if=/dev/urandom of={backup} bs=1M count=64 oflag=direct && "
                     f"dd if={backup} of={leg1} bs=1M iflag=direct oflag=direct")
            set_legs(node, leg1, leg0)
            node.run(FORGET.format(log=log))
            enable(node)
            mirror.wait_in_sync()
            node.run(f"cmp {mirror.path} {backup}")
        assert not fencing.asked, fencing.asked
        pacemaker.end_pacemaker(managers, CLUSTER_S)
    lab.assert_same("leg0", "backup")
    lab.assert_same("leg1", "backup")
