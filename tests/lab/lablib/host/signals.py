# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes signals away from a process of the host: to a node's kernel they are interrupts that it has lost."""
import contextlib
import ctypes
import os
import signal
import threading
from typing import Iterator

# ptrace(2)
PTRACE_CONT = 7
PTRACE_DETACH = 17
PTRACE_SEIZE = 0x4206

LIBC = ctypes.CDLL(None, use_errno=True)


def _ptrace(request: int, pid: int, number: int = 0) -> None:
    if LIBC.ptrace(request, pid, ctypes.c_void_p(0), ctypes.c_void_p(number)):
        raise OSError(ctypes.get_errno(), f"cannot trace process {pid}")


@contextlib.contextmanager
def losing(pid: int, lost: signal.Signals) -> Iterator[list[int]]:
    """While the body runs, this child of ours gets no such signal. The list has an entry for each that it has lost."""
    taken: list[int] = []
    traced = threading.Event()
    ended = threading.Event()

    def trace() -> None:
        try:
            _ptrace(PTRACE_SEIZE, pid)
        finally:
            traced.set()
        while True:
            number = os.WSTOPSIG(os.waitpid(pid, 0)[1])
            if number == lost:
                taken.append(number)
            request = PTRACE_DETACH if ended.is_set() else PTRACE_CONT
            _ptrace(request, pid, 0 if number == lost else number)
            if request == PTRACE_DETACH:
                return

    tracer = threading.Thread(target=trace)
    tracer.start()
    traced.wait()
    try:
        yield taken
    finally:
        ended.set()
        os.kill(pid, lost)      # a tracer can only let go of a process that has stopped
        tracer.join()
