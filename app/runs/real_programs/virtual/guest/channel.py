"""A node's connection to the simulation, and its clock. nodejs/channel.cjs is the same in JavaScript.

The simulation sends the line `MONOTONIC WALL PAYLOAD`, with both clocks in µs. The first payload is a JSON object with
the `seed` and the `folder`. Each later one is a line of input, or empty. The node runs until it has to wait, and then
answers `DEADLINE UNREAD OUTPUT LOG`: the monotonic time of its first timer or -1, the bytes of input that it has not
read, and the bytes of standard output and error that follow the line. That is cheaper than their own pipes.
It answers `refused TEXT` and a stack trace if the program does something that virtual time cannot control.
"""

from __future__ import annotations

import json
from io import BufferedReader, FileIO
from os import _exit, write
from typing import NamedTuple, NoReturn

from app.runs.real_programs.virtual.guest.server import CHANNEL

MICROSECOND = 1_000  # Times are nanoseconds here.
MILLISECOND = 1_000_000
SECOND = 1_000_000_000
READING_TIME = 250  # so that two readings differ, even as floating-point seconds since 1970
NAP = MILLISECOND
MAX_POLLS_PER_NAP, MIN_POLLS_PER_NAP = 4_096, 8
POLLS_PER_HALVING = 8_192


class ProcessStart(NamedTuple):
    """The seed of a process's random numbers, and the node's private folder."""

    seed: int
    folder: str


class SimulationChannel:
    """Passes the turn between this process and the simulation. `now` is the monotonic clock."""

    def __init__(self) -> None:
        self.now = 0
        self.wall_offset = 0
        self.started_at = 0
        self._reader: BufferedReader

    def open(self) -> ProcessStart:
        """Wait until the simulation starts this process."""
        self._reader = BufferedReader(FileIO(CHANNEL))
        start = ProcessStart(**json.loads(self._receive()))
        self.started_at = self.now
        return start

    def wait(self, deadline: int | None, unread: int, output: bytes = b"", log: bytes = b"") -> bytes:
        """Give up the turn until `deadline` at the latest. Return the new input, which is one line or nothing."""
        microseconds = -1 if deadline is None else -(-deadline // MICROSECOND)
        answer = b"%d %d %d %d\n%b%b" % (microseconds, unread, len(output), len(log), output, log)
        while answer:
            answer = answer[write(CHANNEL, answer) :]
        line = self._receive()
        return b"" if line == b"\n" else line

    def _receive(self) -> bytes:
        message = self._reader.readline()
        if not message:  # Swarmscope has ended.
            _exit(0)
        monotonic, wall, payload = message.split(b" ", 2)
        now = int(monotonic) * MICROSECOND
        self.wall_offset = int(wall) * MICROSECOND - now
        if now > self.now:
            self.now = now
        return payload

    def read_clock(self) -> int:
        """Return the monotonic time, which passes a little with each reading."""
        self.now += READING_TIME
        return self.now

    def refuse(self, action: str, trace: str = "") -> NoReturn:
        """End the process, because of an `action` such as `opened a socket`."""
        write(CHANNEL, f"refused {action}\n{trace}".encode(errors="replace"))
        _exit(0)


class BusyWait:
    """Counts how often a thread has read the clock or polled since it last waited.

    A loop that only polls would stop time forever, so it must take naps. They become more frequent, which keeps a long
    loop cheap to simulate and hardly delays ordinary code.
    """

    __slots__ = ("next_nap", "polls")

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.polls = 0
        self.next_nap = MAX_POLLS_PER_NAP

    def needs_nap(self) -> bool:
        """Count a poll, and return whether the thread must now sleep for `NAP`."""
        self.polls = polls = self.polls + 1
        if polls < self.next_nap:
            return False
        self.next_nap = polls + max(MIN_POLLS_PER_NAP, MAX_POLLS_PER_NAP >> (polls // POLLS_PER_HALVING))
        return True
