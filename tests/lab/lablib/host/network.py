# SPDX-License-Identifier: GPL-2.0-or-later
"""The nodes' network: one switch of their own, and partitions.

A partition is a wrong hardware address for the nodes on the other side: what is sent to them is lost
without a word, as on a wire that was cut, and the interface and its addresses stay.
"""
import contextlib
import ctypes
import os
import select
import socket
import struct
import subprocess
import threading
import time
from typing import Iterable

from .errors import LabTimeout
from .preload import build_preloaded
from .rundir import RunDir

PREFIX = "10.77.0."
NOWHERE = "02:00:00:00:ff:ff"
# How uml_switch is asked for a port: a magic number, version 3, REQ_NEW_CONTROL, and the struct sockaddr_un of the asker.
# It answers with its own.
PORT_REQUEST = struct.Struct("=IIIH108s2x")
PORT_ANSWER = struct.Struct("=H108s")
FRAME_MAX = 1 << 16
CLONE_NEWNET = 0x40000000


def address(ident: int) -> str:
    return f"{PREFIX}{ident}"


def hardware_address(ident: int) -> str:
    return f"02:00:00:00:00:{ident:02x}"


def lengthen_queues(packets: int) -> None:
    """For measurements on a SAN. A port of the switch usually holds 10 packets, so each large transfer loses some, and waits for TCP.

    The length belongs to a network namespace, so this process gets its own, with no way out.
    """
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    with open("/proc/sys/net/unix/max_dgram_qlen", "w", encoding="ascii") as setting:
        setting.write(str(packets))


class Switch:
    def __init__(self, rundir: RunDir) -> None:
        self.socket = os.path.join(rundir.images, "switch")
        self.reaper = rundir.reaper
        # It ends at the end of its standard input.
        self.process = subprocess.Popen(["uml_switch", "-unix", self.socket], stdin=subprocess.PIPE,
                                        env={**os.environ, "LD_PRELOAD": build_preloaded(rundir)},
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        self.reaper.add_group(self.process.pid)
        deadline = time.monotonic() + 10
        while not os.path.exists(self.socket):
            if time.monotonic() > deadline:
                raise LabTimeout("uml_switch does not start")
            time.sleep(0.01)

    def port(self, ident: int) -> str:
        return f"eth0=daemon,{hardware_address(ident)},unix,{self.socket}"

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.reaper.drop_group(self.process.pid)
        if os.path.exists(self.socket):
            os.unlink(self.socket)


class Cable:
    """From the switch to a datagram socket, `end`, on which a machine sends and receives Ethernet frames.

    The switch has one buffer for all its ports, which a paused machine would fill. So a thread passes the frames on, and
    drops those that find no room.
    """

    def __init__(self, switch: Switch) -> None:
        self._near, self.end = socket.socketpair(type=socket.SOCK_DGRAM)
        self._port = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        name = f"\0clogd-lab-{os.getpid()}-{self._port.fileno()}".encode().ljust(108, b"\0")
        self._port.bind(name)
        self._control = socket.socket(socket.AF_UNIX)
        self._control.connect(switch.socket)
        self._control.sendall(PORT_REQUEST.pack(0xfeedface, 3, 0, socket.AF_UNIX, name))
        self._port.connect(PORT_ANSWER.unpack(self._control.recv(PORT_ANSWER.size, socket.MSG_WAITALL))[1])
        self._thread = threading.Thread(target=self._relay, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._control.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        for each in (self._control, self._port, self._near, self.end):
            each.close()

    def _relay(self) -> None:
        other = {self._near: self._port, self._port: self._near}
        while self._control not in (ready := select.select([self._control, *other], [], [])[0]):
            for source in ready:
                with contextlib.suppress(BlockingIOError, ConnectionError):
                    other[source].send(source.recv(FRAME_MAX), 0 if source is self._near else socket.MSG_DONTWAIT)


def neighbour_command(reachable: Iterable[int], unreachable: Iterable[int]) -> str:
    """The command that makes a node reach some nodes, and others not."""
    where = [(ident, hardware_address(ident)) for ident in reachable]
    where += [(ident, NOWHERE) for ident in unreachable]
    return "; ".join(f"ip neighbour replace {address(ident)} lladdr {target} dev eth0 nud permanent"
                     for ident, target in where) or "true"
