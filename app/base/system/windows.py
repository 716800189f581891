"""Calls to the Windows API that the standard library does not offer. Import this module only on Windows."""

import ctypes
import os
import stat
import subprocess
import sys
from collections.abc import Sequence
from ctypes import wintypes
from typing import TextIO

assert sys.platform == "win32"

import msvcrt  # noqa: E402

CREATE_SUSPENDED = 0x4
JOB_OBJECT_EXTENDED_LIMIT_INFORMATION = 9
JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE = 0x2000

_kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)
_kernel32.CreateJobObjectW.restype = wintypes.HANDLE


class _BasicLimits(ctypes.Structure):
    """JOBOBJECT_BASIC_LIMIT_INFORMATION."""

    _fields_ = (
        ("user_time_limits", ctypes.c_int64 * 2),
        ("flags", wintypes.DWORD),
        ("working_set_sizes", ctypes.c_size_t * 2),
        ("active_process_limit", wintypes.DWORD),
        ("affinity", ctypes.c_size_t),
        ("priority_and_scheduling_classes", wintypes.DWORD * 2),
    )


class _ExtendedLimits(ctypes.Structure):
    """JOBOBJECT_EXTENDED_LIMIT_INFORMATION."""

    _fields_ = (("basic", _BasicLimits), ("io_counters", ctypes.c_uint64 * 6), ("memory_sizes", ctypes.c_size_t * 4))


def is_other_device(stream: TextIO) -> bool:
    """Return whether `stream` is a device other than a console, such as NUL."""
    try:
        descriptor = stream.fileno()
    except OSError, ValueError:
        return False
    handle = wintypes.HANDLE(msvcrt.get_osfhandle(descriptor))
    is_console = _kernel32.GetConsoleMode(handle, ctypes.byref(wintypes.DWORD()))
    return stat.S_ISCHR(os.fstat(descriptor).st_mode) and not is_console


class JobObject:
    """A program with pipes for its standard streams. Creating it starts the program, and raises OSError.

    Windows ends the program and all its descendants when the job is closed, or when this process ends in any way.
    """

    def __init__(self, command: Sequence[str]) -> None:
        self._handle: int | None = _check(_kernel32.CreateJobObjectW(None, None))
        try:
            self.process = self._start(command)
        except OSError:
            self.close()
            raise

    def _start(self, command: Sequence[str]) -> subprocess.Popen[bytes]:
        job = wintypes.HANDLE(self._handle)
        limits = _ExtendedLimits(_BasicLimits(flags=JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE))
        _check(
            _kernel32.SetInformationJobObject(
                job, JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, ctypes.byref(limits), ctypes.sizeof(limits)
            )
        )
        # The program is suspended until it is in the job, so that no descendant starts outside it.
        flags = CREATE_SUSPENDED | subprocess.CREATE_NEW_PROCESS_GROUP
        process = subprocess.Popen(
            command,
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            creationflags=flags,
        )
        handle = wintypes.HANDLE(process._handle)  # type: ignore[attr-defined]
        try:
            _check(_kernel32.AssignProcessToJobObject(job, handle))
        except OSError:
            process.kill()
            raise
        ctypes.WinDLL("ntdll").NtResumeProcess(handle)
        return process

    def close(self) -> None:
        """End every process of the job."""
        handle, self._handle = self._handle, None
        if handle is not None:
            _kernel32.CloseHandle(wintypes.HANDLE(handle))


def _check(result: int | None) -> int:
    if not result:
        raise ctypes.WinError(ctypes.get_last_error())
    return result
