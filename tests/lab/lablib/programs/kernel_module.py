# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernel modules dm-log-clogd and dm-clogd (module/), built for the lab's nodes.

User-Mode Linux has no package of headers. Its sources, of the very same version and with its own configuration, are
prepared once a machine, and kept.
"""
import contextlib
import glob
import gzip
import os
import shutil
import subprocess
from typing import Callable, Iterator, Sequence

from ..host.cache import made_once, run_tool
from ..host.errors import LabError
from ..host.kernel import LAB_FILES
from ..host.uml import KERNEL_TREE, MODULE_TREES, PACKAGED_KERNEL

SOURCE = os.path.join(LAB_FILES, "..", "..", "module")
TOOLS = ("flex", "bison", "bc")
# Of no use for the nodes, and most of the sources.
LEFT_OUT = ("*/drivers/gpu/*.[ch]", "*/drivers/net/*/*.c", "*/drivers/staging/*.[ch]", "*/sound/*.c", "*.dts*", "*.rst")


def kernel_version() -> str:
    return subprocess.run([PACKAGED_KERNEL, "--version"], capture_output=True, text=True, check=True).stdout.strip()


def _configuration(version: str) -> bytes:
    """As the kernel's module `configs` has it."""
    with open(f"{MODULE_TREES}/{version}/kernel/kernel/configs.ko", "rb") as module:
        content = module.read()
    return gzip.decompress(content[content.index(b"IKCFG_ST") + 8:content.index(b"IKCFG_ED")])


def build_from_sources(path: str, build: Callable[[str], object]) -> None:
    """Fetches the nodes' kernel with its configuration, has `build` work in its directory, and moves that to `path`."""
    missing = [tool for tool in TOOLS if not shutil.which(tool)]
    if missing:
        raise LabError(f"to build a kernel module, run 'scripts/deps test' first; missing: {' '.join(missing)}")
    version = kernel_version()
    package = f"linux-source-{version.rpartition('.')[0]}"
    part = path + ".part"
    shutil.rmtree(part, ignore_errors=True)
    os.makedirs(part)
    run_tool(["apt-get", "download", f"{package}={version}-*"], part)
    run_tool(["dpkg-deb", "-x", *glob.glob(f"{package}_*.deb", root_dir=part), "."], part)
    run_tool(["tar", "-xf", f"usr/src/{package}.tar.xz", *(f"--exclude={pattern}" for pattern in LEFT_OUT)], part)
    source = os.path.join(part, package)
    with open(os.path.join(source, ".config"), "wb") as config:
        config.write(_configuration(version))
    build(source)
    os.rename(source, path)
    shutil.rmtree(part)


def _prepare(path: str) -> None:
    build_from_sources(path, lambda source: run_tool(["make", "ARCH=um", "olddefconfig", "modules_prepare"], source))


def build_module(lab, source: str = SOURCE, name: str = "dm-log-clogd") -> str:
    """Where the module is; built once a run. Other sources need another name."""
    if lab.linux:
        name += f"-{lab.linux.release}"
    module = lab.rundir.file(f"{name}.ko")
    if not os.path.exists(module):
        work = lab.rundir.file(name)
        shutil.copytree(source, work, dirs_exist_ok=True)
        if lab.linux:
            # Type information would need pahole.
            run_tool(["make", "CONFIG_DEBUG_INFO_BTF_MODULES=", f"M={work}", "modules"], lab.linux.headers)
        else:
            # The kernel was built elsewhere: nobody here knows its symbols.
            run_tool(["make", "ARCH=um", "KBUILD_MODPOST_WARN=1", f"M={work}", "modules"],
                     KERNEL_TREE or made_once(f"linux-{kernel_version()}", _prepare))
        os.rename(os.path.join(work, "dm-log-clogd.ko"), module)
    return module


def _load(lab, nodes: Sequence, name: str, path: str) -> None:
    lab.each(lambda node: node.run(f"grep -q ^{name} /proc/modules || insmod {path}"), nodes)


def _unload(lab, nodes: Sequence, name: str) -> None:
    lab.each(lambda node: node.run(f"! grep -q ^{name} /proc/modules || rmmod {name}"), nodes)


def load_target(lab, nodes: Sequence) -> None:
    """Loads dm-clogd, with which labelled mirrors get the own target."""
    _load(lab, nodes, "dm_clogd", os.path.join(build_module(lab).removesuffix(".ko"), "dm-clogd.ko"))


def unload_target(lab, nodes: Sequence) -> None:
    _unload(lab, nodes, "dm_clogd")


def load_module(lab, nodes: Sequence) -> None:
    """Where it is not loaded yet."""
    _load(lab, nodes, "dm_log_clogd", build_module(lab))


def unload_module(lab, nodes: Sequence) -> None:
    """Where it is loaded."""
    _unload(lab, nodes, "dm_log_clogd")


@contextlib.contextmanager
def module_loaded(lab, nodes: Sequence | None = None) -> Iterator[None]:
    """On these nodes (all by default) until the mirrors with such a log are removed, which is the caller's."""
    nodes = list(nodes or lab.nodes)
    load_module(lab, nodes)
    yield
    unload_module(lab, [node for node in nodes if node.is_up])
