# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/migrate.md, pasted: data moves to a mirror from Cluster MD and from LVM's RAID 1."""
from lablib import deploy_page
from lablib.cluster import Lab
from lablib.clustered import Stripe, wait_until
from lablib.labelled import LabelledMirror, connect_all, must
from lablib.legs import SOON, lasting_state, start_daemons_anew
from lablib.load import VerifiedLoad, await_more_writes, stop_loads
from lablib.programs.gfs2 import CLUSTER
from lablib.scenario import scenario

DISKS = {"leg0": "48M", "leg1": "48M", "old0": "32M", "old1": "32M"}
LINKS = {"leg-a": "leg0", "leg-b": "leg1", "old-a": "old0", "old-b": "old1"}
OLD = "/dev/mapper/dold0 /dev/mapper/dold1"
TAGS = ("manual", "labelled")


def begin(lab: Lab) -> LabelledMirror:
    """Returns the mirror that the page will create."""
    connect_all(lab, list(DISKS))
    start_daemons_anew(lab, lasting_state, f"{SOON} --fencing on")
    return LabelledMirror(lab)


def paste(lab: Lab, heading: str, block: int) -> None:
    where, commands = deploy_page.blocks("migrate.md", heading)[block]
    for name, disk in LINKS.items():
        commands = commands.replace(f"/dev/disk/by-id/{name}", f"/dev/mapper/d{disk}")
    deploy_page.paste(lab, where, commands.replace("clogctl ", f"{lab.binary('clogctl')} "))


@scenario(tags=TAGS, disks=DISKS, modules=("dm_zero", "dlm", "raid1", "md_cluster"), timeout=300)
def data_moves_from_cluster_md(lab: Lab) -> None:
    """All nodes write during both copies, and the array can be stopped afterwards."""
    mirror = begin(lab)
    lab.each(lambda node: node.start_dlm())
    lab[1].run("mdadm --create /dev/md0 --run --quiet --metadata=1.2 --level=1 --raid-devices=2 --bitmap=clustered "
               f"--home-cluster={CLUSTER} --assume-clean {OLD}")
    for node in lab.nodes[1:]:
        node.run(f"mdadm --assemble --quiet /dev/md0 {OLD}")
    Stripe("/dev/md0", 0, 0, 4).write(lab[2])
    paste(lab, "From Cluster MD", 0)
    loads = [VerifiedLoad(node, mirror.path, 8 + node.ident, 1, rate_iops=20).start() for node in lab.nodes]
    paste(lab, "From Cluster MD", 1)
    mirror.wait_fine(lab[1], lambda status: "md0" not in status, "the status names only the new disks")
    paste(lab, "From Cluster MD", 2)
    await_more_writes(loads, 10)
    stop_loads(loads)
    mirror.down()
    mirror.up()
    lab.each(Stripe(mirror.path, 0, 0, 4).verify)
    must(lab[1], "verify", mirror.name)
    mirror.down()
    lab.power_off()


@scenario(tags=TAGS, disks=DISKS, modules=("dm_zero", "dm_raid", "raid1"), timeout=300)
def data_moves_from_lvm_raid(lab: Lab) -> None:
    """The volume is written all the time."""
    node, volume = lab[1], "/dev/mapper/vg-volume"
    mirror = begin(lab)
    node.prepare_lvm('devices { global_filter = ["r|^/dev/ubd|"] }\n')
    node.lvm(f"vgcreate vg {OLD} && lvcreate --type raid1 -m 1 -L 16M -n volume vg")
    stripe = Stripe(volume, 0, 0, 4)
    stripe.write(node)
    loads = [VerifiedLoad(node, volume, 8, 1, rate_iops=20).start()]
    for block in range(2):
        wait_until(lambda: "100" in node.lvm("lvs --noheadings -o sync_percent vg/volume").out, "all images are in sync")
        paste(lab, "From LVM's RAID 1", block)
    await_more_writes(loads, 10)
    stop_loads(loads)
    assert node.lvm("vgs --noheadings -o pv_name vg").out.split() == [mirror.path]
    stripe.verify(node)
    node.lvm("vgchange -an vg")
    must(node, "verify", mirror.name)
    mirror.down()
    lab.power_off()
