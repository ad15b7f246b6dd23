# SPDX-License-Identifier: GPL-2.0-or-later
"""A release before 1.0 cannot run beside today's programs, but its mirrors still open (docs/upgrade.md)."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.labelled import DATA_OFFSET, MB, connect_all, disconnect_all
from lablib.legs import LEGS, SOON, lasting_state, start_daemon
from lablib.node import Node
from lablib.programs.released import BEFORE_1_0, TODAY, released
from lablib.scenario import scenario
from scenarios.log_copies import assert_equal, boot, has_log_on_legs
from scenarios.upgrade_labelled import UPGRADE, begin_with


def use_version(lab: Lab, version: str) -> None:
    for node in lab.nodes:
        node.version = version


@scenario(**UPGRADE, variants={"a-stop": {"crashes": False}, "a-power-failure": {"crashes": True}})
def mirror_from_before_1_0_starts_after(lab: Lab, crashes: bool) -> None:
    """It has all its data and equal legs. Its log moves from the first leg to all, so that it can start without that leg."""
    released(BEFORE_1_0)
    mirror = begin_with(lab, BEFORE_1_0)
    assert not mirror.status(lab[1])["log_device"].get("on_legs")
    mirror.write(lab[2])
    if crashes:
        last = mirror.written[-1]
        lab[3].start(f"while dd if={mirror.path} of={mirror.path} bs=1M count=1 skip={last.offset_mb} seek={last.offset_mb} "
                     "iflag=direct oflag=direct; do sleep 0.5; done")
        wait_until(lambda: any(mark["node"] == 3 for mark in mirror.status(lab[1])["marked"]), "node 3 has dirty regions")
        lab.power_off()
        lab.disks.write("leg1", MB + DATA_OFFSET + last.offset_mb * MB, bytes(4096))    # as if a write was cut short
        use_version(lab, TODAY)
        boot(lab, LEGS)
    else:
        mirror.down()
        lab.each(Node.check_clogd)
        use_version(lab, TODAY)
        lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    mirror.up()
    wait_until(lambda: has_log_on_legs(mirror), "the log is on all legs", 60)
    mirror.wait_complete()
    mirror.write(lab[3])
    assert_equal(mirror)

    disconnect_all(lab, "leg0")
    mirror.up()
    mirror.write(lab[1])
    wait_until(lambda: has_log_on_legs(mirror), "the second leg has the log")
    connect_all(lab, ["leg0"])
    mirror.wait_complete()
    assert_equal(mirror)
