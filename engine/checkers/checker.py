"""The interface of consistency checkers, which receive the start and end of each operation and report violations."""

from collections.abc import Callable, Iterable

from msgspec import Struct

from engine.checkers.operations import Operation

# The order of steps that happen at the same time. An operation that takes no time still ends after it starts.
_RESPONSE, _INVOCATION, _INSTANT_RESPONSE = range(3)


class Anomaly(Struct, frozen=True):
    """An operation that violates a guarantee."""

    operation: Operation
    reason: str  # a clause that follows the operation: "although it had since written 5"
    order: tuple[int, ...] = ()  # the numbers of the most recent earlier operations, in a valid order

    def describe(self, name_of: Callable[[int], str]) -> str:
        """Return the client, the operation and the reason as one sentence."""
        return f"{name_of(self.operation.client)}: {self.operation}, {self.reason}"


class Checker:
    """The base class of consistency checkers. Their attributes must be plain data, because checkpoints store them."""

    compared = 0
    """The number of results that could have violated the guarantee. Only these make the invariant exercised."""

    @property
    def requirement(self) -> str:
        """The kind of result that `compared` counts, as a phrase that can follow "the history has no"."""
        return "read or other result that depends on the state"

    def on_invoke(self, operation: Operation) -> None:
        """Record the start of `operation`."""

    def on_complete(self, operation: Operation) -> Anomaly | None:
        """Record that `operation` returned, failed or was abandoned. Return the anomaly that this reveals, if any."""
        return None

    def verdict(self) -> Anomaly | str:
        """Check the history so far, without changing the checker.

        Return an anomaly that exists however the pending operations end, or the reason why the check is inconclusive,
        or an empty string if the guarantee holds.
        """
        return ""

    @property
    def inconclusive(self) -> str:
        """The reason why the checker has given up on part of the history, or an empty string. It searches nothing."""
        return ""


def check_history(checker: Checker, history: Iterable[Operation]) -> Anomaly | str:
    """Feed `history` to `checker` in time order, and return the first anomaly or else the final verdict.

    A response precedes another operation's invocation at the same time. An operation that failed or was lost has no
    time of return, so it completes right after its invocation.
    """
    steps: list[tuple[int, int, int, Operation]] = []
    for operation in history:
        steps.append((operation.invoked, _INVOCATION, operation.number, operation))
        if operation.status != "open":
            kind = _RESPONSE if operation.returned > operation.invoked else _INSTANT_RESPONSE
            steps.append((max(operation.invoked, operation.returned), kind, operation.number, operation))
    steps.sort(key=lambda step: step[:3])
    for _, kind, _, operation in steps:
        if kind == _INVOCATION:
            checker.on_invoke(operation)
        elif anomaly := checker.on_complete(operation):
            return anomaly
    return checker.verdict()
