# SPDX-License-Identifier: GPL-2.0-or-later
"""What udev, LVM, MD and kpartx see of a mirror, its disks and its internal devices, on a SAN."""
import os
import re
import struct

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.deploy_page import PAGE
from lablib.host.san import San, wwn
from lablib.legs import ManagedMirror, helpers, start_daemon, wait_well
from lablib.node import Node
from lablib.programs.initiator import PROJECT_RULES
from lablib.scenario import scenario

NEEDS = {"nodes": 1, "corosync": False, "disks": {"leg0": "32M", "leg1": "32M", "spare": "32M", "log": "4M"},
         "modules": ("raid1",), "timeout": 300, "tags": ("san", "udev")}
ARRAYS = (("leg0", "log", "leg1", "spare"),)
TOOL = os.path.join(PROJECT_RULES, "clogd-disks")
PARTITION_MB = 8
PARTITIONS = ("fs", "pv", "md")
LINUX_PARTITION = 0x83
CONTENT_LINKS = ("by-uuid", "by-label", "by-partuuid", "lvm-pv-uuid")
# Those of clogd.service.
CAPABILITIES = "-all,+sys_admin,+net_admin,+ipc_lock,+sys_resource,+mknod,+sys_nice"


def settled(node: Node, command: str = "true") -> str:
    return node.run(f"set -e\n{command}\nudevadm settle", 120).out


def start_mirror(mirror: ManagedMirror, node: Node) -> None:
    """With udev, as the mirror's unit does."""
    node.run(f"dmsetup create {mirror.name} --table '{node.clogctl(*mirror.table_words(node)).strip()}'", 60)


def stop_mirror(mirror: ManagedMirror, node: Node) -> None:
    wait_well(mirror)
    settled(node, f"dmsetup remove --retry {mirror.name}")


def san_mirror(lab: Lab) -> ManagedMirror:
    start_daemon(lab[1], options="--standalone")
    return ManagedMirror(lab, legs=[lab[1].device("leg0"), lab[1].device("leg1")], spares=[lab[1].device("spare")])


def rediscover(lab: Lab) -> None:
    """udev finds the disks as at a boot, without a mirror, and under other numbers."""
    node, array = lab[1], lab.arrays[0]
    settled(node, "multipath -F" if lab.san.multipath else "true")
    node.log_out(array)
    array.export(*array.luns[1:], array.luns[0])
    node.log_in(array)


def claims(node: Node) -> dict[str, list[str]]:
    """The links that come from a device's contents, by device; also those that another device has won."""
    found = {}
    for entry in node.run("udevadm info --export-db").out.split("\n\n"):
        lines = entry.splitlines()
        if links := [line[3:] for line in lines if line.startswith("S: ") and any(kind in line for kind in CONTENT_LINKS)]:
            found[next(line[3:] for line in lines if line.startswith("N: "))] = links
    return found


def kernel_name(node: Node, path: str) -> str:
    return os.path.basename(node.run(f"readlink -e {path}").out.strip())


def properties(node: Node, path: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in node.run(f"udevadm info --query=property {path}").out.splitlines())


def own_names(node: Node, path: str) -> set[str]:
    return {link for link in properties(node, path)["DEVLINKS"].split() if not any(kind in link for kind in CONTENT_LINKS)}


def partition_table() -> bytes:
    """A master boot record."""
    entries = b"".join(struct.pack("<4xB3xII", LINUX_PARTITION, (1 + index * PARTITION_MB) * SECTORS_PER_MB,
                                   PARTITION_MB * SECTORS_PER_MB) for index in range(len(PARTITIONS)))
    return (bytes(440) + b"disk\0\0" + entries).ljust(510, b"\0") + b"\x55\xaa"


def fill_partitions(node: Node, path: str) -> None:
    """A file system, a volume group and an MD array; udev does not see them being made."""
    for index, name in enumerate(PARTITIONS):
        table = f"0 {PARTITION_MB * SECTORS_PER_MB} linear {path} {(1 + index * PARTITION_MB) * SECTORS_PER_MB}"
        node.run(f"dmsetup create --noudevrules --verifyudev {name} --table '{table}'")
    settled(node, "mkfs.ext4 -q -L data /dev/mapper/fs\n"
                  "vgcreate -s 1M inner /dev/mapper/pv && lvcreate -an -Zn -L 1M -n volume inner\n"
                  "mdadm --create /dev/md0 --run --force --level 1 --raid-devices 1 /dev/mapper/md")
    settled(node, "mdadm --stop /dev/md0")
    settled(node, f"dmsetup remove --retry {' '.join(PARTITIONS)}; rm -rf /run/lvm/*_online")


def activated(node: Node) -> set[str]:
    """What has started by itself on the disks."""
    uuids = node.run("dmsetup info -c --noheadings -o uuid").out.split()
    return ({"lvm" for uuid in uuids if uuid.startswith("LVM-") and not uuid.endswith("-clogd")} |
            {"kpartx" for uuid in uuids if uuid.startswith("part")} |
            {"md" for line in node.run("cat /proc/mdstat").out.splitlines() if line.startswith("md")})


@scenario(**NEEDS, san=San(arrays=ARRAYS))
def multipath_legs_are_hidden(lab: Lab) -> None:
    """Only the mirror has the links of its file system, also before it starts; a released disk gets them back."""
    check_file_system_is_hidden(lab)


@scenario(**NEEDS, san=San(arrays=ARRAYS, multipath=False), default=False)
def plain_legs_are_hidden(lab: Lab) -> None:
    """The same without multipath."""
    check_file_system_is_hidden(lab)


def check_file_system_is_hidden(lab: Lab) -> None:
    node = lab[1]
    leg, label = node.device("leg0"), "/dev/disk/by-label/data"
    mirror = san_mirror(lab)
    settled(node, f"mkfs.ext4 -q -L data {leg}")
    start_mirror(mirror, node)
    stop_mirror(mirror, node)
    rediscover(lab)
    assert {kernel_name(node, path) for path in mirror.legs} <= set(claims(node)), "without the rules, both legs have the links"

    node.load_udev_rules()
    names = own_names(node, leg)
    start_mirror(mirror, node)
    assert kernel_name(node, label) == kernel_name(node, mirror.path)
    settled(node)
    assert list(claims(node)) == [kernel_name(node, mirror.path)], claims(node)
    assert own_names(node, leg) == names
    listed = node.run(f"{TOOL} list").out
    assert all(wwn(disk) in listed for disk in ARRAYS[0]), listed
    assert "is active" in node.run(f"{TOOL} release m", check=False).err
    assert "an active mirror uses" in node.run(f"{TOOL} release {leg}", check=False).err

    stop_mirror(mirror, node)
    rediscover(lab)
    assert not claims(node), claims(node)
    seen = properties(node, leg)
    assert seen["ID_FS_TYPE"] == "clogd_member" and ":systemd:" in seen["TAGS"] and seen.get("SYSTEMD_READY") != "0", seen

    lab.note(settled(node, f"{TOOL} release {leg}").strip())
    assert kernel_name(node, label) == kernel_name(node, leg)
    assert kernel_name(node, node.device("leg1")) not in claims(node)


@scenario(**NEEDS, san=San(arrays=ARRAYS), default=False)
def partitions_of_multipath_legs_are_hidden(lab: Lab) -> None:
    """No partition map, volume group or MD array starts from a leg, until the leg is released."""
    check_partitions_are_hidden(lab, {"kpartx", "lvm", "md"})


@scenario(**NEEDS, san=San(arrays=ARRAYS, multipath=False), default=False)
def partitions_of_plain_legs_are_hidden(lab: Lab) -> None:
    """The same without multipath, where the kernel makes the partitions."""
    check_partitions_are_hidden(lab, {"lvm", "md"})


def check_partitions_are_hidden(lab: Lab, unless_hidden: set[str]) -> None:
    node = lab[1]
    node.load_udev_rules()
    mirror = san_mirror(lab)
    start_mirror(mirror, node)
    wait_well(mirror)
    fill_partitions(node, mirror.path)
    stop_mirror(mirror, node)
    for leg in ("leg0", "leg1"):
        lab.disks.write(leg, 0, partition_table())
    rediscover(lab)
    assert not activated(node) and not claims(node), (activated(node), claims(node))

    # One copy only: LVM refuses a group that it sees twice.
    lab.disks.write("leg1", 0, bytes(2 * PARTITION_MB << 20))
    settled(node, f"{TOOL} release m")
    if not lab.san.multipath:
        rediscover(lab)
    wait_until(lambda: activated(node) == unless_hidden, f"{unless_hidden} to start from the released disk")
    node.power_off()


@scenario(**NEEDS, san=San(arrays=ARRAYS), default=False)
def volume_legs_are_hidden(lab: Lab) -> None:
    """Legs that are logical volumes keep their names and lose the file system's links; their group is not hidden."""
    node = lab[1]
    node.load_udev_rules()
    start_daemon(node, options="--standalone")
    settled(node, f"vgcreate vg {node.device('leg0')} {node.device('leg1')}\n"
                  "lvcreate -L 16M -n a vg && lvcreate -L 16M -n b vg && lvcreate -L 4M -n log vg\n"
                  "mkfs.ext4 -q -L data /dev/vg/a")
    mirror = ManagedMirror(lab, legs=["/dev/vg/a", "/dev/vg/b"], logdev="/dev/vg/log")
    start_mirror(mirror, node)
    assert kernel_name(node, "/dev/disk/by-label/data") == kernel_name(node, mirror.path)
    stop_mirror(mirror, node)
    settled(node, "vgchange -an vg && vgchange -ay vg")
    assert all(properties(node, leg)["ID_FS_TYPE"] == "clogd_member" for leg in mirror.legs)
    assert not [link for links in claims(node).values() for link in links if "lvm-pv-uuid" not in link], claims(node)
    assert properties(node, node.device("leg0"))["ID_FS_TYPE"] == "LVM2_member"


@scenario(**NEEDS, san=San(arrays=ARRAYS), default=False)
def group_on_split_mirror_is_seen_once(lab: Lab) -> None:
    """LVM, blkid and udev skip the internal devices, also after clogd has resumed one."""
    node = lab[1]
    mirror = san_mirror(lab)
    start_mirror(mirror, node)
    wait_well(mirror)
    # The filter of docs/lvm.md.
    legs = ", ".join(f'"r|{wwn(disk)}|"' for disk in ARRAYS[0])
    settled(node, f"echo 'devices {{ ignore_lvm_mirrors = 0 global_filter = [{legs}] }}' >/etc/lvm/lvmlocal.conf\n"
                  f"vgcreate inner {mirror.path} && lvcreate -an -Zn -L 4M -n volume inner")
    node.clogctl("leg", mirror.name, "fail", "2")
    internal = [f"{mirror.path}-clogd-{way}" for way in ("read", "write")]
    # What the daemon runs when a kernel has to look for resync work again.
    wait_until(lambda: node.run(f"{lab.binary('clogd')} --device-helper suspend-resume {mirror.uuid}", check=False).status == 0,
               "a suspend and resume of the internal mirror")
    settled(node)
    faults = [f"udev has probed {path}" for path in internal if "ID_FS_TYPE" in properties(node, path)]
    faults += [f"blkid shows {path}" for path in internal if path in node.run("blkid -c /dev/null").out]
    found = node.run("pvs --noheadings -o pv_name")
    assert not faults and found.out.split() == [mirror.path] and "WARNING" not in found.err, (faults, found)
    settled(node, "vgchange -ay inner && vgchange -an inner")
    page = (PAGE.parent / "tables.md").read_text(encoding="utf-8").replace("mirror-1", mirror.name).replace("$$", "$")
    for may_fail, command in re.findall(r"^ExecStop=(-?)(.*)", page, re.M):
        node.run(command, check=not may_fail)
    assert not helpers(node), "the unit of docs/tables.md has left devices that hold the legs"


@scenario(**NEEDS, san=San(arrays=ARRAYS), default=False)
def mirror_of_another_user_is_read(lab: Lab) -> None:
    """With the capabilities of its unit, clogd reads a mirror whose device node only another user may open."""
    node = lab[1]
    mirror = san_mirror(lab)
    start_mirror(mirror, node)
    wait_well(mirror)
    settled(node)
    as_unit = f"setpriv --bounding-set {CAPABILITIES}"
    node.run(f"chown nobody: {mirror.path} && chmod 600 {mirror.path}")
    assert "Permission denied" in node.run(f"{as_unit} head -c 1 {mirror.path}", check=False).err
    node.run(f"{as_unit} {lab.binary('clogd')} --device-helper wake {mirror.uuid}")
    assert not node.run("find /dev -maxdepth 1 -name 'clogd-node-*'").out
