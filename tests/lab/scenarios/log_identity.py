# SPDX-License-Identifier: GPL-2.0-or-later
"""The log device vanishes or gets another number while no daemon runs, so the kernel's reconnect names a dead device."""
from lablib.cluster import Lab
from lablib.clustered import Stripe, fill_legs
from lablib.host.san import Array, San
from lablib.legs import LEGS, SOON, ManagedMirror, start_daemon, start_daemons_anew, wait_well
from lablib.node import Node
from lablib.scenario import scenario

OPTIONS = f"--standalone {SOON}"
WITHOUT_DEVICE = "continues without a log device"


def lose_daemon_and_array(node: Node, array: Array) -> None:
    # udev reads the mirror after each new table. That read needs the daemon, and log_out() waits for udev.
    node.run("udevadm settle")
    node.kill_clogd()
    node.log_out(array)


@scenario(nodes=1, corosync=False, disks={"leg0": "16M", "leg1": "16M", "log": "1M"}, modules=("dm_zero",),
          tags=("san", "legs", "identity"), timeout=200, san=San(arrays=(("log",), LEGS), multipath=False), default=False)
def san_log_device_changes_without_daemon(lab: Lab) -> None:
    """A new daemon opens the log device under its new number. If it is absent, writes go on with the log in memory."""
    fill_legs(lab)
    node, array = lab[1], lab.arrays[0]
    start_daemons_anew(lab, options=OPTIONS)
    mirror = ManagedMirror(lab, legs=[node.device(leg) for leg in LEGS])
    number = node.run(f"stat --dereference --format %Hr:%Lr {node.device('log')}").out.strip()
    node.dm_create(mirror.name, node.clogctl(*mirror.table_words(node)).strip().replace(node.device("log"), number))
    wait_well(mirror)
    stripes = [Stripe(mirror.path, index, index, 1) for index in range(2)]

    lose_daemon_and_array(node, array)
    node.log_in(array)
    assert node.run(f"stat --dereference --format %Hr:%Lr {node.device('log')}").out.strip() != number, "this proves nothing"
    start_daemon(node, options=OPTIONS)
    assert not stripes[0].start_write(node).wait(60).error, "an I/O error"
    wait_well(mirror)
    lab.note(node.clogd_log())
    assert WITHOUT_DEVICE not in node.clogd_log()

    lose_daemon_and_array(node, array)
    start_daemon(node, options=OPTIONS)
    assert not stripes[1].start_write(node).wait(60).error, "an I/O error"
    lab.note(node.clogd_log() + node.clogctl_run("status").out)
    assert mirror.status(node)["log_device"]["in_memory"]
    node.log_in(array)
    wait_well(mirror)
    for stripe in stripes:
        stripe.verify(node)
    mirror.end()
