# SPDX-License-Identifier: GPL-2.0-or-later
"""What is put on a labelled mirror, and what its node lacks: volume groups, swap space, dirty pages, io_uring."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.host.san import San
from lablib.labelled import LabelledMirror, connect_all
from lablib.legs import LEGS, start_daemon, wait_degraded, wait_well
from lablib.node import Node
from lablib.scenario import scenario

ALONE = {"nodes": 1, "corosync": False, "modules": ("dm_zero", "loop"), "disks": {"leg0": "610M", "leg1": "610M", "other": "8M"},
         "memory": "320M", "timeout": 300}
MOUNT = "/run/mirror"
FILE_MB = 256
LEFT_MB = 45        # of the memory are not to be dirty


def begin(lab: Lab, size: str, *options: str) -> LabelledMirror:
    lab[1].run("rm -rf /var/log/legs")
    start_daemon(lab[1], options=" ".join(["--standalone", *options]))
    connect_all(lab)
    mirror = LabelledMirror(lab).create("--size", size, "--nosync")
    wait_well(mirror)
    return mirror


def mount_ext4(node: Node, path: str) -> None:
    node.run(f"mkfs.ext4 -q -E nodiscard {path} && mkdir -p {MOUNT} && mount {path} {MOUNT}", 120)


def meminfo_mb(node: Node, *names: str) -> int:
    lines = [line.split() for line in node.run("cat /proc/meminfo").out.splitlines()]
    return sum(int(words[1]) for words in lines if words[0].rstrip(":") in names) // 1024


@scenario(nodes=1, corosync=False, disks={leg: "32M" for leg in LEGS}, san=San(arrays=(LEGS,), multipath=False),
          timeout=300, tags=("san", "udev", "labelled"))
def group_on_labelled_mirror_is_not_activated(lab: Lab) -> None:
    """LVM's udev rules leave a group on the mirror inactive, so that `down` works. LVM's commands can use it."""
    node = lab[1]
    start_daemon(node, options="--standalone")
    mirror = LabelledMirror(lab, legs=[node.device(leg) for leg in LEGS]).create()
    node.run(f"vgcreate inner {mirror.path} && lvcreate -an -Zn -L 4M -n volume inner && udevadm settle", 120)

    def is_activated_by_a_start() -> bool:
        node.run("vgchange -an inner && udevadm settle && rm -rf /run/lvm/*_online/*", 120)
        mirror.down()
        mirror.up()
        node.run(f"udevadm trigger --action=add {mirror.path} && udevadm settle", 120)
        return "inner-volume" in node.dm_names()

    assert is_activated_by_a_start(), "without clogd's rules, LVM activates the group"
    node.load_udev_rules()
    assert not is_activated_by_a_start()
    mirror.down()
    mirror.up()
    found = node.run("vgchange -ay inner >/dev/null && pvs --noheadings -o pv_name", 120)
    assert found.out.split() == [mirror.path] and "WARNING" not in found.err, found
    assert "inner-volume" in node.dm_names()

    node.run("echo 'devices { ignore_lvm_mirrors = 0 }' >/etc/lvm/lvmlocal.conf")
    assert is_activated_by_a_start(), "the administrator wants mirrors to be treated like other disks"
    node.run("vgchange --setautoactivation n inner", 120)
    assert not is_activated_by_a_start()


@scenario(**ALONE, tags=("memory", "labelled"))
def swap_on_a_mirror_is_named(lab: Lab) -> None:
    """Status and check warn of swap space on the mirror, also in a volume, a file or a loop device, but not of any other."""
    node = lab[1]
    mirror = begin(lab, "16M")

    def assert_named(path: str) -> None:
        node.run(f"mkswap {path} && swapon {path}")
        try:
            wait_until(lambda: node.clogctl_run("check").status == 1, "check warns")
            for result in (node.clogctl_run("check"), node.clogctl_run("status"), node.clogctl_run("status", "data")):
                assert result.status == 1 and f"swapoff {path}" in " ".join(result.out.split()), result
            assert mirror.status(node)["hazards"] == {"swap": path}
        finally:
            node.run(f"swapoff {path}")
        wait_well(mirror)

    node.run(f"mkswap {node.device('other')} && swapon {node.device('other')}")
    assert_named(mirror.path)
    assert_named(node.dm_create("volume", f"0 8192 linear {mirror.path} 2048"))
    node.dm_remove("volume")
    mount_ext4(node, mirror.path)
    node.run(f"dd if=/dev/zero of={MOUNT}/swap bs=1M count=2 && chmod 600 {MOUNT}/swap")
    assert_named(f"{MOUNT}/swap")
    loop = node.run(f"losetup --find --show {MOUNT}/swap").out.strip()
    assert_named(loop)
    node.run(f"losetup --detach {loop} && umount {MOUNT} && swapoff {node.device('other')}")


@scenario(**ALONE, tags=("memory", "labelled"))
def leg_fails_on_a_node_full_of_dirty_pages(lab: Lab) -> None:
    """Nearly all memory is dirty pages of ext4 on the mirror when a leg fails. The leg is dropped, and all gets written."""
    node = lab[1]
    mirror = begin(lab, "600M")     # ext4 starts writing back when half of its free space is dirty
    mount_ext4(node, mirror.path)
    node.run("echo 3 >/proc/sys/vm/drop_caches")
    dirty_mb = min(meminfo_mb(node, "MemFree") - LEFT_MB, FILE_MB)
    settings = node.run("cd /proc/sys/vm && grep . dirty_ratio dirty_background_ratio dirty_writeback_centisecs").out.split()
    # Nothing is written back until the leg has failed.
    node.run("cd /proc/sys/vm && echo 0 >dirty_writeback_centisecs && "
             f"echo {4 * FILE_MB << 20} >dirty_bytes && echo {2 * FILE_MB << 20} >dirty_background_bytes")
    fill = f"yes 0123456789abcde | head -c {dirty_mb}M"
    node.run(f"{fill} >{MOUNT}/file", 120)
    lab.note(f"{meminfo_mb(node, 'Dirty')} of {dirty_mb} MB are dirty, {meminfo_mb(node, 'MemFree')} MB free")
    assert meminfo_mb(node, "Dirty") >= dirty_mb * 9 // 10
    node.dm_fail("dleg0")
    node.run(f"sync {MOUNT}/file && umount {MOUNT}", 180)
    wait_degraded(mirror)
    node.run(f"mount {mirror.path} {MOUNT} && {fill} | cmp - {MOUNT}/file && umount {MOUNT}", 120)
    node.run("; ".join(f"echo {setting.split(':')[1]} >/proc/sys/vm/{setting.split(':')[0]}" for setting in settings))


@scenario(**ALONE, tags=("labelled",))
def status_says_that_io_uring_is_not_in_use(lab: Lab) -> None:
    """In all forms of the status, and in check. It is no fault, so the exit status stays 0."""
    node = lab[1]
    begin(lab, "16M", "--io-uring off")
    for words in (["status"], ["status", "data"], ["check"]):
        result = node.clogctl_run(*words)
        assert result.status == 0 and "io_uring" in result.out, result
        lab.note(result.out)
    assert node.clogctl("status", "--json")["node"]["log_io"] == "threads"
    node.kill_clogd()
    start_daemon(node, options="--standalone")
    assert "io_uring" not in node.clogctl("status") + node.clogctl("status", "data")
