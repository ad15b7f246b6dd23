# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernels that Debian boots on real machines. Their packages are only unpacked, so the host does not boot them."""
import functools
import glob
import os
import pathlib
import re
import shutil

from .cache import made_once, run_tool
from .errors import LabError
from .kernel import NODE_FILES
from .rundir import RunDir

# Not the builds for clouds or for real time, whose names have one more word.
IMAGE_PACKAGE = re.compile(r"^linux-image-((\d+\.\d+)\.\d[-+.\d]*(?:deb[\d.+]+)?-amd64) ", re.MULTILINE)
BOOT_MODULES = ("virtio_pci", "9pnet_virtio", "9p", "virtio_net", "virtio_blk")
BUSYBOX = "/bin/busybox"


@functools.cache
def newest_releases() -> dict[str, str]:
    """For each version that apt offers, such as "6.1", what `uname -r` says in its newest build."""
    found = IMAGE_PACKAGE.findall(run_tool(["apt-cache", "search", "--names-only", "^linux-image-"]))
    found.sort(key=lambda names: [int(number) for number in re.findall(r"\d+", names[0])])
    return {version: release for release, version in found}


class DebianKernel:
    """It is downloaded once a machine, and kept."""

    def __init__(self, version: str, counts_instructions: bool = False) -> None:
        """With `counts_instructions` a node has one emulated processor, and each instruction takes 1 ns on its clock."""
        self.counts_instructions = counts_instructions
        if version not in newest_releases():
            raise LabError(f"apt offers no kernel {version}, but {' and '.join(newest_releases()) or 'none at all'}")
        self.release = newest_releases()[version]
        self._root = made_once(f"linux-image-{self.release}", self._unpack_image)
        self.image = f"{self._root}/boot/vmlinuz-{self.release}"

    @property
    def headers(self) -> str:
        """Where `make` builds a module."""
        return f"{made_once(f'linux-headers-{self.release}', self._unpack_headers)}/usr/src/linux-headers-{self.release}"

    def initramfs(self, rundir: RunDir) -> str:
        """With node/init-qemu; built once a run."""
        archive = rundir.image(f"initramfs-{self.release}")
        if os.path.exists(archive):
            return archive
        tree = pathlib.Path(f"{archive}.d")
        for directory in ("bin", "modules", "proc", "root"):
            (tree / directory).mkdir(parents=True)
        shutil.copy(BUSYBOX, tree / "bin")
        shutil.copy(os.path.join(NODE_FILES, "init-qemu"), tree / "init")
        (tree / "modules-on-host").write_text(f"{self._root}/lib/modules/{self.release}", encoding="utf-8")
        steps = run_tool(["modprobe", "-d", self._root, "-S", self.release, "--show-depends", "-a", *BOOT_MODULES])
        for order, module in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", steps, re.MULTILINE))):
            shutil.copy(module, tree / "modules" / f"{order:02}-{os.path.basename(module)}")
        run_tool(["sh", "-c", f"find . | {BUSYBOX} cpio -o -H newc >{archive}"], str(tree))
        return archive

    def _unpack_image(self, path: str) -> None:
        part = _unpack(path, [f"linux-image-{self.release}"])
        run_tool(["depmod", "-b", part, self.release])
        os.rename(part, path)

    def _unpack_headers(self, path: str) -> None:
        package = f"linux-headers-{self.release}"
        needed = re.findall(r"Depends: (linux-(?:headers|kbuild)-\S+)", run_tool(["apt-cache", "depends", package]))
        part = _unpack(path, [package, *needed])
        makefile = pathlib.Path(part, "usr/src", package, "Makefile")
        makefile.write_text(makefile.read_text(encoding="utf-8").replace("/usr/src/", f"{path}/usr/src/"), encoding="utf-8")
        os.rename(part, path)


def _unpack(path: str, packages: list[str]) -> str:
    """Into a new directory beside `path`. As on a Debian system, lib is a link to usr/lib."""
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    os.makedirs(f"{part}/usr/lib")
    os.symlink("usr/lib", f"{part}/lib")
    run_tool(["apt-get", "download", *packages], part)
    for package in glob.glob(f"{part}/*.deb"):
        run_tool(["bash", "-o", "pipefail", "-c", f"dpkg-deb --fsys-tarfile {package} | tar -x --keep-directory-symlink"], part)
        os.unlink(package)
    return part
