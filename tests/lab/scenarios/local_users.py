# SPDX-License-Identifier: GPL-2.0-or-later
"""Users without privileges on a node: whatever names, locks and connections they hold, the daemon starts and serves root."""
import shlex

from lablib.cluster import Lab
from lablib.clustered import ClusterMirror, Stripe, fill_legs, wait_until
from lablib.host.channel import Handle, Result
from lablib.node import Node
from lablib.programs.clogd import NO_DAEMON
from lablib.programs.released import RELEASES, TODAY
from lablib.scenario import scenario
from scenarios.manual import GROUPS, NOBODY

NEEDS = {"nodes": 1, "corosync": False, "tags": ("local-users",)}
MONITOR = "setpriv --reuid=65534 --regid=4242 --clear-groups"
READY = "/dev/shm/ready"
CONNECTIONS = 100
PRELUDE = """
import contextlib, fcntl, os, signal, socket
held = []
def connect(kind, address):
    held.append(socket.socket(socket.AF_UNIX, kind))
    held[-1].connect(address)
    return held[-1]
"""
TAKE_LOCK = """
fcntl.lockf(os.open("/run/cmirrord.pid", os.O_RDONLY), fcntl.LOCK_SH)
"""
STAY_CONNECTED = f"""
for _ in range({CONNECTIONS}):
    with contextlib.suppress(OSError):
        connect(socket.SOCK_SEQPACKET, "/run/clogd.sock")
"""
# Without clogctl, which would not even ask.
ASK_TO_STOP = """
daemon = connect(socket.SOCK_SEQPACKET, "/run/clogd.sock")
daemon.recv(1)
daemon.send(b"\\1\\1\\12stop force")
assert daemon.recv(100) == b""
"""


def hold(node: Node, user: str, script: str) -> Handle:
    """Runs the script as that user, who then keeps all that it has got."""
    node.run(f"rm -f {READY}")
    program = f"{PRELUDE}{script}open('{READY}', 'w')\nsignal.pause()"
    holder = node.start(f"cd /; exec {user} python3 -c {shlex.quote(program)}")
    wait_until(lambda: holder.poll() or node.run(f"test -e {READY}", check=False).status == 0, "the user has it all")
    assert holder.poll() is None, holder.poll()
    return holder


def clogctl_as(node: Node, user: str, words: str, version: str = TODAY) -> Result:
    node.run(f"install -D -m 755 {node.binary('clogctl', version)} /run/bin/clogctl")
    return node.run(f"cd /; {user} /run/bin/clogctl {words}", check=False)


def begin(lab: Lab, options: str = "") -> ClusterMirror:
    fill_legs(lab)
    lab[1].run(GROUPS)
    lab[1].start_clogd(f"--standalone {options}")
    lab[1].run("umount /etc/group")
    mirror = ClusterMirror(lab).create()
    mirror.wait_in_sync()
    return mirror


@scenario(**NEEDS)
def user_takes_the_daemons_lock(lab: Lab) -> None:
    """While no daemon runs, a user locks its PID file. The next one starts, and writes go on."""
    node = lab[1]
    mirror = begin(lab)
    node.kill_clogd()
    holder = hold(node, NOBODY, TAKE_LOCK)
    told = node.clogctl_run("status")
    assert told.status == NO_DAEMON and "no clogd runs" in told.err, told
    node.run("chmod 755 /run/clogd")
    node.start_clogd("--standalone")
    Stripe(mirror.path, 1, 0, 1).write(node)
    assert "another daemon is running" in node.run(f"{node.binary('clogd')} -f --standalone", check=False).err
    assert node.run(f"{NOBODY} flock -n /run/clogd true", check=False).status != 0
    holder.kill()


@scenario(**NEEDS, default=False)
def users_use_up_connections_and_shared_memory(lab: Lab) -> None:
    """A stranger's connections cost the daemon nothing, and a reader's do not keep root out. /dev/shm may be full."""
    def usage() -> tuple[int, int]:
        out = node.run("cd /proc/$(cat /run/cmirrord.pid); ls fd | wc -l; awk '/VmPeak/ { print $2 }' status").out
        descriptors, peak_kb = map(int, out.split())
        return descriptors, peak_kb

    node = lab[1]
    mirror = begin(lab, "--read-group monitoring")
    before = usage()
    holders = [hold(node, NOBODY, STAY_CONNECTED)]
    assert node.clogctl_run("status").status == 0 and clogctl_as(node, "", "status", RELEASES[-1]).status == 0
    after = usage()
    assert after[0] < before[0] + CONNECTIONS // 10 and after[1] < before[1] + (16 << 10), (before, after)
    assert node.clogd_log().count("refused a control connection") < CONNECTIONS // 10
    holders.append(hold(node, MONITOR, STAY_CONNECTED))
    assert "busy" in clogctl_as(node, MONITOR, "status").err
    assert node.clogctl_run("status").status == 0
    for holder in holders:
        holder.kill()

    node.kill_clogd()
    node.run("mount -t tmpfs -o size=64k none /dev/shm")
    try:
        assert "No space" in node.run(f"{NOBODY} sh -c 'cat /dev/zero >/dev/shm/full'", check=False).err
        node.start_clogd("--standalone")
        Stripe(mirror.path, 1, 0, 1).write(node)
    finally:
        node.run("umount -l /dev/shm")


@scenario(**NEEDS)
def monitoring_user_only_reads(lab: Lab) -> None:
    """`read-group` lets a user see all and change nothing. `group` permits all, with today's programs and the released ones."""
    node = lab[1]
    begin(lab, "--read-group monitoring")
    for words in ("status", "status m", "status --json", "check", "metrics", "map m", "watch m --until-in-sync", "log-level",
                  "resync-limit"):
        result = clogctl_as(node, MONITOR, words)
        assert result.status == 0 and result.out, (words, result)
    for words in ("fenced 2", "stop --force", "log-level debug", "resync-limit 1M", "dump", "leg m fail 1"):
        result = clogctl_as(node, MONITOR, words)
        assert result.status == 2 and "may only read" in result.err, (words, result)
    hold(node, MONITOR, ASK_TO_STOP).kill()
    assert clogctl_as(node, MONITOR, "stop --force", RELEASES[-1]).status == 2
    assert "does not answer this user" in clogctl_as(node, NOBODY, "status").err
    assert node.clogctl("log-level") == "info\n" and "Operation not permitted" in node.clogd_log()

    for daemon, clogctl in ((TODAY, TODAY), (TODAY, RELEASES[-1]), (RELEASES[-1], TODAY)):
        node.kill_clogd()
        node.run(GROUPS)
        node.start_clogd("--standalone --group monitoring", version=daemon)
        node.run("umount /etc/group")
        assert clogctl_as(node, MONITOR, "log-level debug", clogctl).out == "debug\n", (daemon, clogctl)
