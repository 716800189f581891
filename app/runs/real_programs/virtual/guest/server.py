"""The fork server: a process that has loaded a program's runtime, and copies itself for each node.

Its standard input is a socket. It first answers `ready` or `error TEXT`, and then each request with a line:

    start       with three file descriptors: the channel, output and error. The answer is the process id.
    stop PID    kills the process. The answer is its exit status.
"""

from __future__ import annotations

import gc
import os
import signal
import socket
from collections.abc import Callable, Mapping
from typing import Any, NoReturn

CHANNEL = 3  # the file descriptor of a node's connection to the simulation
MAX_REQUEST_BYTES = 64
INTERNAL_ERROR = 70

RunNode = Callable[[], NoReturn]
"""Runs the program in a new process."""


class UnsupportedProgramError(Exception):
    """The program cannot run in virtual time. The message says why."""


def serve(prepare: Callable[..., RunNode], settings: Mapping[str, Any]) -> None:
    """Load the runtime with `prepare(**settings)`, and serve requests until Swarmscope closes the socket."""
    requests = socket.socket(fileno=0)
    os.dup2(0, CHANNEL)  # The runtime must not take this number for a file of its own.
    try:
        run_node = prepare(**settings)
    except UnsupportedProgramError as error:
        requests.sendall(f"error {' '.join(str(error).split())}\n".encode(errors="replace"))
        return
    gc.freeze()  # A collection in a node would copy most of the server's memory.
    requests.sendall(b"ready\n")
    while True:
        request, descriptors, _, _ = socket.recv_fds(requests, MAX_REQUEST_BYTES, 3)
        if not request:
            return
        if request == b"start":
            answer = os.fork()
            if not answer:
                requests.detach()
                _become_node(descriptors, run_node)
            for descriptor in descriptors:
                os.close(descriptor)
        else:
            answer = _stop(int(request.split()[1]))
        requests.sendall(b"%d\n" % answer)


def _become_node(descriptors: list[int], run_node: RunNode) -> NoReturn:
    try:
        for target, descriptor in zip((CHANNEL, 1, 2), descriptors, strict=True):
            os.dup2(descriptor, target)
            os.close(descriptor)
        nothing = os.open(os.devnull, os.O_RDONLY)  # Input comes through the channel.
        os.dup2(nothing, 0)
        os.close(nothing)
        run_node()
    except BaseException:
        import traceback

        traceback.print_exc()
    finally:
        os._exit(INTERNAL_ERROR)


def _stop(process: int) -> int:
    """Kill `process` unless it has ended, and return its exit status. Its id is not reused before that."""
    os.kill(process, signal.SIGKILL)
    return os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
