"""The WASI functions for time, waiting, random numbers and the process. Their names are those of the specification."""

from __future__ import annotations

import errno
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from random import Random
from struct import Struct
from typing import NoReturn

from app.runs.real_programs.virtual.guest.channel import (
    NAP,
    READING_TIME,
    SECOND,
    BusyWait,
    ProcessStart,
    SimulationChannel,
)
from app.runs.real_programs.virtual.guest.wasi.descriptors import InputStream, OutputStream
from app.runs.real_programs.virtual.guest.wasi.files import FileFunctions
from app.runs.real_programs.virtual.guest.wasi.memory import ERROR_NUMBERS, U32, U64, LinearMemory, os_error

WALL_CLOCK, MONOTONIC_CLOCK = 0, 1  # The other clocks measure processor time.
CLOCK_EVENT, READ_EVENT = 0, 1
ABSOLUTE_TIME = 1
NEVER = 1 << 62  # A timeout from this value on does not end.
MAX_STARVATION = 5 * SECOND
_SUBSCRIPTION = Struct("<QB7xI4xQ8xH6x")  # user data, kind, clock or descriptor, timeout, flags
_EVENT = Struct("<QHB5xQH6x")  # user data, error, kind, bytes, flags


class SystemFunctions:
    """The system around one instance. `files` has the other WASI functions. Raises OSError.

    Standard input is in non-blocking mode unless `is_input_blocking`.
    """

    def __init__(
        self,
        channel: SimulationChannel,
        start: ProcessStart,
        memory: LinearMemory,
        arguments: Sequence[str],
        variables: Mapping[str, str],
        *,
        is_input_blocking: bool,
    ) -> None:
        self.channel = channel
        self._memory = memory
        self._rng = Random(start.seed)
        self._arguments = [os.fsencode(argument) + b"\0" for argument in arguments]
        self._variables = [os.fsencode(f"{name}={value}") + b"\0" for name, value in variables.items()]
        self.busy_wait = BusyWait()
        self._last_seen_input = channel.now  # when no input was unread, or the module last waited
        self.input = InputStream(lambda: self.wait(None), self._count_poll, is_blocking=is_input_blocking)
        self.output, self.log = OutputStream(1), OutputStream(2)
        self.files = FileFunctions(memory, [self.input, self.output, self.log], Path(start.folder), self._wall_time)

    def flush(self) -> None:
        for stream in (self.output, self.log):
            stream.flush()

    def wait(self, deadline: int | None) -> None:
        """Give up the turn until there is new input, or until `deadline`."""
        self.busy_wait.reset()
        self._give_up_turn(deadline)
        self._last_seen_input = self.channel.now

    def _give_up_turn(self, deadline: int | None) -> None:
        self.input.unread += self.channel.wait(deadline, len(self.input.unread), self.output.take(), self.log.take())

    def _count_poll(self) -> None:
        """Let time pass if the module seems to be in a busy wait."""
        if not self.busy_wait.needs_nap():
            return
        channel = self.channel
        if not self.input.unread:
            self._last_seen_input = channel.now
        elif channel.now - self._last_seen_input > MAX_STARVATION:  # Go reads it only while no goroutine can run.
            self.flush()
            channel.refuse(f"left its input unread for {MAX_STARVATION // SECOND} s because of a loop that never waits")
        end = channel.now + NAP
        while channel.now < end:
            self._give_up_turn(end)

    # Time

    def clock_time_get(self, clock: int, precision: int, result: int) -> None:
        self._count_poll()
        self._memory.store(result, U64, max(0, self.channel.read_clock() + self._offset_of(clock)))

    def clock_res_get(self, clock: int, result: int) -> None:
        self._memory.store(result, U64, READING_TIME)

    def _wall_time(self) -> int:
        """Return the wall clock in ns. Unlike a reading by the module, this takes no time."""
        return max(0, self.channel.now + self.channel.wall_offset)

    def _offset_of(self, clock: int) -> int:
        """Return the reading of `clock` minus that of the monotonic one."""
        if clock == MONOTONIC_CLOCK:
            return 0
        return self.channel.wall_offset if clock == WALL_CLOCK else -self.channel.started_at

    def sched_yield(self) -> None:
        self._count_poll()

    def poll_oneoff(self, subscriptions: int, events: int, count: int, result: int) -> None:
        if not count:
            raise os_error(errno.EINVAL)
        requests = list(_SUBSCRIPTION.iter_unpack(self._memory.view(subscriptions, count * _SUBSCRIPTION.size)))
        timers = [
            (timeout - self._offset_of(clock) if flags & ABSOLUTE_TIME else self.channel.now + timeout, user_data)
            for user_data, kind, clock, timeout, flags in requests
            if kind == CLOCK_EVENT and timeout < NEVER
        ]
        streams = [(user_data, kind, fd) for user_data, kind, fd, _, _ in requests if kind != CLOCK_EVENT]
        self._count_poll()
        while not (ready := self._ready_events(timers, streams)):
            self.wait(min(timers)[0] if timers else None)
        self._memory.write(events, b"".join(ready))
        self._memory.store(result, U32, len(ready))

    def _ready_events(self, timers: list[tuple[int, int]], streams: list[tuple[int, int, int]]) -> list[bytes]:
        now = self.channel.now
        ready = [_EVENT.pack(user_data, 0, CLOCK_EVENT, 0, 0) for deadline, user_data in timers if deadline <= now]
        for user_data, kind, fd in streams:
            try:
                if kind != READ_EVENT or self.files.descriptor(fd).is_readable:
                    ready.append(_EVENT.pack(user_data, 0, kind, 1, 0))
            except OSError:
                ready.append(_EVENT.pack(user_data, ERROR_NUMBERS[errno.EBADF], kind, 0, 0))
        return ready

    # The process

    def random_get(self, address: int, length: int) -> None:
        self._memory.view(address, length)[:] = self._rng.randbytes(length)

    def args_sizes_get(self, count: int, size: int) -> None:
        self._store_sizes(self._arguments, count, size)

    def args_get(self, pointers: int, buffer: int) -> None:
        self._store_strings(self._arguments, pointers, buffer)

    def environ_sizes_get(self, count: int, size: int) -> None:
        self._store_sizes(self._variables, count, size)

    def environ_get(self, pointers: int, buffer: int) -> None:
        self._store_strings(self._variables, pointers, buffer)

    def _store_sizes(self, strings: Sequence[bytes], count: int, size: int) -> None:
        self._memory.store(count, U32, len(strings))
        self._memory.store(size, U32, sum(map(len, strings)))

    def _store_strings(self, strings: Sequence[bytes], pointers: int, buffer: int) -> None:
        for index, string in enumerate(strings):
            self._memory.write(buffer, string)
            self._memory.store(pointers + index * U32.size, U32, buffer)
            buffer += len(string)

    def proc_exit(self, status: int) -> NoReturn:
        self.flush()
        os._exit(status & 0xFF)

    def sock_accept(self, *arguments: int) -> NoReturn:
        self.flush()
        self.channel.refuse("used a socket")

    sock_recv = sock_send = sock_shutdown = sock_open = sock_accept
