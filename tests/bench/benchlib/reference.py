# SPDX-License-Identifier: GPL-2.0-or-later
"""What dm-mirror does without a cluster: each node has a mirror of its own, with the kernel's core log.

A shared machine changes its speed from one minute to the next by more than the fastest mirrors differ. So they take turns
with this one, and only the quotients are compared.
"""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror
from lablib.legs import LEGS
from lablib.node import Node

NAMES = tuple(f"reference-{leg}" for leg in LEGS)


def make_second_halves(node: Node) -> None:
    """Behind all that is written to the other mirror."""
    for name, leg in zip(NAMES, LEGS):
        half = node.device_sectors(leg) // 2
        node.dm_create(name, f"0 {half} linear {node.device(leg)} {half}")


def create_reference(lab: Lab) -> ClusterMirror:
    lab.each(make_second_halves)
    return ClusterMirror(lab, "reference", legs=[f"/dev/mapper/{name}" for name in NAMES], log="core",
                         words=["nosync"]).create()


def remove_reference(reference: ClusterMirror) -> None:
    reference.remove()
    reference.lab.each(lambda node: [node.dm_remove(name) for name in NAMES])
