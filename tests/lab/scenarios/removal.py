# SPDX-License-Identifier: GPL-2.0-or-later
"""LVM removes a mirror and, in the same process, its log and its legs. A volume that is still open then stays active."""
from lablib.cluster import Lab
from lablib.clustered import start_daemons, wait_until
from lablib.effort import Rounds
from lablib.node import Node
from lablib.programs.dm import UDEVLESS
from lablib.scenario import scenario

VOLUMES = {"mlog": "log", "image0": "leg0", "image1": "leg1"}


def activate(node: Node, words: list[str]) -> str:
    log, *legs = (node.dm_linear(name, disk) for name, disk in VOLUMES.items())
    return node.mirror_create("m", "lab-m", logdev=log, legs=legs, words=words)


def remove_all(node: Node) -> bool:
    """False if the mirror itself is open, as when clogd reads it to start a resync. LVM tries that again, but not the rest."""
    result = node.run(f"dmsetup remove {UDEVLESS} m {' '.join(VOLUMES)}", check=False)
    assert result.status == 0 or "ioctl on m  failed: Device or resource busy" in result.err, result
    return result.status == 0


@scenario(tags=("tables", "lvm"), rounds=Rounds(default=3, full=20, timeout_s=20))
def volumes_are_removed_right_after_their_mirror(lab: Lab, rounds: int) -> None:
    """All nodes write, and remove mirror, log and legs in one command; also with a table whose legs clogd probes."""
    def activate_and_remove(node: Node) -> None:
        path = activate(node, words)
        node.run(f"dd if=/dev/zero of={path} bs=4k count=1 seek={node.ident} oflag=direct")
        wait_until(lambda: remove_all(node), "the mirror to be closed")
        assert not node.dm_names()

    start_daemons(lab)
    for words in (["nosync"], ["nosync", "devices:1"]):
        for _ in range(rounds):
            lab.each(activate_and_remove)
