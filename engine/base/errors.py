"""Swarmscope's exceptions. Each message says what failed, why, and how to fix it."""

MAX_QUOTED_CHARS = 40
MAX_DETAIL_CHARS = 120


def abbreviate(text: str, limit: int = MAX_QUOTED_CHARS) -> str:
    """Shorten `text` to `limit` characters with an ellipsis. The default suits a quotation in an error message."""
    return text if len(text) <= limit else text[: max(0, limit - 1)] + "…"


def abbreviate_detail(detail: str) -> str:
    """Shorten the `detail` of a pending invariant, which may list all unfinished work, for use in a sentence."""
    return abbreviate(detail, MAX_DETAIL_CHARS)


class SwarmscopeError(Exception):
    """The base class of all errors that Swarmscope raises deliberately."""


class CommunicationError(SwarmscopeError):
    """A message that cannot be sent, because of an unknown agent or topic, or a time to live below 1."""


class TaskError(SwarmscopeError):
    """A task that an agent cannot perform."""


class StateError(SwarmscopeError):
    """An operation that the state of a run or an agent does not allow, such as restarting a running agent."""


class ScenarioError(SwarmscopeError):
    """A scenario that cannot be found, loaded, or set up with its parameters."""


class ParameterError(ScenarioError):
    """A parameter that is unknown, of the wrong type or out of range."""


class StrictError(SwarmscopeError):
    """A result that `strict=True` rejects, such as an inconclusive search."""


class FileError(SwarmscopeError):
    """A file that cannot be read, created or written."""


class CommandError(SwarmscopeError):
    """A command that cannot be parsed or executed.

    `source`, `line` and `column` locate it, where known; lines and columns count from 1. `command` is the text of a
    scheduled command that failed when it was due.
    """

    def __init__(
        self,
        message: str,
        *,
        column: int | None = None,
        line: int | None = None,
        source: str | None = None,
        command: str | None = None,
    ) -> None:
        super().__init__(message)
        self.message = message
        self.column = column
        self.line = line
        self.source = source
        self.command = command

    def __str__(self) -> str:
        location = [self.source] if self.source else []
        if self.line is not None:
            location.append(f"line {self.line}")
        if self.column is not None:
            location.append(f"column {self.column}")
        return f"{', '.join(location)}: {self.message}" if location else self.message


class AmbiguousNumberError(CommandError):
    """A number in a command whose comma could mark either decimals or thousands."""
