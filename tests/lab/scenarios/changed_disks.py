# SPDX-License-Identifier: GPL-2.0-or-later
"""The disk behind a leg in use becomes another one, or an older one, and no I/O fails. No completed write may be lost."""
from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.host.san import San
from lablib.labelled import DATA_OFFSET, MB, LabelledMirror, image_of, must
from lablib.legs import LEGS, SOON, copied, lasting_state, start_daemons_anew, wait_degraded, wait_well
from lablib.scenario import scenario
from scenarios.labelled import NEEDS, A, begin

SAN = {"nodes": 2, "disks": {"leg0": "16M", "leg1": "16M", "other": "16M"}, "modules": ("dm_zero",), "timeout": 240,
       "tags": ("san", "labelled", "changed-disks")}
ARRAYS = (("leg0", "other"), ("leg1",))
# Far longer than an array takes to restart, so that clogd does not give the leg up merely because it hangs.
PATIENT = f"{SOON} --disk-timeout 200s"
REGIONS_PER_MB = 2
READ = "dd if={path} of=/dev/null bs=4096 count=1 iflag=direct"
# SG_SCSI_RESET of the logical unit.
RESET = "python3 -I -c \"import fcntl, struct; fcntl.ioctl(open('{disk}'), 0x2284, struct.pack('i', 0x101))\""


def create_on_san(lab: Lab) -> LabelledMirror:
    start_daemons_anew(lab, lasting_state, PATIENT)
    mirror = LabelledMirror(lab, legs=[lab[1].device(leg) for leg in LEGS]).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    wait_clean(mirror)
    return mirror


def wait_clean(mirror: LabelledMirror) -> None:
    wait_until(lambda: all(mirror.status(node)["dirty"] == 0 for node in mirror.nodes), "no region is dirty")


def wait_without_first_leg(mirror: LabelledMirror) -> None:
    def runs_without(status: dict) -> bool:
        return status["legs"][0]["state"] == "not in use" and not status["changing_legs"]

    wait_until(lambda: all(runs_without(mirror.status(node)) for node in mirror.nodes), "all nodes go on without leg 1")


def wait_first_leg_is_back(mirror: LabelledMirror, times: int) -> None:
    wait_until(lambda: mirror.nodes[0].clogd_log().count("a leg works again") == times, "leg 1 is taken back", 90)
    wait_well(mirror)


def assert_nothing_is_lost(mirror: LabelledMirror) -> None:
    mirror.lab.each(mirror.verify)
    mirror.down()
    mirror.assert_same_data(DATA_OFFSET)


@scenario(**SAN, san=San(arrays=ARRAYS, unexported=("other",)))
def san_lun_is_remapped(lab: Lab) -> None:
    """The array puts another volume under leg 1: until clogd has given the leg up, and then only for one write."""
    mirror = create_on_san(lab)
    array = lab.arrays[0]
    before = copied(mirror)
    array.export("other")
    mirror.write(lab[2])
    wait_without_first_leg(mirror)
    foreign = image_of(lab, "other")
    mirror.write(lab[1])
    assert image_of(lab, "other") == foreign
    assert "lacks 0 B" not in lab[1].clogctl_run("status", "data").out
    array.export("leg0")
    wait_first_leg_is_back(mirror, 1)
    lab.each(mirror.verify)
    assert 0 < copied(mirror) - before <= 4 * REGIONS_PER_MB

    wait_clean(mirror)
    array.export("other")
    mirror.write(lab[2])
    array.export("leg0")
    wait_first_leg_is_back(mirror, 2)
    assert_nothing_is_lost(mirror)


@scenario(**SAN, san=San(arrays=ARRAYS, unexported=("other",), no_path_retry="queue"))
def san_array_loses_its_cache(lab: Lab) -> None:
    """The first leg's array restarts while multipath queues: at once, and only after all paths have failed."""
    mirror = create_on_san(lab)
    array = lab.arrays[0]
    for times in (1, 2):
        flushed = lab.disks.read("leg0", DATA_OFFSET, 4 * MB)
        mirror.write(lab[2])
        array.power_off()
        lab.disks.write("leg0", DATA_OFFSET, flushed)
        if times == 2:
            wait_without_first_leg(mirror)
        array.boot()
        wait_first_leg_is_back(mirror, times)
        lab.each(mirror.verify)
        wait_clean(mirror)
    assert_nothing_is_lost(mirror)


@scenario(**SAN, san=San(arrays=ARRAYS, unexported=("other",), multipath=False), default=False)
def san_lun_changes_without_multipath(lab: Lab) -> None:
    """The first leg reports a reset after a write. Then it is the last leg, and another volume is in its place for a while."""
    mirror = create_on_san(lab)
    mirror.write(lab[1])
    lab[1].run(RESET.format(disk=lab[1].device("leg0")))
    wait_first_leg_is_back(mirror, 1)
    assert "leg 1 may have restarted" in "".join(node.clogd_log() for node in lab.nodes)

    must(lab[1], "leg", "data", "fail", "2")
    wait_degraded(mirror)
    lab.arrays[0].export("other")
    wait_until(lambda: all(node.run(READ.format(path=mirror.path), check=False).status for node in lab.nodes),
               "reads fail, and do not return the other volume's data")
    lab.arrays[0].export("leg0")
    wait_until(lambda: not any(node.run(READ.format(path=mirror.path), check=False).status for node in lab.nodes),
               "the leg is found again")
    mirror.write(lab[2])
    must(lab[1], "leg", "data", "return", "2")
    mirror.wait_complete()
    assert not any(image_of(lab, "other"))
    assert_nothing_is_lost(mirror)


@scenario(**NEEDS | {"nodes": 2, "tags": ("labelled", "accidents", "changed-disks")}, timeout=180)
def first_leg_of_an_idle_mirror_is_formatted(lab: Lab) -> None:
    """Nothing is written to the mirror, and the kernel of the node that reads it reports nothing."""
    begin(lab)
    mirror = LabelledMirror(lab).create()
    mirror.wait_complete()
    mirror.write(lab[1])
    mirror.down()
    mirror.nodes = [lab[1]]
    mirror.up("--local")
    wait_well(mirror)
    lab[2].run(f"mkfs.ext4 -q -F {A}")
    wait_without_first_leg(mirror)
    mirror.verify(lab[1])
