# SPDX-License-Identifier: GPL-2.0-or-later
"""Values and names as administrators type them, given to the real programs."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.legs import ManagedMirror, leg_of, prepare, wait_well
from lablib.node import Node
from lablib.scenario import scenario


def says(node: Node, words: str, status: int, text: str) -> None:
    result = node.clogctl_run(words, timeout=60)
    assert result.status == status and text in result.out + result.err, (words, result)


@scenario(tags=("clogctl",), timeout=120, default=False)
def units_and_names_are_understood(lab: Lab) -> None:
    """Times and rates with units, a leg by its device, and a dead node by its name in Corosync."""
    node = lab[1]
    prepare(lab, options="--fencing on --hold 10min --spare-after 7200 --resync-limit off")
    assert "7200 without a unit means 7200 milliseconds" in node.all_clogd_logs()
    settings = node.clogctl("status", "--json")["node"]["settings"]
    assert (settings["hold_ms"], settings["spare_after_ms"]) == (600_000, 7200), settings
    mirror = ManagedMirror(lab).create()
    mirror.wait_in_sync()
    wait_well(mirror)

    says(node, "log-level warn", 0, "warning")
    says(node, "log-level info", 0, "info")
    says(node, "resync-limit 1.5G", 0, "1536M for all mirrors")
    says(node, "resync-limit 100 MB/s m", 0, "100M for this mirror")
    says(node, "resync-limit off m", 0, "none for this mirror")
    says(node, "resync-limit 100Mb/s", 2, "in bytes with a unit")
    says(node, "watch --interval 2s --until-in-sync", 0, "in sync")
    says(node, "watch --interval 2d", 2, "from 100ms to 1h")

    node.run("ln -sf /dev/mapper/dleg1 /run/second-leg")
    says(node, f"leg m fail {node.device('leg1')}", 1, "its legs are 1 (/dev/mapper/dleg0), 2 (/dev/mapper/dleg1)")
    says(node, f"leg m fail {node.device('log')}", 2, "is the log device")
    says(node, "leg m fail /dev/null", 2, "neither a block device nor the number of a leg")
    says(node, "leg m fail /run/second-leg", 0, "leg 2 of m is out of use on all nodes")
    # It keeps its number while the live table lacks it.
    says(lab[2], "leg m return dleg1", 0, "leg 2 of m is in use again")
    wait_well(mirror)
    says(node, "leg m fail /dev/mapper/dleg0", 0, "leg 1 of m is out of use on all nodes")
    says(node, "leg m fail /run/second-leg", 1, "leg 2 stays as it is")
    says(node, "leg m return /dev/mapper/dleg0", 0, "leg 1 of m is in use again")
    wait_well(mirror)
    assert leg_of(mirror, node, 1)["state"] == "in use"

    lab[3].fio(mirror.path, rw="randwrite", runtime=1)
    lab[3].power_off()
    wait_until(lambda: mirror.status(node)["waits_for_fencing"], "node 3 is waited for")
    says(node, "fenced node", 2, "the nodes are 1 (node1), 2 (node2), 3 (node3)")
    says(node, "fenced node3", 0, "node 3 counts as fenced")
