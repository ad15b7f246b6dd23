# SPDX-License-Identifier: GPL-2.0-or-later
"""A log device that has missed writes comes back into use, and the power fails before it is rewritten."""
from lablib.cluster import DEFAULT_DISKS, Lab
from lablib.clustered import wait_until
from lablib.legs import SOON, fail_disk, lasting_state, mend_disk, prepare, take_back, wait_degraded
from lablib.node import Node
from lablib.programs.dm import table_lock
from lablib.scenario import scenario
from scenarios.leg_outages import LOG_DEVICE, MODULES, TAGS, create, finish, log_says_clean, power_on

LEGS = ("leg0", "leg1", "leg2")
NEVER_MS = 600_000


def saved_record(node: Node) -> str:
    """A checksum of the file that says which disks are in use. All other files have a suffix."""
    return node.run(f"find {lasting_state(node)}/legs -type f ! -name '*.*' | xargs cat | cksum").out


def power_off_when_saved(lab: Lab, former: str) -> str:
    """When all nodes have saved the same record, and not the former one. Returns it."""
    wait_until(lambda: len(saved := {saved_record(node) for node in lab.nodes}) == 1 and former not in saved, "a new record")
    record = saved_record(lab[1])
    lab.power_off()
    return record


@scenario(disks={**DEFAULT_DISKS, "leg2": "64M"}, tags=TAGS, modules=MODULES, timeout=240, default=False)
def power_fails_twice_as_the_log_device_returns(lab: Lab) -> None:
    """Before the change of tables, and before the log is rewritten. Then a leg is missing. Everything is resynced."""
    prepare(lab, LEGS, lasting_state, SOON)
    lab.each(lambda node: node.dm_linear("dlog", "log"))
    mirror = create(lab, legs=LEGS, logdev=LOG_DEVICE)
    wait_until(lambda: log_says_clean(lab), "a clean log")
    fail_disk(lab, "log")
    lab[1].run(f"dd if=/dev/zero of={mirror.path} bs=4k count=1 oflag=direct")
    wait_degraded(mirror)
    wait_until(lambda: not any(mirror.status(node)["changing_legs"] for node in lab.nodes), "the log in memory")
    lab[3].start(f"{table_lock(mirror.name)} sleep 600")     # it keeps its table, and so can still write
    record = saved_record(lab[1])
    mend_disk(lab, "log")
    wait_until(lambda: not mirror.status(lab[1])["log_device"]["in_memory"], "the log is to return", 60)
    record = power_off_when_saved(lab, record)
    lab.disks.write("leg1", 8 << 20, b"the last write has missed this leg")

    power_on(lab, LEGS)
    lab.each(lambda node: node.dm_delay("dlog", "log", write_ms=NEVER_MS))
    table = lab[1].clogctl(*mirror.table_words(lab[1])).strip()
    lab[1].start(f"dmsetup create --noudevsync {mirror.name} --table '{table}'")
    wait_until(lambda: "resync started" in lab[1].clogd_log(), "the table to attach")
    power_off_when_saved(lab, record)
    assert log_says_clean(lab)

    power_on(lab, (*LEGS[:2], "log"))
    mirror.create()
    wait_until(lambda: (status := mirror.status(lab[1]))["in_sync"] == status["regions"], "the resync", 60)
    lab.assert_same("leg0", "leg1")
    lab.each(lambda node: node.dm_linear("dleg2", "leg2"))
    take_back(mirror, lab[1], 3)
    finish(lab, mirror)
