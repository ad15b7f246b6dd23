# SPDX-License-Identifier: GPL-2.0-or-later
"""What the three devices of a labelled mirror are for: reads without the daemon, and no slow region during a resync."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, wait_until
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, connect_all
from lablib.legs import SOON, start_daemon, start_daemons_anew
from lablib.node import Node
from lablib.scenario import scenario

DISKS = {"leg0": "17M", "leg1": "17M", "other": "20M", "log": "2M"}
BAD_SECTORS = 8


def read_letters(node: Node) -> str:
    """One for each leg that the read device may use; "" if that is the first leg alone."""
    words = node.run("dmsetup status data-clogd-read").out.split()
    return words[-3] if words[2] == "mirror" else ""


def spoil_a_block(node: Node) -> None:
    """In the first megabyte of the first leg's data. Not the very first one, which clogd reads to see if the leg works."""
    bad, disk = (DATA_OFFSET + MB // 2) // 512, node.device("leg0")
    rest = node.device_sectors("leg0") - SECTORS_PER_MB - bad - BAD_SECTORS
    node.run(f"dmsetup reload dleg0 <<'END'\n0 {bad} linear {disk} {SECTORS_PER_MB}\n{bad} {BAD_SECTORS} error\n"
             f"{bad + BAD_SECTORS} {rest} linear {disk} {SECTORS_PER_MB + bad + BAD_SECTORS}\nEND")
    node.dm_resume("dleg0")


@scenario(nodes=3, disks=DISKS, modules=("dm_zero",), tags=("labelled",), timeout=180)
def labelled_mirror_is_read_past_the_daemon(lab: Lab) -> None:
    """All nodes write its end during the first copy. Then it is read without a daemon, and from beside a bad sector."""
    start_daemons_anew(lab, options=SOON)
    connect_all(lab)
    lab[1].clogctl("resync-limit", "64K")
    mirror = LabelledMirror(lab).create("--size", "12M")
    assert lab[2].device_sectors(mirror.path) == 12 * SECTORS_PER_MB
    mirror.write(lab[1])
    # At four a second, these writes would take longer than the copy.
    writers = [node.start_fio(mirror.path, rw="randwrite", offset=f"{12 * MB - node.ident * MB // 8}", size="128k", loops=30)
               for node in lab.nodes]
    assert not any(writer.wait().error for writer in writers), "an I/O error"
    status = mirror.status(lab[1])
    assert status["in_sync"] < status["regions"], "the writes have waited for the end of the copy"
    assert not any(read_letters(node) for node in lab.nodes), "a leg that lacks data may be read"
    lab[1].clogctl("resync-limit", "none")
    mirror.wait_complete()
    wait_until(lambda: all(read_letters(node) == "AA" for node in lab.nodes), "both legs may be read")

    lab[3].kill_clogd()
    mirror.verify(lab[3])
    start_daemon(lab[3], options=SOON)
    mirror.wait_active(lab[3])

    spoil_a_block(lab[2])
    mirror.verify(lab[2])
    wait_until(lambda: read_letters(lab[2]) == "AA", "the node reads the same leg as the others again")
    assert [leg["state"] for leg in mirror.status(lab[2])["legs"]] == ["in use", "in use"]
    assert read_letters(lab[3]) == "AA"
    mirror.down()
    mirror.assert_same_data()
