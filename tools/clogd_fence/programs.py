# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs fence agents and other tools within a time limit, and keeps passwords out of their messages."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
from xml.etree import ElementTree

from .model import Device, Failure

SPARE_S = 1    # to answer before clogd kills this program
QUESTION_S = 10    # for a tool that only reads
SECRET = re.compile(r"pass(?!.*script)|pwd|secret|token|community|api.?key")    # in the name of an option
LOG_PREFIX = re.compile(r"^\d{4}-\d\d-\d\d [\d:,]+ (ERROR|WARNING): ")


def last_words(output: str) -> str:
    """Agents end with a hint at their usage, after the error itself."""
    lines = [line.strip() for line in output.splitlines() if line.strip() and "use '-h' for usage" not in line]
    return LOG_PREFIX.sub("", lines[-1]) if lines else "no output"


def hide_secrets(output: str, options: dict[str, str]) -> str:
    """An agent repeats a line that it does not understand, as when "password" is misspelled."""
    for name, value in sorted(options.items(), key=lambda option: -len(option[1])):
        if value:
            output = output.replace(value, "***") if SECRET.search(name) else output.replace(f"{name}={value}", f"{name}=***")
    return output


def kill_descendants() -> None:
    """What a failed level has left behind might switch the node off when it has long returned.

    This process adopts all orphans. It kills parents first, or they would take their next step when a child ends.
    """
    until = time.monotonic() + SPARE_S / 2
    while time.monotonic() < until:
        children = [int(child) for path in pathlib.Path("/proc/self/task").glob("*/children")
                    for child in read_if_there(path).split()]
        if not children:
            return
        for child in children:
            with contextlib.suppress(OSError):
                os.kill(child, signal.SIGKILL)
                os.waitpid(child, os.WNOHANG)
        time.sleep(0.01)


def read_if_there(path: pathlib.Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def find_program(name: str) -> str:
    program = shutil.which(name, path=f"{os.environ.get('PATH') or os.defpath}:/usr/sbin")
    if not program:
        raise Failure(f"{name} is not installed")
    return program


def execute(words: list[str], until: float, text: str = "") -> tuple[int, str]:
    """Returns the exit status and the output. `text` is the standard input."""
    program = find_program(words[0])
    # Not a pipe: a child that the program leaves behind, as ssh does, would keep that open.
    with open(os.memfd_create("output"), "rb") as file:
        try:
            process = subprocess.Popen([program, *words[1:]], stdin=subprocess.PIPE, stdout=file, stderr=file)
            process.communicate(text.encode(), max(0.0, until - time.monotonic()))
        except OSError as error:
            raise Failure(f"{words[0]}: {error.strerror}") from None
        except subprocess.TimeoutExpired:
            process.kill()
            raise Failure(f"{words[0]} did not end in time") from None
        file.seek(0)
        return process.returncode, file.read().decode(errors="replace")


def soon(until: float) -> float:
    return min(until, time.monotonic() + QUESTION_S)


def ask(words: list[str], until: float) -> str:
    status, output = execute(words, soon(until))
    if status:
        raise Failure(f"{' '.join(words)}: {last_words(output)}")
    return output


def call(device: Device, action: str, until: float, good: tuple[int, ...] = (0,)) -> tuple[int, str]:
    """The options go to the agent's standard input, where other users cannot see them. Returns what execute() does."""
    options = "".join(f"{name}={value}\n" for name, value in {**device.options, "action": action}.items())
    status, output = execute([device.agent], until, options)
    output = hide_secrets(output, device.options)
    if status not in good:
        raise Failure(f"{device.agent}: {last_words(output)}")
    return status, output


def describe(device: Device, until: float) -> ElementTree.Element:
    _, output = call(Device(device.agent, {}), "metadata", until)
    try:
        return ElementTree.fromstring(output[max(0, output.find("<?xml")):])
    except ElementTree.ParseError:
        raise Failure(f"{device.agent} is not a fence agent: it has no metadata") from None


def find_action(metadata: ElementTree.Element, name: str) -> ElementTree.Element | None:
    return metadata.find(f"actions/action[@name='{name}']")
