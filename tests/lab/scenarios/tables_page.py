# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedures of the manual for disks that are lost, with disks that have no device any more."""
from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import Stripe, fill_legs
from lablib.host.san import San
from lablib.legs import SOON, ManagedMirror, start_daemons_anew, wait_degraded, wait_well
from lablib.node import Node
from lablib.scenario import scenario

NAME = "mirror-1"
NAMES = "/run/names"    # in place of /dev/disk/by-id, which udev manages
LINKS = {"leg-a": "leg0", "leg-b": "leg1", "leg-c": "leg2", "leg-d": "leg3", "log": "log", "log-2": "log2"}
DISKS = {"leg0": "8M", "leg1": "8M", "leg2": "8M", "leg3": "8M", "log": "1M", "log2": "1M"}
SAN = San(arrays=(("leg1", "log"), ("leg0",)), multipath=False)
START_S = 90


def paths(*names: str) -> list[str]:
    return [f"{NAMES}/{name}" for name in names]


def name_disks(node: Node) -> None:
    links = " && ".join(f"ln -s {node.device(disk)} {NAMES}/{name}" for name, disk in LINKS.items())
    node.run(f"mkdir -p {NAMES} /run/bin && {links} && ln -s {node.lab.binary('clogctl')} /run/bin")


def paste_recipe(lab: Lab) -> None:
    """That of docs/tables.md, without the change of the unit: these nodes have no systemd."""
    recipe = [commands for _, commands in deploy_page.blocks("tables.md", "Load a new table") if "systemctl" not in commands]
    assert len(recipe) == 2, recipe
    for commands in recipe:
        deploy_page.paste(lab, "every", f"PATH=/run/bin:$PATH\n{commands.replace('/dev/disk/by-id', NAMES)}")


def stop(node: Node) -> None:
    """As the unit of docs/tables.md."""
    node.dm_remove_mirror(NAME)
    node.run(f"for way in write read; do dmsetup remove --retry {NAME}-clogd-$way; done", check=False)


@scenario(tags=("san", "manual"), disks=DISKS, san=SAN, modules=("dm_zero",), timeout=600, default=False)
def san_lost_disks_are_replaced_as_documented(lab: Lab) -> None:
    """A leg and the log vanish, and get a new table under a writer. Later the only complete leg vanishes."""
    fill_legs(lab)
    start_daemons_anew(lab, options=SOON)
    lab.each(name_disks)
    mirror = ManagedMirror(lab, NAME, NAME, legs=paths("leg-a", "leg-b"), logdev=f"{NAMES}/log", devices_id=1).create()
    wait_well(mirror)
    stripe = Stripe(mirror.path, 1, 0, 1)
    stripe.write(lab[2])
    writer = stripe.start_write(lab[2], runtime=600)
    lab.each(lambda node: node.log_out(lab.arrays[0]))
    wait_degraded(mirror)
    paste_recipe(lab)
    wait_well(mirror)
    assert writer.stop().error == 0, "a write failed"
    mirror.assert_equal_legs()

    # docs/tables.md, "Start from a restored or outdated leg"
    mirror.legs, mirror.logdev, mirror.devices_id = paths("leg-a", "leg-c"), f"{NAMES}/log-2", 2
    assert lab[1].clogctl_run("leg", NAME, "fail", "2", timeout=60).status == 0
    Stripe(mirror.path, 2, 0, 1).write(lab[1])
    lab.each(stop)
    lab.each(lambda node: node.log_out(lab.arrays[1]))
    refusal = lab[1].clogctl_run(*mirror.table_words(lab[1]), timeout=START_S)
    assert "no leg that has all data is present" in refusal.err, refusal
    mirror.legs, mirror.devices_id = paths("leg-c", "leg-d"), 3
    mirror.create()
    wait_well(mirror)
    stripe.verify(lab[3])
    lab.each(stop)
    lab.assert_same("leg2", "leg3")
