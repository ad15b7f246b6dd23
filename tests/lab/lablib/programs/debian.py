# SPDX-License-Identifier: GPL-2.0-or-later
"""Whole Debian systems as nodes: systemd, udev, packages, nothing of the host's but clogd as it was built.

With User-Mode Linux all nodes share one tree of files below a layer of their own (node/init-debian). With QEMU each has a copy
of a disk, on which a kernel is installed too. Both are made once a machine, and kept.
"""
import os
import pathlib
import shutil
from typing import Sequence

from ..host.cache import RELEASE, building_in, made_once, run_tool
from ..host.debian_kernel import DebianKernel
from ..host.kernel import NODE_FILES

BASE = "systemd,systemd-sysv,dbus,udev,kmod,iproute2,procps"
PACKAGES = ("dmsetup", "corosync", "pacemaker", "pacemaker-cli-utils", "resource-agents", "crmsh", "pcs",
            "dlm-controld", "gfs2-utils", "lvm2", "lvm2-lockd", "e2fsprogs", "fio",
            "libroaring0", "liburing2", "libmnl0", "libjson-c5")
# Started by a scenario, or by Pacemaker.
SERVICES = ("corosync", "pacemaker", "pcsd", "pcsd-ruby", "logd", "dlm", "lvmlockd", "lvmlocks")
# What a cluster on a SAN has besides, and its services.
SAN_PACKAGES = ("open-iscsi", "multipath-tools", "corosync-qdevice", "corosync-qnetd", "sbd", "fence-agents")
SAN_SERVICES = ("iscsid", "open-iscsi", "multipathd", "multipathd.socket", "corosync-qdevice", "corosync-qnetd", "sbd")
# What is installed must not be started in the tree.
FORBID_SERVICES = "#!/bin/sh\nexit 101\n"
MEMORY = "768M"
MODULES = ("overlay", "dlm", "gfs2")
SYSTEM_DISK_SIZE = "4G"
# With all drivers, update-initramfs would take an emulated node many minutes.
INITRAMFS_MODULES = ("virtio_pci", "virtio_blk", "ext4", "crc32c_generic")
INSTALL = "cp -r {root}/. / && systemctl daemon-reload"


def install_clogd(lab) -> None:
    """What `make install` installs, on all nodes, and the lab's fence agent."""
    root = lab.rundir.file("root")
    with building_in(lab.build):
        run_tool(["make", "-C", lab.build, "install", "prefix=/usr", f"DESTDIR={root}"])
    lab.each(lambda node: node.run(INSTALL.format(root=root)))
    install_fence_agent(lab)


def install_fence_agent(lab) -> None:
    # The nodes see the run's directory, not the checkout.
    copy = shutil.copy(os.path.join(NODE_FILES, "fence_lab"), lab.rundir.file("fence_lab"))
    lab.each(lambda node: node.run(f"install -m 755 {copy} /usr/sbin"))


def start_cluster(lab, services: str = "corosync pacemaker") -> None:
    """As systemd starts them."""
    lab.each(lambda node: node.run(f"{node.configure_corosync(lab.node_count)}systemctl start {services}", 120))


def tree() -> str:
    """Where the tree is; makes it where it is missing, in some minutes, with root and a network."""
    return made_once(f"{RELEASE}-2", _make)


def san_tree() -> str:
    """The same with the packages for a SAN."""
    def make(path: str) -> None:
        part = path + ".part"
        shutil.rmtree(part, ignore_errors=True)
        run_tool(["cp", "-a", tree(), part])
        run_tool(["chroot", part, "apt-get", "-q", "update"])
        _install(part, SAN_PACKAGES)
        run_tool(["chroot", part, "systemctl", "disable", *SAN_SERVICES])
        os.rename(part, path)

    return made_once(f"{RELEASE}-2-san", make)


def system_disk(linux: DebianKernel) -> str:
    """Where the image of a root file system is, with that kernel, its headers and DKMS; made like the tree."""
    return made_once(f"{RELEASE}-2-{linux.release}.disk", lambda path: _make_disk(path, linux))


def package_source() -> str:
    """Where the host has its packages from."""
    targets = run_tool(["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages"])
    sources = [line.split()[0] for line in targets.splitlines() if line.split()[1:] == [RELEASE]]
    return sources[0]


def _make(path: str) -> None:
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    run_tool(["debootstrap", "--variant=minbase", f"--include={BASE}", RELEASE, part, package_source()])
    _install(part, PACKAGES)
    run_tool(["chroot", part, "systemctl", "disable", *SERVICES])
    os.rename(part, path)


def _install(root: str, packages: Sequence[str]) -> None:
    policy = pathlib.Path(root, "usr/sbin/policy-rc.d")
    policy.write_text(FORBID_SERVICES, encoding="utf-8")
    policy.chmod(0o755)
    run_tool(["chroot", root, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-q", "-y", "--no-install-recommends",
              "install", *packages])
    policy.unlink()


def _make_disk(path: str, linux: DebianKernel) -> None:
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    run_tool(["cp", "-a", tree(), part])
    # The newest kernels are among the updates, which debootstrap leaves out.
    sources = run_tool(["apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) main", "Created-By: Packages",
                        "Origin: Debian", "Component: main"])
    pathlib.Path(part, "etc/apt/sources.list").write_text(sources, encoding="utf-8")
    run_tool(["chroot", part, "apt-get", "-q", "update"])
    _install(part, ["initramfs-tools", "zstd", "dkms"])
    pathlib.Path(part, "etc/initramfs-tools/conf.d/lab").write_text("MODULES=list\nRESUME=none\n", encoding="utf-8")
    pathlib.Path(part, "etc/initramfs-tools/modules").write_text("\n".join([*INITRAMFS_MODULES, ""]), encoding="utf-8")
    _install(part, [f"linux-image-{linux.release}", f"linux-headers-{linux.release}"])
    run_tool(["chroot", part, "apt-get", "clean"])
    os.mkdir(os.path.join(part, "lab"))
    run_tool(["mkfs.ext4", "-qF", "-d", part, path + ".new", SYSTEM_DISK_SIZE])
    os.rename(path + ".new", path)
    shutil.rmtree(part)
