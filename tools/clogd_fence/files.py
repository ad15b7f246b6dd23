# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the file that says how a node is fenced."""
import os
import pathlib
import re
import stat

from .model import Device, Failure, Level, usual_name

LEVEL = re.compile(r"\[\s*level\s*(\d+)\s*\]", re.I)
OPTION = re.compile(r"([A-Za-z][\w-]*)\s*=\s*(.*)")


def check_private(path: pathlib.Path) -> None:
    """It has passwords, and names programs that root runs."""
    file, directory = path.stat(), path.parent.stat()
    if file.st_uid != os.geteuid() or stat.S_IMODE(file.st_mode) & 0o077:
        raise Failure(f"{path} must be readable only by root: run 'chown root {path}; chmod 600 {path}'")
    if directory.st_uid not in (0, os.geteuid()) or directory.st_mode & 0o022:
        raise Failure(f"{path.parent} must be writable only by root")


def read_lines(path: pathlib.Path) -> list[str]:
    try:
        check_private(path)
        text = path.read_text(encoding="utf-8-sig")
    except OSError as error:
        raise Failure(f"{path}: {error.strerror}") from None
    except UnicodeDecodeError:
        raise Failure(f"{path} is not text in UTF-8: save it as UTF-8") from None
    return [line.strip() for line in text.split("\n")]


def unquote(value: str) -> str:
    return value[1:-1] if len(value) > 1 and value[0] == value[-1] and value[0] in "'\"" else value


def take_line(levels: list[Level], line: str) -> None:
    if heading := LEVEL.fullmatch(line):
        if any(level.number == int(heading[1]) for level in levels):
            raise Failure(f"there is a level {int(heading[1])} already")
        levels.append(Level(int(heading[1]), []))
        return
    option = OPTION.fullmatch(line)
    if not option:
        raise Failure("expected '[level NUMBER]' or 'name = value'")
    name, value = option[1].lower(), unquote(option[2])
    if not levels:
        levels.append(Level(1, []))
    devices = levels[-1].devices
    if name == "agent":
        if not value:
            raise Failure("the agent's name is missing")
        devices.append(Device(value, {}))
    elif not devices:
        raise Failure(f"'{name}' belongs to no agent: begin with 'agent = NAME'")
    elif usual_name(name) in map(usual_name, devices[-1].options):
        raise Failure(f"'{name}' is set already for this agent")
    elif name in ("help", "version"):
        raise Failure(f"with '{name}' an agent prints a text and succeeds, without fencing: remove this line")
    elif name == "option" or (name == "action" and value not in ("off", "reboot")):
        raise Failure("only 'action = off' or 'action = reboot' fences a node")
    else:
        devices[-1].options[name] = value


def read_levels(directory: str, node: str) -> list[Level]:
    if "/" in node:
        raise Failure(f"'{node}' is not the name of a node")
    path = pathlib.Path(directory, f"{node}.conf")
    levels: list[Level] = []
    for number, line in enumerate(read_lines(path), 1):
        try:
            if line and line[0] not in "#;":
                take_line(levels, line)
        except Failure as failure:
            raise Failure(f"{path}:{number}: {failure}") from None
    if not levels or not all(level.devices for level in levels):
        raise Failure(f"{path}: each level needs a line 'agent = NAME'")
    return sorted(levels, key=lambda level: level.number)
