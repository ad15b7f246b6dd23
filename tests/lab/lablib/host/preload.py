# SPDX-License-Identifier: GPL-2.0-or-later
"""The library that is loaded into User-Mode Linux and its switch. Its sources are in tests/lab/host, and say why."""
import glob
import os
import subprocess

from .rundir import RunDir

SOURCES = os.path.join(os.path.dirname(__file__), "../../host/*.c")


def build_preloaded(rundir: RunDir) -> str:
    """Once a run. Returns its path."""
    library = rundir.file("preloaded.so")
    if not os.path.exists(library):
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, *sorted(glob.glob(SOURCES))], check=True)
    return library
