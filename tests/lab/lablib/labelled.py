# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror that is made with `clogctl create`, and disks for it that can vanish."""
from typing import Callable, Sequence

from .cluster import Lab
from .clustered import SECTORS_PER_MB, ClusterMirror, Stripe, wait_until
from .host.channel import Result
from .host.san import wwn
from .legs import LEGS, wait_well
from .node import Node

MB = 1 << 20
LOG_OFFSET = MB
DATA_OFFSET = 2 * MB
COMMAND_S = 120


def connect(node: Node, disk: str, wwid_of: str = "", device: str = "") -> str:
    """Makes a LUN of a disk, without its first megabyte: otherwise the disk below would show the label too. `device`:
    the path of a disk that the lab does not know."""
    sectors = node.device_sectors(device or disk) - SECTORS_PER_MB
    return node.dm_create(f"d{disk}", f"0 {sectors} linear {device or node.device(disk)} {SECTORS_PER_MB}",
                          uuid=f"mpath-3{wwn(wwid_of or disk)}")


def connect_all(lab: Lab, disks: Sequence[str] = LEGS, nodes: Sequence[Node] | None = None) -> None:
    lab.each(lambda node: [connect(node, disk) for disk in disks], nodes)


def disconnect_all(lab: Lab, disk: str, nodes: Sequence[Node] | None = None) -> None:
    lab.each(lambda node: node.dm_remove(f"d{disk}"), nodes)


def spoil_block(node: Node, disk: str, offset: int) -> None:
    """From now on the 4 KiB at that byte of a connected disk fail."""
    bad, size, device = offset // 512, 8, node.device(disk)
    rest = node.device_sectors(disk) - SECTORS_PER_MB - bad - size
    node.run(f"dmsetup reload d{disk} <<'END'\n0 {bad} linear {device} {SECTORS_PER_MB}\n{bad} {size} error\n"
             f"{bad + size} {rest} linear {device} {SECTORS_PER_MB + bad + size}\nEND")
    node.dm_resume(f"d{disk}")


def image_of(lab: Lab, disk: str) -> bytes:
    return lab.disks.read(disk, 0, lab.disks.sizes[disk])


def must(node: Node, *words: str) -> Result:
    result = node.clogctl_run(*words, timeout=COMMAND_S)
    assert result.status == 0, result
    return result


def refusal(node: Node, *words: str) -> str:
    result = node.clogctl_run(*words, timeout=COMMAND_S)
    assert result.status == 1, result
    node.lab.note(result.err.strip())
    return result.err


class LabelledMirror(ClusterMirror):
    """`legs` are disks that were connected, or paths."""
    is_labelled = True

    def __init__(self, lab: Lab, name: str = "data", legs: Sequence[str] = LEGS, nodes: Sequence[Node] | None = None) -> None:
        super().__init__(lab, name, nodes=nodes)
        self.legs = [disk if disk.startswith("/") else f"/dev/mapper/d{disk}" for disk in legs]
        self.written: list[Stripe] = []

    def create(self, *options: str) -> "LabelledMirror":
        """Whatever the disks have."""
        fencing = () if self.lab.has_fencing else ("--without-fencing",)
        must(self.nodes[0], "create", self.name, *self.legs, "--force", *fencing, *options)
        self.uuid = self.status(self.nodes[0])["uuid"]
        return self

    def status(self, node: Node) -> dict:
        return next(log for log in node.clogctl("status", "--json")["logs"]
                    if log["uuid"] == self.uuid or log["name"] == self.name)

    def wait_fine(self, node: Node, is_so: Callable[[str], bool], what: str) -> None:
        """Until the status for people is fine and says that. While clogd changes the tables, it is not fine for a moment."""
        def is_fine_and_so() -> bool:
            told = node.clogctl_run("status", self.name)
            return told.status == 0 and is_so(told.out)

        wait_until(is_fine_and_so, what)

    def up(self, *options: str) -> str:
        """Returns the warnings."""
        return must(self.nodes[0], "up", *options, self.name).err

    def down(self) -> None:
        must(self.nodes[0], "down", self.name)

    def states(self) -> dict[int, str]:
        """What the labels say of each leg, by its number."""
        return {disk["leg"]: disk["state"] for disk in self.nodes[0].clogctl("examine", "--json")["disks"]
                if disk.get("mirror") == self.name}

    def wait_complete(self, count: int = 2) -> None:
        """Until it has all its disks, and the labels say so."""
        wait_well(self)
        wait_until(lambda: list(self.states().values()).count("complete") == count, "the labels call all legs complete")

    def write(self, node: Node) -> None:
        """One more megabyte, which is never written again."""
        self.written.append(Stripe(self.path, len(self.written), len(self.written), 1))
        self.written[-1].write(node)

    def verify(self, node: Node) -> None:
        for stripe in self.written:
            stripe.verify(node)

    def assert_runs_from_record(self) -> None:
        """The code for an administrator's table leaves these files behind."""
        for node in self.nodes:
            found = [name for name in node.run("ls /run/clogd/legs").out.split()
                     if name.partition(".")[2] in ("", "disks", "next")]
            assert not found, f"{node.name} has {found}"

    def assert_same_data(self, offset: int = MB + DATA_OFFSET, disks: Sequence[str] = LEGS) -> None:
        size = self.nodes[0].clogctl("examine", "--json")["mirrors"][0]["size"]
        first, second = (image_of(self.lab, disk)[offset:offset + size] for disk in disks)
        assert first == second, "the legs differ"
