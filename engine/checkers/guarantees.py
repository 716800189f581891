"""Consistency guarantees that a scenario can declare. Each is an invariant that is checked during the run:

    class Store(Scenario):
        invariants = (linearizable(Register()), read_your_writes())

Invariants declared with `@safety` and `@liveness` are added to these.
"""

from typing import Literal

from msgspec import Struct

from engine.checkers.checker import Checker
from engine.checkers.linearizable import LinearizabilityChecker
from engine.checkers.models import Model, Register
from engine.checkers.sequential import SequentialChecker
from engine.checkers.sessions import SessionChecker, SessionGuarantee
from engine.declarations.decorators import InvariantSpec

REGISTER = Register()
DEFAULT_BUDGET_STEPS = 20_000

GuaranteeName = Literal["linearizable", "sequential"] | SessionGuarantee


class Guarantee(Struct, frozen=True):
    """A consistency guarantee, the model of the service, and the search steps allowed per operation."""

    name: GuaranteeName
    model: Model = REGISTER
    budget: int = DEFAULT_BUDGET_STEPS

    @property
    def has_model(self) -> bool:
        """Whether its checker uses `model`. Session guarantees always apply to a register."""
        return self.name in ("linearizable", "sequential")

    def new_checker(self) -> Checker:
        """Create a checker of this guarantee for one run."""
        if self.name == "linearizable":
            return LinearizabilityChecker(self.model, self.budget)
        if self.name == "sequential":
            return SequentialChecker(self.model, self.budget)
        return SessionChecker(self.name)


def linearizable(model: Model = REGISTER, budget: int = DEFAULT_BUDGET_STEPS) -> InvariantSpec:
    """Require each operation to take effect at one instant between its invocation and response (Herlihy & Wing 1990).

    Keys are checked separately against `model`. If one operation needs more than `budget` search steps, the verdict is
    inconclusive.
    """
    help = "every operation takes effect at one instant between its invocation and its response"
    return _guarantee_invariant(Guarantee("linearizable", model, budget), help)


def sequential(model: Model = REGISTER, budget: int = DEFAULT_BUDGET_STEPS) -> InvariantSpec:
    """Require one order of all operations, on all keys, that preserves each client's order (Lamport 1979)."""
    help = "all operations fit into one order that preserves each client's order"
    return _guarantee_invariant(Guarantee("sequential", model, budget), help)


def read_your_writes() -> InvariantSpec:
    """Require that a client reads its own last write, or a later one.

    This is one of the four session guarantees (Terry et al. 1994), which apply to `read` and `write` on a register.
    Writes are ordered by the `version` that clients pass to `ctx.returned`: a higher integer means a later write of
    that key. All four treat these cases alike:

    | In the history | The checker |
    |---|---|
    | No versions | Orders only writes that do not overlap in time, and skips a read of a value written twice |
    | A read of a value that no client wrote | Takes it for the initial value, which is older than every write |
    | A read of a second such value | Has no verdict |
    | A read of a value that was not written at the read's version | Has no verdict |
    | Other names for reads and writes, such as `get` and `put` | Reports an error |
    | Further operations, such as `delete` | Skips them, and has no verdict if one of them may explain a read |
    """
    return _guarantee_invariant(Guarantee("read-your-writes"), "a client reads its own last write, or a later one")


def monotonic_reads() -> InvariantSpec:
    """Require that a client never reads a value older than one it has already read."""
    return _guarantee_invariant(
        Guarantee("monotonic-reads"), "a client never reads a value older than one it has already read"
    )


def monotonic_writes() -> InvariantSpec:
    """Require that a client's writes take effect in the order in which it issued them."""
    help = "a client's writes take effect in the order in which it issued them"
    return _guarantee_invariant(Guarantee("monotonic-writes"), help)


def writes_follow_reads() -> InvariantSpec:
    """Require that a client's write is ordered after the values that the client has read."""
    return _guarantee_invariant(
        Guarantee("writes-follow-reads"), "a client's write is ordered after the values it has read"
    )


def _guarantee_invariant(guarantee: Guarantee, help: str) -> InvariantSpec:
    return InvariantSpec(guarantee.name, "safety", help, "", guarantee=guarantee)
