# SPDX-License-Identifier: GPL-2.0-or-later
"""Fence devices, their levels, and the cluster's nodes, as the other modules pass them around."""
import os
from collections.abc import Iterable
from typing import NamedTuple

OLD_NAMES = {"port": "plug", "ipaddr": "ip", "login": "username", "passwd": "password"}


class Failure(Exception):
    """Its text is for the administrator, and has no option's value that may be a password."""


def usual_name(option: str) -> str:
    name = option.replace("-", "_")
    return OLD_NAMES.get(name, name)


class Device(NamedTuple):
    agent: str
    options: dict[str, str]     # as they are written

    @property
    def kind(self) -> str:
        return os.path.basename(self.agent)

    @property
    def disks(self) -> list[str]:
        return [disk.strip() for disk in self.get("devices").split(",") if disk.strip()]

    def get(self, name: str, default: str = "") -> str:
        return next((value for written, value in self.options.items() if usual_name(written) == name), default)

    def changed(self, **changes: str) -> "Device":
        """An empty value removes the option."""
        kept = {name: value for name, value in self.options.items() if usual_name(name) not in changes}
        return Device(self.agent, kept | {name: value for name, value in changes.items() if value})


class Level(NamedTuple):
    number: int
    devices: list[Device]

    def of_kind(self, kinds: Iterable[str]) -> list[Device]:
        return [device for device in self.devices if device.kind in kinds]


class Node(NamedTuple):
    """An entry of Corosync's node list."""
    position: int
    ident: int
    names: list[str]            # its name, and then its addresses; clogd calls it by the first
    is_member: bool


class Cluster(NamedTuple):
    name: str
    nodes: list[Node]               # empty if Corosync does not answer
    own_name: str                   # likewise
    files: dict[str, list[Level]]   # those that can be read, by the node's name

    def find(self, name: str) -> Node | None:
        return next((node for node in self.nodes if name in node.names), None)

    def may_run(self, name: str) -> bool:
        node = self.find(name)
        return not node or node.is_member

    def devices_of_others(self, name: str) -> list[tuple[str, Device]]:
        return [(other, device) for other, levels in self.files.items() if other != name
                for level in levels for device in level.devices]
