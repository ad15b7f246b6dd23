# SPDX-License-Identifier: GPL-2.0-or-later
"""A whole storage array fails, and takes a leg and the log device of every mirror with it."""
from lablib.cluster import Lab
from lablib.clustered import SECTORS_PER_MB, Stripe, assert_replicas_agree, verify_on_another_node, wait_until
from lablib.host.patience import nap
from lablib.legs import LEGS, SOON, ManagedMirror, fail_disk, mend_disk, prepare, wait_well
from lablib.node import Node
from lablib.scenario import scenario

MIRRORS = 4
LEG_MB = 16         # together they fill the lab's legs
LOG_MB = 1
ENDLESS_S = 600
BEFORE_S = 2


def create_volumes(node: Node) -> None:
    """A part of each disk for each mirror, as "d", the disk's name and the mirror's number."""
    node.dm_linear("dlog", "log")
    for disk, size_mb in (*((leg, LEG_MB) for leg in LEGS), ("log", LOG_MB)):
        sectors = size_mb * SECTORS_PER_MB
        for number in range(MIRRORS):
            node.dm_create(f"d{disk}-{number}", f"0 {sectors} linear /dev/mapper/d{disk} {number * sectors}")


def lacks_leg_and_log(node: Node) -> bool:
    return all(log["state"] == "active" and log["log_device"]["in_memory"] and not log["changing_legs"]
               and any(leg["state"] == "not in use" for leg in log["legs"])
               for log in node.clogctl("status", "--json")["logs"])


@scenario(tags=("legs", "leg-outages"), modules=("dm_zero",), timeout=300,
          variants={"on-all-nodes": {"failing": LEGS[0], "on_all": True}, "on-one-node": {"failing": LEGS[1], "on_all": False}},
          default=False)
def array_fails(lab: Lab, failing: str, on_all: bool) -> None:
    """All nodes write to all mirrors meanwhile, without an error. When it is back, all its disks are used again."""
    prepare(lab, options=SOON)
    lab.each(create_volumes)
    mirrors = [ManagedMirror(lab, f"m{number}", legs=[f"{leg}-{number}" for leg in LEGS],
                             logdev=f"/dev/mapper/dlog-{number}") for number in range(MIRRORS)]
    for node in lab.nodes:
        for mirror in mirrors:
            mirror.create_on(node)
    wait_well(mirrors[0])
    paths = ":".join(mirror.path for mirror in mirrors)      # fio divides the size among them

    def stripes(first_number: int, first_mb: int) -> dict[int, Stripe]:
        return {node.ident: Stripe(paths, first_number + node.ident, first_mb + node.ident, MIRRORS) for node in lab.nodes}

    hot, cold = stripes(0, 0), stripes(10, LEG_MB // 2)
    lab.each(lambda node: hot[node.ident].write(node))
    writers = [hot[node.ident].start_write(node, runtime=ENDLESS_S, iodepth=MIRRORS, rate_iops=200) for node in lab.nodes]
    nap(BEFORE_S)
    # The first node to attach is a log's writer: this one has no reason to notice that the log devices are gone.
    losers = lab.nodes if on_all else lab.nodes[-1:]
    fail_disk(lab, "log", losers)
    fail_disk(lab, failing, losers)
    wait_until(lambda: all(lab.each(lacks_leg_and_log)), "all mirrors go on without the array", 60)
    lab.each(lambda node: cold[node.ident].write(node))
    results = [writer.stop() for writer in writers]
    assert not any(result.error for result in results), "an I/O error"
    lab.note(f"a write waited {max(result.longest_write_s for result in results):.1f} s at most")
    verify_on_another_node(lab, cold)

    mend_disk(lab, failing, losers)
    mend_disk(lab, "log", losers)
    wait_well(mirrors[0])
    verify_on_another_node(lab, hot)
    verify_on_another_node(lab, cold)
    assert_replicas_agree(lab)
    for mirror in mirrors:
        mirror.remove()
    lab.assert_same(*LEGS)
