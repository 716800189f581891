"""The parent process of one real program: `python guardian.py SOCKET FOLDER PROGRAM ARGS…`.

It starts the program in a new session, and kills it and all its descendants when the program exits or the socket
closes. The kernel closes the socket however Swarmscope ends, so even `kill -9` leaves nothing behind.
It then removes the program's temporary FOLDER, unless that argument is empty.

It reports on the socket with the lines `pid N`, `exit STATUS` and `error TEXT`. It imports only the standard library.
"""

import ctypes
import os
import select
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
ENVIRONMENT_PREFIX = "SWARMSCOPE_SET_"
"""Variables with this prefix are meant for the program only, which gets them without it."""


def guard(channel: int, command: list[str]) -> None:
    """Run `command`, and report on the socket `channel`."""
    _prctl(PR_SET_CHILD_SUBREAPER, 1)  # orphaned descendants become our children, even those in other sessions
    signals, signal_writer = os.pipe()
    os.set_blocking(signal_writer, False)
    signal.set_wakeup_fd(signal_writer)
    for number in (signal.SIGCHLD, signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    try:
        program = subprocess.Popen(
            command,
            env=_program_environment(),
            start_new_session=True,
            preexec_fn=lambda: _prctl(PR_SET_PDEATHSIG, signal.SIGKILL),
        )
    except OSError as error:
        _report(channel, f"error {error.strerror}")
        return
    try:
        for stream in range(3):  # only the program may keep the pipes open
            os.close(stream)
        _report(channel, f"pid {program.pid}")
        while program.poll() is None:
            readable, _, _ = select.select([channel, signals], [], [])
            if channel in readable or set(os.read(signals, 256)) != {signal.SIGCHLD}:
                break
    finally:
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(program.pid, signal.SIGKILL)
        status = program.wait()
        _kill_adopted_children()
        _remove_libfaketime_files(program.pid)
        _report(channel, f"exit {status}")


def _program_environment() -> dict[str, str]:
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(ENVIRONMENT_PREFIX)}
    added = {name: value for name, value in os.environ.items() if name not in inherited}
    return inherited | {name.removeprefix(ENVIRONMENT_PREFIX): value for name, value in added.items()}


def _prctl(option: int, value: int) -> None:
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(option, ctypes.c_ulong(value), 0, 0, 0)


def _report(channel: int, line: str) -> None:
    with suppress(OSError):  # Swarmscope is gone
        os.write(channel, f"{line}\n".encode())


def _kill_adopted_children() -> None:
    """Kill and reap children until none is left. Each one that dies passes its own children to this process."""
    with suppress(ChildProcessError):
        while True:
            os.waitpid(-1, os.WNOHANG)
            for child in _children():
                with suppress(ProcessLookupError, PermissionError):
                    os.kill(child, signal.SIGKILL)
            os.wait()


def _remove_libfaketime_files(program: int) -> None:
    """Remove the shared memory that libfaketime leaves behind when its process is killed."""
    for name in (f"faketime_shm_{program}", f"sem.faketime_sem_{program}"):
        with suppress(OSError):
            Path("/dev/shm", name).unlink()


def _children() -> list[int]:
    children = []
    for process in Path("/proc").iterdir():
        with suppress(OSError, ValueError):  # it has exited, or is not a process
            _state, parent, *_ = (process / "stat").read_bytes().rpartition(b")")[2].split()
            if int(parent) == os.getpid():
                children.append(int(process.name))
    return children


if __name__ == "__main__":
    try:
        guard(int(sys.argv[1]), sys.argv[3:])
    finally:
        if sys.argv[2]:
            import shutil

            shutil.rmtree(sys.argv[2], ignore_errors=True)
