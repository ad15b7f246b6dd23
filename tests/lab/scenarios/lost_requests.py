# SPDX-License-Identifier: GPL-2.0-or-later
"""The kernel drops requests while a daemon stands still. Some it never repeats, and goes on as if they had been answered."""
from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Stripe, assert_replicas_agree, fill_legs, start_daemons, wait_until
from lablib.host.channel import Handle
from lablib.node import Node
from lablib.scenario import scenario

SMALLEST_BUFFER = "--socket-buffer 65536"
QUESTIONS = 200     # more than it holds; each is a process
MEMORY_FOR_QUESTIONS = "384M"
BACK_S = 60         # for a write, from when the daemon goes on
MEMORY = {"log": "clustered-core", "words": ["nosync"]}


def signal_daemon(node: Node, name: str) -> None:
    node.run(f"kill -{name} $(cat /run/cmirrord.pid)")


def overruns(node: Node) -> int:
    return node.clogctl("status", "--json")["node"]["counters"]["kernel_overruns"]


def stop_and_fill_buffer(node: Node) -> Handle:
    """The questions are answered when the daemon goes on."""
    signal_daemon(node, "STOP")
    node.run("dmesg -C")
    questions = node.start(f"for i in $(seq {QUESTIONS}); do dmsetup status asked >/dev/null & done; wait")
    wait_until(lambda: "Unable to send log request" in node.run("dmesg").out, "a full buffer")
    return questions


@scenario(tags=("restart",), memory=MEMORY_FOR_QUESTIONS, timeout=240, default=False)
def requests_that_are_lost_for_good(lab: Lab) -> None:
    """CTR, RESUME, both halves of a suspend and DTR are lost: no mirror waits for ever, none stays that is gone."""
    fill_legs(lab)
    start_daemons(lab, SMALLEST_BUFFER)
    node = lab[1]
    resumed = ClusterMirror(lab).create()
    resumed.wait_in_sync()
    asked = ClusterMirror(lab, "asked", nodes=lab.nodes[:2], **MEMORY).create()
    ClusterMirror(lab, "removed", nodes=[node], **MEMORY).create()
    stripe, other = Stripe(resumed.path, 1, 0, 4), Stripe(resumed.path, 2, 8, 4)
    stripe.write(node)

    node.dm_suspend("m")
    questions = stop_and_fill_buffer(node)
    node.dm_resume("m")
    node.dm_remove("removed")
    line = node.mirror_line("new", **MEMORY)
    refused = node.run(f"dmsetup create --noudevsync --noudevrules new --table '{line}'", check=False)
    assert refused.status != 0, "a table whose CTR is lost is refused"
    signal_daemon(node, "CONT")

    stripe.start_write(node, runtime=1).wait(BACK_S)
    questions.wait(BACK_S)
    assert overruns(node), "no request was lost"
    wait_until(lambda: [log["uuid"] for log in node.clogctl("status", "--json")["logs"]] == ["lab-asked", "lab-m"],
               "the removed mirror to be forgotten")
    other.write(lab[2])
    stripe.verify(lab[3])
    other.verify(node)

    # The other half: a suspend of which nobody hears, resumed when the daemon is back. On another node: the first one's
    # daemon has enlarged its buffer.
    node = lab[2]
    questions = stop_and_fill_buffer(node)
    node.dm_suspend("m")
    signal_daemon(node, "CONT")
    questions.wait(BACK_S)
    other.write(lab[3])
    node.dm_resume("m")
    stripe.start_write(node, runtime=1).wait(BACK_S)
    resumed.wait_in_sync()
    assert_replicas_agree(lab)
    asked.remove()
    resumed.end()
