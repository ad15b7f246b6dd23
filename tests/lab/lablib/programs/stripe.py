# SPDX-License-Identifier: GPL-2.0-or-later
"""The program that writes and verifies parts of a device on a node (node/stripe.c)."""
import os
import subprocess
import threading

from ..host.rundir import RunDir
from ..host.uml import NODE_FILES

DEPTH = 8                       # writes that are under way at most
PATTERN_BASE = 0xc0de0000

_building = threading.Lock()


def stripe_command(rundir: RunDir, action: str, path: str, offset_mb: int, size_mb: int, number: int) -> str:
    """The program is built once a run, and static, so that it starts fast."""
    program = rundir.file("stripe")
    with _building:
        if not os.path.exists(program):
            subprocess.run(["cc", "-O2", "-static", "-o", program, os.path.join(NODE_FILES, "stripe.c")], check=True)
    return f"{program} {action} {path} {offset_mb} {size_mb} {PATTERN_BASE + number}"
