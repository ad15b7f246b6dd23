# SPDX-License-Identifier: GPL-2.0-or-later
"""The program that writes and verifies parts of a device on a node (node/stripe.c)."""
import os
import subprocess
import threading

from ..host.kernel import NODE_FILES
from ..host.rundir import RunDir

DEPTH = 8                       # writes that are under way at most
PATTERN_BASE = 0xc0de0000

_building = threading.Lock()


def node_program(rundir: RunDir, name: str, is_library: bool = False) -> str:
    """One of node/*.c. It is built once a run; a program is static, so that it starts fast."""
    program = rundir.file(name)
    with _building:
        if not os.path.exists(program):
            linking = ["-shared", "-fPIC", "-fno-builtin"] if is_library else ["-static"]
            subprocess.run(["cc", "-O2", *linking, "-o", program, os.path.join(NODE_FILES, f"{name}.c")], check=True)
    return program


def stripe_command(rundir: RunDir, action: str, path: str, offset_mb: int, size_mb: int, number: int) -> str:
    return f"{node_program(rundir, 'stripe')} {action} {path} {offset_mb} {size_mb} {PATTERN_BASE + number}"
