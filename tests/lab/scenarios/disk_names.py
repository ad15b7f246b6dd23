# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands take, and messages name, the disks of a labelled mirror as an administrator knows them."""
import re

from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.host.san import wwn
from lablib.labelled import LabelledMirror, disconnect_all, must, refusal
from lablib.legs import LEGS, SOON, lasting_state, start_daemon, wait_well
from lablib.node import Node
from lablib.scenario import scenario
from scenarios.labelled import A, B, NEEDS, OTHER, begin, fail_leg, mend_leg, reinstall_all

NAMES = {**NEEDS, "tags": ("labelled", "disk-names"), "timeout": 240}


def told(node: Node, *words: str) -> str:
    """On one line."""
    result = node.clogctl_run(*words)
    return " ".join((result.out + result.err).split())


def assert_names(text: str, *names: str) -> None:
    assert all(name in text for name in names), (names, text)
    assert not re.search(r"label\.[0-9a-f]{32}|-disk-[0-9a-f]{8}", text), text


def follow_advice(node: Node, text: str, command: str) -> None:
    must(node, *re.search(f"'clogctl ({command} [^']*)'", text).group(1).split())


@scenario(**NAMES)
def leg_is_taken_by_any_name(lab: Lab) -> None:
    """A leg that is out of use goes by its path and its WWID, also when it is gone. A disk that has taken its name does not."""
    node = lab[1]
    begin(lab, (*LEGS, "other"))
    mirror = LabelledMirror(lab, legs=[A, B])
    mirror.legs[1] = f"3{wwn('leg1')}"
    mirror.create().wait_complete()
    assert_names(told(node, "status", "data"), A, B, wwn("leg0"), wwn("leg1"))
    assert_names(told(node, "examine"), A, wwn("leg0"))
    for out, back in ((B, B), ("dleg1", f"naa.{wwn('leg1')}"), (f"0x{wwn('leg1')}", "dleg1")):
        must(node, "leg", "data", "fail", out)
        wait_until(lambda: not mirror.status(node)["legs"][1]["path"], "clogd has released the disk")
        must(node, "leg", "data", "return", back)
        wait_well(mirror)

    must(node, "leg", "data", "fail", B)
    wait_until(lambda: not any(mirror.status(each)["legs"][1]["path"] for each in lab.nodes), "all have released the disk")
    disconnect_all(lab, "leg1")
    for words in (("status",), ("status", "data"), ("check",), ("examine",)):
        assert_names(told(lab[2], *words), f"WWID naa.{wwn('leg1')}, last seen as {B}")
    assert f'wwid="naa.{wwn("leg1")}",last_path="{B}"' in node.clogctl("metrics")
    for name in (B, f"/dev/disk/by-id/wwn-0x{wwn('leg1')}"):
        assert "leg 2 of data" in must(node, "leg", "data", "fail", name).out
    node.dm_create("dleg1", f"0 2048 linear {node.device('log')} 0", uuid=f"mpath-3{wwn('log')}")
    assert_names(refusal(node, "leg", "data", "return", B), "is not a leg", wwn("leg1"))
    node.dm_remove("dleg1")
    must(node, "leg", "data", "replace", B, wwn("other"))
    mirror.wait_complete()
    assert_names(told(node, "status", "data"), OTHER, wwn("other"))
    assert "data" in must(node, "examine", wwn("other")).out


@scenario(**NAMES)
def leg_without_a_wwid_is_known_by_its_label(lab: Lab) -> None:
    """After two disks without a WWID have swapped their names, the old name of the leg is refused, and the new one is taken."""
    def connect_plain(node: Node, disk: str) -> None:
        node.dm_create(f"d{disk}", f"0 {node.device_sectors(disk) - SECTORS_PER_MB} linear {node.device(disk)} {SECTORS_PER_MB}")

    begin(lab, ())
    lab.each(lambda node: [connect_plain(node, disk) for disk in (*LEGS, "other")])
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    must(lab[1], "leg", "data", "fail", B)
    wait_until(lambda: not mirror.status(lab[1])["legs"][1]["path"], "clogd has released the disk")
    lab[1].run("dmsetup rename dleg1 dmoved && dmsetup rename dother dleg1 && dmsetup mknodes")
    assert_names(refusal(lab[1], "leg", "data", "return", B), "is not a leg")
    must(lab[1], "leg", "data", "return", "/dev/mapper/dmoved")
    wait_well(mirror)


@scenario(**NAMES)
def labelled_mirror_is_adjusted_by_wwids(lab: Lab) -> None:
    """It keeps a log, also when its first leg leaves."""
    begin(lab, (*LEGS, "other"))
    mirror = LabelledMirror(lab).create("--nosync")
    a, b, other = (f"3{wwn(disk)}" for disk in (*LEGS, "other"))
    assert must(lab[1], "adjust", "data", a, b).out == ""
    for legs, count in (((a, b, other), 3), ((b, other), 2)):
        must(lab[1], "adjust", "data", *legs)
        mirror.wait_complete(count)
        assert mirror.status(lab[2])["type"] == "clustered-disk"
    assert [leg["path"] for leg in mirror.status(lab[2])["legs"]] == [B, OTHER]
    mirror.down()


@scenario(**NAMES)
def messages_name_the_disk(lab: Lab) -> None:
    """The log of each node says which disk has failed. `up` names an absent one, also on a new node, and its advice works."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    fail_leg(mirror, "leg0")
    assert_names(told(lab[2], "check"), A, wwn("leg0"))
    mend_leg(lab, "leg0")
    wait_well(mirror)
    for node in lab.nodes:
        log = node.clogd_log()
        assert_names(log, f" data: leg 1 ({A}, WWID naa.{wwn('leg0')}) has failed", f"{wwn('leg0')}) goes into use")
        assert mirror.uuid not in log.split("active on this node", 1)[1], log
    mirror.down()

    disconnect_all(lab, "leg1")
    lab.each(lambda node: (node.kill_clogd(), node.run("rm -rf /run/clogd")))
    lab.each(lambda node: start_daemon(node, lasting_state, SOON))
    assert_names(told(lab[1], "up", "--dry-run", "data"), f"leg 2 (WWID naa.{wwn('leg1')}, last seen as {B})")
    reinstall_all(lab)
    reason = refusal(lab[1], "up", "data")
    assert_names(reason, f"leg 2 (WWID naa.{wwn('leg1')})")
    follow_advice(lab[1], reason, "up")
    lab.each(mirror.verify)
