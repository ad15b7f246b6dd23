# SPDX-License-Identifier: GPL-2.0-or-later
"""Each system call of a start, a change of legs and a stop fails once on node 2, and hangs once (node/faulty_calls.c)."""
import itertools
import re
from typing import Callable

from lablib.cluster import Lab
from lablib.clustered import wait_until
from lablib.host.channel import Handle
from lablib.labelled import COMMAND_S, MB, LabelledMirror, connect_all, must
from lablib.legs import fill_legs, passing_state, start_daemon
from lablib.node import Node
from lablib.programs.gfs2 import CLUSTER
from lablib.programs.stripe import node_program
from lablib.scenario import scenario
from scenarios.labelled import RING_OFFSET

NEEDS = {"nodes": 2, "disks": {"leg0": "8M", "leg1": "8M"}, "modules": ("dm_zero",), "tags": ("labelled",), "timeout": 1800}
VARIANTS = {"all": {"one_in": 1}, "some": {"one_in": 9}}
CONTROL = "/run/faulty-calls"
FAIL, HANG, HANG_ELSEWHERE, HANGING, NOTHING = "f", "h", "o", "H", "-"
ERROR = "Cannot allocate memory"
OUTPUT = "/run/output"
PATIENCE_S = 40
RING_BYTES = 128 << 10
# Three for its tables, and three for its disks and its log. The device for the tail of the read device goes a moment later.
DEVICES = 6
DEVICES_WITH_TARGET = 4
# libdevmapper never repeats its first call, and may hide the error.
FIRST_CONTACT = re.compile(f"cannot reach clogd: {ERROR}|cannot find its devices: ({ERROR}|Input/output error)")
IN_STATUS = re.compile("legs-(change|use)")
# How the status names these calls. Those for the devices of disks, and for the tail of the read device, are part of other steps.
DEVICE_CALL = re.compile(r"ioctl ((?:create|remove|suspend|resume|load a table for) data(?:-clogd-read|-clogd-write)?) in")


class Faults:
    def __init__(self, lab: Lab, one_in: int) -> None:
        self.lab, self.node, self.one_in = lab, lab[2], one_in
        self.preload = f"LD_PRELOAD={node_program(lab.rundir, 'faulty_calls', is_library=True)}"
        self.calls: list[str] = []
        self.node.run(f"rm -f {CONTROL}; truncate -s 20K {CONTROL}")
        fill_legs(lab)
        start_daemon(lab[1])
        self.node.start_clogd("--replace-legs on", env=f"STATE_DIRECTORY={passing_state(self.node)} {self.preload}")
        connect_all(lab)
        self.mirror = LabelledMirror(lab).create("--nosync")

    def order(self, order: str) -> None:
        self.node.run(f"printf '{order}{self.one_in}\\n' 1<>{CONTROL}")

    def look(self) -> tuple[str, str]:
        """The order as it is now, and the call that was chosen since it was given."""
        line = self.node.run(f"head -n 1 {CONTROL}").out.strip()
        return line[0], line[2:]

    def end(self) -> str:
        """Returns the call."""
        self.node.run(f"printf %s {NOTHING} 1<>{CONTROL}")
        call = self.look()[1]
        if call:
            self.calls.append(call)
            self.lab.note(call)
        return call

    def each(self, step: Callable[[int], None]) -> None:
        """Takes the steps in turn, until neither of the two meets a new call."""
        for turn in itertools.count():
            before = len(self.calls)
            step(0)
            step(1)
            if len(self.calls) == before:
                break
        self.lab.note(f"{len(self.calls)} calls in {turn + 1} turns")
        assert len(self.calls) * self.one_in > 50

    def await_hang(self, is_over: Callable[[], bool]) -> str:
        """Returns the call that hangs, or nothing if the work has ended without one."""
        wait_until(lambda: self.look()[0] == HANGING or is_over(), "a call hangs", PATIENCE_S)
        order, call = self.look()
        return call if order == HANGING else ""

    def start(self, *words: str) -> Handle:
        return self.node.start(f"{self.preload} {self.node.binary('clogctl')} {' '.join(words)} 2>{OUTPUT}")

    def output(self) -> str:
        return self.node.run(f"cat {OUTPUT}").out


def write(node: Node) -> None:
    node.run(f"dd if=/dev/zero of=/dev/mapper/data bs=4k seek={node.ident} count=1 oflag=direct", PATIENCE_S)


def newest_record(lab: Lab) -> bytes:
    """Of the first leg. Its generation follows 20 bytes of magic number, hash and features."""
    ring = lab.disks.read("leg0", MB + RING_OFFSET, RING_BYTES)
    return max((ring[at:at + 4096] for at in range(0, len(ring), 4096)), key=lambda block: int.from_bytes(block[20:28], "little"))


def expected_step(call: str) -> str:
    named = DEVICE_CALL.match(call)
    return named[1] if named else ""


def has_changed(faults: Faults, uses_both: int) -> bool:
    log = faults.mirror.status(faults.node)
    return (log["legs"][1]["state"] == ("in use" if uses_both else "not in use") and not log["changing_legs"]
            and not log["change_waits_for"])


def ask_for_change(faults: Faults, uses_both: int) -> Handle:
    node = faults.lab[1]
    return node.start(f"{node.binary('clogctl')} leg data {'return' if uses_both else 'fail'} 2")


@scenario(**NEEDS, variants=VARIANTS, only_in_full=["all"])
def calls_of_a_change_fail(lab: Lab, one_in: int) -> None:
    """The change ends by itself. If an attempt has failed, the journal has the step and the error."""
    faults = Faults(lab, one_in)

    def change(uses_both: int) -> None:
        logged = len(faults.node.clogd_log())
        faults.order(FAIL)
        ask_for_change(faults, uses_both).wait(COMMAND_S)
        wait_until(lambda: has_changed(faults, uses_both), "the legs are changed", PATIENCE_S)
        call = faults.end()
        lab.each(write)
        causes = re.findall(r"its table cannot be changed.*", faults.node.clogd_log()[logged:])
        assert all(ERROR in cause for cause in causes), (call, causes)
        if expected_step(call):
            assert any(f"cannot {expected_step(call)}: " in cause for cause in causes) or "load" in call, (call, causes)

    faults.each(change)


@scenario(**NEEDS, variants=VARIANTS, only_in_full=["all"])
def calls_of_a_change_hang(lab: Lab, one_in: int) -> None:
    """The status on node 2 names the step, and that on node 1 names node 2. A look at the disks is named in the journal."""
    faults = Faults(lab, one_in)
    mirror = faults.mirror

    def check_hang(call: str, logged: int) -> None:
        step = expected_step(call)
        if IN_STATUS.search(call):
            wait_until(lambda: f"clogd's helper to {step}" in mirror.status(faults.node)["change_waits_for"], call)
        elif "legs-" in call:
            wait_until(lambda: "clogd's helper is still waiting to" in faults.node.clogd_log()[logged:], call)
        if step.endswith("-write") and "legs-change" in call:
            wait_until(lambda: mirror.status(lab[1])["changing_legs"] == [2], f"node 1 names node 2 for {call}")

    def change(uses_both: int) -> None:
        logged = len(faults.node.clogd_log())
        faults.order(HANG)
        command = ask_for_change(faults, uses_both)
        while call := faults.await_hang(lambda: command.poll() is not None and has_changed(faults, uses_both)):
            check_hang(call, logged)
            faults.calls.append(call)
            lab.note(call)
            logged = len(faults.node.clogd_log())
            # The journal names a step only once, so the other calls of that helper get their turn later.
            faults.order(HANG_ELSEWHERE if "legs-" in call and not IN_STATUS.search(call) else HANG)
        faults.end()
        lab.each(write)

    faults.each(change)


@scenario(**NEEDS, variants=VARIANTS, only_in_full=["all"])
def calls_of_a_start_and_a_stop_fail(lab: Lab, one_in: int) -> None:
    """The command succeeds. Only if it reaches neither clogd nor device-mapper does it say so, and change nothing."""
    faults = Faults(lab, one_in)
    problems = []
    when_up = DEVICES_WITH_TARGET if lab.has_own_target else DEVICES

    def run(is_start: int) -> None:
        words = ("up" if is_start else "down", "--local", "data")
        faults.order(FAIL)
        result = faults.start(*words).wait(COMMAND_S, check=False)
        call = faults.end()
        devices = [name for name in faults.node.run("dmsetup ls").out.split() if re.fullmatch("data.*(?<!-zero)", name)]
        if result.status:
            lab.note(faults.output().strip())
            if not (FIRST_CONTACT.search(faults.output()) and len(devices) == (0 if is_start else when_up)):
                problems.append((words[0], call, faults.output()))
            must(faults.node, *words)
        elif len(devices) != (when_up if is_start else 0):
            problems.append((words[0], call, devices))
            must(faults.node, *words)
        lab.each(write, lab.nodes if is_start else [lab[1]])
        assert CLUSTER.encode() in newest_record(lab), call

    faults.each(run)
    assert not problems, problems


@scenario(**NEEDS, variants=VARIANTS, only_in_full=["all"])
def calls_of_a_start_and_a_stop_hang(lab: Lab, one_in: int) -> None:
    """The command says what it waits for, and node 1 goes on writing."""
    faults = Faults(lab, one_in)

    def run(is_start: int) -> None:
        faults.order(HANG)
        command = faults.start("up" if is_start else "down", "--local", "data")
        while call := faults.await_hang(lambda: command.poll() is not None):
            if "clogctl" in call:
                wait_until(lambda: f"Still waiting to {expected_step(call)}" in faults.output().strip().rpartition("\n")[2], call)
            write(lab[1])
            faults.calls.append(call)
            lab.note(call)
            faults.order(HANG)
        faults.end()
        assert command.wait(check=False).status == 0, faults.output()
        lab.each(write, lab.nodes if is_start else [lab[1]])

    faults.each(run)
