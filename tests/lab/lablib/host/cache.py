# SPDX-License-Identifier: GPL-2.0-or-later
"""What takes long to make, and so is kept on this machine between runs; and the tools of this machine that make it."""
import contextlib
import fcntl
import os
import platform
import subprocess
from typing import Callable, Iterator

from .errors import LabError

# The host's: what was built here needs its libraries.
RELEASE = platform.freedesktop_os_release().get("VERSION_CODENAME", "")
CACHE = os.environ.get("CLOGD_LAB_CACHE", "/var/cache/clogd-lab")


def made_once(name: str, make: Callable[[str], None]) -> str:
    """Where the machine keeps what has that name; made where it is missing, by one of those who ask."""
    path = os.path.join(CACHE, name)
    os.makedirs(CACHE, exist_ok=True)
    with open(f"{path}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path):
            make(path)
    return path


@contextlib.contextmanager
def building_in(directory: str) -> Iterator[None]:
    """Labs that run side by side share a build directory, in which only one may run make at a time."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def run_tool(command: list[str], directory: str | None = None) -> str:
    try:
        result = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    except FileNotFoundError as error:
        raise LabError(f"{command[0]} is missing: run 'scripts/deps test' first") from error
    if result.returncode != 0:
        raise LabError(f"{' '.join(command)}: {result.stdout[-2000:]}{result.stderr[-2000:]}")
    return result.stdout
