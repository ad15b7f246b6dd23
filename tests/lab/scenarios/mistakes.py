# SPDX-License-Identifier: GPL-2.0-or-later
"""clogctl notices a table that would destroy data, and a leg that has lost its data."""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, fill_legs, start_daemons, wait_until
from lablib.legs import helpers
from lablib.node import Node
from lablib.programs.clogd import FULL_SPEED
from lablib.scenario import scenario

TABLE = "table --uuid m0 --devices-id 1"
DISKS = {"leg0": "64M", "leg1": "64M", "leg2": "64M", "log": "8M"}


def refused(node: Node, words: str, cause: str) -> None:
    """The first line has the cause and the way out, which works."""
    result = node.clogctl_run(TABLE, words)
    first = result.err.partition("\n")[0]
    assert result.status == 2 and not result.out and cause in first and first.endswith("--force"), (words, result)
    result = node.clogctl_run(TABLE, "--force", words)
    assert result.status == 0 and " mirror " in result.out and cause in result.err, (words, result)


def accepted(node: Node, words: str, warning: str = "") -> str:
    result = node.clogctl_run(TABLE, words)
    assert result.status == 0 and (warning in result.err if warning else not result.err), (words, result)
    return result.out.strip()


def zero(node: Node, device: str, first_mb: int, count_mb: int) -> None:
    node.run(f"dd if=/dev/zero of={device} bs=1M seek={first_mb} count={count_mb} oflag=direct")


def readers(node: Node) -> int:
    """Processes that clogctl has left behind."""
    return sum(not state.startswith("Z") for state in node.run("ps -C clogctl -o stat=", check=False).out.split())


def make_mistakes(node: Node, a: str, b: str, c: str, log: str) -> None:
    """`a` has a file system, and the others are blank."""
    refused(node, f"--log {log} {b} {a}", f"the first leg {b} is blank, and would be copied over {a}")
    refused(node, f"--log {a} {b} {c}", f"log device {a} has a file system or volume (ext4)")
    refused(node, f"{log} {b} {c}", f"leg {log} is much smaller than the other legs")
    refused(node, f"--log {b} {log} {c}", f"log device {b} has 64.0 MiB, but leg {log} only 8.0 MiB")
    refused(node, f"--log {log} --spare {a} {b} {c}", f"spare {a} is not empty")
    refused(node, f"--log {c} --log {log} {a} {b}", "'--log' is given twice")
    half = node.dm_create("half", f"0 65536 linear {b} 0")
    rest = node.dm_create("rest", f"0 65536 linear {b} 65536")
    again = node.dm_create("again", f"0 65536 linear {b} 0")
    refused(node, f"--log {log} {a} {half}", "of 64.0 MiB, which a mirror of 32.0 MiB would cut off")
    refused(node, f"--log {log} {half} {again}", "are two paths to the same disk")
    refused(node, f"--log {log} {a} {b}", f"leg {b} is in use by the device")
    accepted(node, f"--log {rest} {half} {node.dm_create('other', f'0 65536 linear {c} 0')}")
    for name in ("half", "rest", "again", "other"):
        node.dm_remove(name)
    large = node.run(f"losetup --find --show --sector-size 4096 {c}").out.strip()
    refused(node, f"--log {log} {a} {large}", "has sectors of 4096 bytes")
    node.run(f"losetup --detach {large}; mkdir -p /run/data && mount {a} /run/data")
    refused(node, f"--log {log} {a} {b}", f"leg {a} is mounted on /run/data")
    node.run("umount /run/data")


@scenario(tags=("clogctl",), nodes=1, corosync=False, disks=DISKS, modules=("loop",))
def table_refuses_mistakes(lab: Lab) -> None:
    """Destructive tables are refused. That of a mirror which exists is made, whether its disks are stale, fail or hang."""
    node = lab[1]
    a, b, c, log = (node.device(disk) for disk in DISKS)
    node.run(f"mkfs.ext4 -q {a}")
    make_mistakes(node, a, b, c, log)
    node.start_clogd("--standalone")
    b = node.dm_linear("b", "leg1")
    unit = f"--log {log} --spare {c} {a} {b}"
    table = accepted(node, unit)
    node.dm_create("m", table)
    assert accepted(node, unit) == table
    wait_until(lambda: node.clogctl_run("status").status == 0 and not helpers(node), "the first resync has ended", 60)
    refused(node, f"--log {a} {log} {b}", f"leg {log} has a mirror log")
    node.dm_remove_mirror("m")
    assert accepted(node, unit) == table
    node.run(f"mkfs.ext4 -qF {b} && mkfs.ext4 -qF {c}")
    assert accepted(node, unit, f"warning: spare {c} is not empty") == table
    zero(node, a, 0, 64)
    refused(node, unit, f"the first leg {a} is blank")
    node.dm_suspend("b")
    for _ in range(2):
        assert accepted(node, unit, f"leg {b} was not checked: it does not answer") == table
    wait_until(lambda: readers(node) == 1, "only one reader waits for the disk")
    node.dm_resume("b")
    wait_until(lambda: readers(node) == 0, "the reader has ended")
    node.dm_fail("b")
    assert accepted(node, unit, f"leg {b} was not checked: Input/output error") == table


@scenario(tags=("verify",), nodes=1, corosync=False, disks=DISKS, modules=("loop",), default=False)
def verify_reports_zeros(lab: Lab) -> None:
    """Zeros on a leg are an error like any other difference, whichever leg has them."""
    node = lab[1]
    first, second = node.device("leg0"), node.device("leg1")
    fill_legs(lab)
    start_daemons(lab, "--standalone")
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()

    def verify() -> tuple[int, int, int]:
        status, said = node.verify("m")
        assert not said.get("differing") and not said.get("unproven"), said
        return status, said.get("zeroed", 0), said.get("discarded", 0)

    def copy() -> str:
        said = node.start_verify("m", "--copy-from 1", FULL_SPEED).wait(check=False).out
        wait_until(lambda: mirror.status(node)["state"] == "active", "the mirror is resumed")
        mirror.wait_in_sync()
        return said

    zero(node, second, 8, 1)
    assert verify() == (1, 2, 0)
    result = node.clogctl_run("check")
    assert result.status == 1 and "the legs differ in 2 regions" in result.out, result
    assert 'clogd_verify_differing_regions{log="m",uuid="lab-m"} 2' in node.clogctl("metrics")
    assert f"2 regions are copied from {first}" in copy()
    wait_until(lambda: verify() == (0, 0, 0), "the legs are equal")
    zero(node, first, 16, 2)
    assert verify() == (1, 4, 0)
    assert "4 regions are not copied" in node.start_verify("m", "--copy", FULL_SPEED).wait(check=False).out
    assert verify() == (1, 4, 0)
