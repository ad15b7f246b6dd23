# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab's SAN, without clogd: what a node sees of each thing that a scenario can do to an array."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.host.channel import Handle
from lablib.host.patience import nap
from lablib.host.san import San, wwn
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {"leg0": "8M", "leg1": "8M", "log": "4M", "other": "8M"}
NEEDS = {"tags": ("selftest", "san"), "disks": DISKS, "corosync": False, "timeout": 240, "default": False}
BLOCK_BYTES = 4096
STILL_WAITS_S = 2


def start_write(node: Node, disk: str, text: str) -> Handle:
    """To the first block, which is filled up with zeros."""
    return node.start(f"printf {text} | dd of={node.device(disk)} bs={BLOCK_BYTES} conv=sync,nocreat oflag=direct")


def write_fails(node: Node, disk: str) -> bool:
    return "Input/output error" in start_write(node, disk, "lost").wait(60, check=False).err


def read(node: Node, device: str) -> str:
    return node.run(f"dd if={node.device(device)} bs={BLOCK_BYTES} count=1 iflag=direct").out.rstrip("\0")


def stored(lab: Lab, disk: str) -> str:
    return lab.disks.read(disk, 0, BLOCK_BYTES).decode().rstrip("\0")


def kernel_device(node: Node, disk: str) -> str:
    """Such as /dev/sda; empty if the disk's name is missing."""
    return node.run(f"readlink -e {node.device(disk)}", check=False).out.strip()


def active_paths(node: Node, disk: str) -> int:
    return int(node.run(f"multipathd show paths raw format '%w %t' | grep -c '{wwn(disk)} active'", check=False).out)


@scenario(**NEEDS, nodes=2, san=San(paths=2))
def san_array_fails_behind_multipath(lab: Lab) -> None:
    """Nodes share each LUN by two paths. I/O fails while its array is off or out of reach, and works afterwards."""
    first, second = lab.nodes
    array = lab.arrays[0]
    assert [active_paths(node, "leg0") for node in lab.nodes] == [2, 2]
    start_write(first, "leg0", "shared").wait()
    assert read(second, "leg0") == stored(lab, "leg0") == "shared"

    array.power_off()
    assert all(lab.each(lambda node: write_fails(node, "leg0")))
    wait_until(lambda: active_paths(first, "leg0") == 0, "multipathd shows both paths as failed")
    start_write(first, "leg1", "unaffected").wait()
    array.boot()
    lab.each(lambda node: node.wait_for_luns(array))
    assert read(second, "leg0") == "shared"

    first.cut_off_from(array)
    assert write_fails(first, "leg0")
    start_write(second, "leg0", "meanwhile").wait()
    assert read(first, "leg1") == "unaffected"
    first.reconnect(array)
    first.wait_for_luns(array)
    assert read(first, "leg0") == "meanwhile"


@scenario(**NEEDS, nodes=1, san=San(no_path_retry="queue"))
def san_array_hangs(lab: Lab) -> None:
    """A write neither ends nor fails while its array hangs, or while it is off and multipath queues."""
    node, array = lab[1], lab.arrays[0]
    array.hang()
    write = start_write(node, "leg0", "first")
    wait_until(lambda: node.has_io_under_way(f"3{wwn('leg0')}"), "the write is under way")
    nap(STILL_WAITS_S)
    assert write.poll() is None and stored(lab, "leg0") == "" and active_paths(node, "leg0") == 1
    array.resume()
    write.wait()
    assert stored(lab, "leg0") == "first"

    array.power_off()
    write = start_write(node, "leg0", "second")
    wait_until(lambda: active_paths(node, "leg0") == 0, "the path has failed")
    nap(STILL_WAITS_S)
    assert write.poll() is None
    array.boot()
    write.wait()
    assert stored(lab, "leg0") == "second"


@scenario(**NEEDS, nodes=1, san=San(arrays=(("leg0", "log"), ("leg1", "other")), multipath=False, large_sectors=("log",),
                                    unexported=("other",)))
def san_luns_change(lab: Lab) -> None:
    """Without multipath: disks vanish and return under other numbers, and another disk takes the number of a LUN."""
    node = lab[1]
    for disk in DISKS:
        lab.disks.write(disk, 0, disk.encode())
    assert node.dm_names() == [] and not kernel_device(node, "other")
    assert node.run(f"blockdev --getss {node.device('leg0')} {node.device('log')}").out.split() == ["512", "4096"]

    array = lab.arrays[0]
    before = {disk: kernel_device(node, disk) for disk in array.luns}
    array.power_off()
    assert write_fails(node, "leg0")
    node.log_out(array)
    assert not any(kernel_device(node, disk) for disk in array.luns)
    assert node.run(f"test -e {before['leg0']}", check=False).status == 1
    array.export("log", "leg0")
    array.boot()
    node.log_in(array)
    assert (kernel_device(node, "leg0"), kernel_device(node, "log")) == (before["log"], before["leg0"])
    assert [read(node, disk) for disk in array.luns] == ["log", "leg0"]

    device = kernel_device(node, "leg1")
    identity = f"cat /sys/block/{device.removeprefix('/dev/')}/device/wwid"
    lab.arrays[1].export("other")
    assert read(node, device) == "other" and node.run(identity).out == f"naa.{wwn('leg1')}\n"
    node.rescan()
    assert node.run(identity).out == f"naa.{wwn('other')}\n"
    assert kernel_device(node, "other") == device and not kernel_device(node, "leg1")
