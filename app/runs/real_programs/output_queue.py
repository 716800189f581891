"""Turns the lines that the nodes write into commands."""

from codecs import BOM_UTF8
from collections.abc import Container, Iterator, Sequence

from app.runs.real_programs.realtime.processes import ProgramError
from engine.base.commands.vocabulary import Command, ScenarioCommand
from engine.base.errors import CommandError
from scenarios.real_programs.node.protocol import (
    LOG_ADVICE,
    MAX_BURST_LINES,
    MAX_OUTPUT_BYTES,
    TOO_MUCH_OUTPUT,
    read_output,
    shorten,
)

MIN_BURST_LINES = 8  # Fewer lines keep a command each, because the lines of a burst have no recorded cause.
MAX_BURST_LINE_CHARS = 10_000  # so that a command is never longer than one line of output may be


def decode_output(name: str, lines: Sequence[bytes]) -> list[str]:
    """Return the `lines` of the node `name` that are not blank. Raise ProgramError if they are not UTF-8."""
    try:
        return [text for line in lines if (text := line.removeprefix(BOM_UTF8).decode().strip())]
    except UnicodeDecodeError as error:
        found = shorten(error.object.decode(errors="replace"))
        raise ProgramError(f"{name} wrote a line that is not JSON in UTF-8: {found}; {LOG_ADVICE}") from None


class OutputQueue:
    """The lines that have not become commands yet, in order.

    A line becomes a `says` command. If many are waiting, they share a `burst` command, which is much cheaper. A reply
    to one of `clients` always gets its own command, so that it can be traced back to its request.
    """

    def __init__(self, clients: Container[str]) -> None:
        self.burst_lines = 0
        """The number of lines that have been in bursts."""
        self._clients = clients
        self._lines: list[tuple[str, str]] = []  # each with the name of its node
        self._total_bytes = 0
        self._was_discarded = False  # whether lines were discarded since the latest command was built

    def add(self, name: str, lines: Sequence[bytes]) -> None:
        """Append the `lines` of the node `name`. Raise ProgramError if they are not UTF-8, or exceed the limit."""
        self._total_bytes += sum(map(len, lines))
        if self._total_bytes > MAX_OUTPUT_BYTES:
            raise ProgramError(TOO_MUCH_OUTPUT)
        self._lines += [(name, text) for text in decode_output(name, lines)]

    def discard(self, name: str) -> None:
        """Drop the lines of the node `name`, because it has crashed."""
        self._lines = [entry for entry in self._lines if entry[0] != name]
        self._was_discarded = True

    def commands(self) -> Iterator[Command]:
        """Yield commands until the queue is empty. Raise ProgramError at a line that is not a message.

        The caller must skip a command if it `is_obsolete`. Its remaining lines are then yielded again.
        """
        while self._lines:
            self._was_discarded = False
            count = self._count_burst_lines()
            if count >= MIN_BURST_LINES:
                self.burst_lines += count
                yield ScenarioCommand("burst", ("\n".join(map(" ".join, self._lines[:count])),))
            else:
                count = 1
                yield ScenarioCommand("says", self._lines[0])
            if not self._was_discarded:
                del self._lines[:count]

    def is_obsolete(self) -> bool:
        """Return whether a node has crashed since the latest command was yielded."""
        return self._was_discarded

    def _count_burst_lines(self) -> int:
        """Validate the first lines, and return how many of them could share a command."""
        candidates = self._lines[:MAX_BURST_LINES]
        for count, (name, line) in enumerate(candidates):
            try:
                if read_output(line).dest in self._clients or len(line) > MAX_BURST_LINE_CHARS:
                    return count
            except CommandError as error:
                if count:  # the lines before it still count
                    return count
                raise ProgramError(f"{name} wrote a line that {error.message}: {shorten(line)}; {LOG_ADVICE}") from None
        return len(candidates)
