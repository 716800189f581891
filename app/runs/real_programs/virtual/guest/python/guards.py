"""Ends a program that reaches outside its process, where virtual time does not apply.

This is not a sandbox: it only gives a clear message for the usual ways.
"""

from __future__ import annotations

import _posixsubprocess
import errno
import faulthandler
import signal
import socket
import sys
from collections.abc import Callable
from functools import partial
from types import FrameType
from typing import Any, NoReturn

from app.runs.real_programs.virtual.guest.channel import SimulationChannel
from app.runs.real_programs.virtual.guest.python.libraries import find_library
from app.runs.real_programs.virtual.guest.server import CHANNEL

OPENED_SOCKET, STARTED_PROCESS = "opened a socket", "started a process"
_ACTIONS = {
    **dict.fromkeys(["socket.bind", "socket.connect", "socket.sendto", "socket.getaddrinfo"], OPENED_SOCKET),
    **dict.fromkeys(
        ["subprocess.Popen", "os.system", "os.fork", "os.forkpty", "os.exec", "os.posix_spawn", "os.spawn"],
        STARTED_PROCESS,
    ),
}
_LIBRARY_FOLDERS = ("/site-packages/", "/dist-packages/")
_NATIVE_EVENT_LOOPS = ("uvloop", "gevent")


class UnsupportedActionError(OSError):
    """Tells a library that the system lacks a feature. If nothing handles the error, `refuse` ends the test."""

    def __init__(self, refuse: Callable[[], NoReturn]) -> None:
        super().__init__(errno.ENOTSUP, "Not supported in virtual time")
        self.refuse = refuse


def install_guards(channel: SimulationChannel) -> None:
    """Refuse network sockets, new processes, and event loops that wait in native code. asyncio needs socket pairs."""

    def refuse(action: str) -> NoReturn:
        frames = _stack()
        places = [(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name) for frame in frames]
        trace = "".join(f'  File "{file}", line {line} in {name}\n' for file, line, name in places)
        if action in (OPENED_SOCKET, STARTED_PROCESS) and _is_feature_test(frames):
            raise UnsupportedActionError(partial(channel.refuse, action, trace))
        channel.refuse(action, trace)

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event in _ACTIONS:
            if sys._getframe(1).f_code is not find_library.__wrapped__.__code__:
                refuse(_ACTIONS[event])
        elif event == "socket.__new__" and arguments[1] in (socket.AF_INET, socket.AF_INET6):
            refuse(OPENED_SOCKET)
        elif event == "import" and arguments[0].partition(".")[0] in _NATIVE_EVENT_LOOPS and "." in arguments[0]:
            refuse(f"imported the native event loop {arguments[0].partition('.')[0]}")

    sys.addaudithook(audit)
    vars(_posixsubprocess)["fork_exec"] = lambda *_: refuse(STARTED_PROCESS)  # `multiprocessing` calls it
    faulthandler.register(signal.SIGVTALRM, CHANNEL, chain=True)  # Swarmscope ends a stuck process with this signal.


def _stack() -> list[FrameType]:
    """Return the frames of this thread, the innermost first."""
    frames = [sys._getframe(1)]
    while caller := frames[-1].f_back:
        frames.append(caller)
    return frames


def _is_feature_test(frames: list[FrameType]) -> bool:
    """Return whether `platform`, or a library that is being imported, examines the system and so expects an OSError.

    For example, urllib3 opens a socket to find out whether IPv6 is available.
    """
    for frame in frames:
        module, code = frame.f_globals.get("__name__"), frame.f_code
        if module == "platform":
            return True
        if code.co_name == "<module>":
            return module != "__main__" and any(folder in code.co_filename for folder in _LIBRARY_FOLDERS)
    return False
