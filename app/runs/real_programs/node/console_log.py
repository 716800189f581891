"""Prints what the nodes log, send and receive, for `--log-stderr`, `--log-net-send` and `--log-net-recv`."""

import sys
from collections.abc import Iterable
from dataclasses import dataclass

from engine.base.printable import clean


@dataclass(frozen=True)
class ConsoleLog:
    """Writes the selected lines to standard error, each after the name of its node."""

    logs_stderr: bool = False
    logs_sent: bool = False
    logs_received: bool = False

    def __bool__(self) -> bool:
        return self.logs_stderr or self.logs_sent or self.logs_received

    def standard_error(self, name: str, lines: Iterable[str]) -> None:
        if self.logs_stderr:
            _write(f"{name} stderr", lines)

    def sent(self, name: str, lines: Iterable[bytes]) -> None:
        if self.logs_sent:
            _write(f"{name} send", [line.decode(errors="replace") for line in lines])

    def received(self, name: str, line: str) -> None:
        if self.logs_received:
            _write(f"{name} recv", [line])


def _write(label: str, lines: Iterable[str]) -> None:
    sys.stderr.write("".join([f"{label}: {clean(line.expandtabs(4))}\n" for line in lines]))
