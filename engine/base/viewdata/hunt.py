"""View data for the fault search screen: trials, coverage by strategy, and the violation."""

from msgspec import Struct


class TrialSummary(Struct, frozen=True):
    """A finished trial. `faults` are its commands with their times, and `new_pairs` is the coverage that it added."""

    number: int
    strategy: str
    faults: tuple[str, ...]
    events: int
    new_pairs: int
    has_violation: bool = False


class StrategyView(Struct, frozen=True):
    """The totals of one search strategy: its runs, and the note pairs and abstract states that it covered first."""

    name: str
    description: str
    runs: int = 0
    new_pairs: int = 0


class ViolationView(Struct, frozen=True):
    """A violated invariant, and the shortest script so far that causes the violation."""

    invariant: str
    time: str
    event: int
    detail: str
    script: tuple[str, ...]
    script_lengths: tuple[int, ...]
    """The number of commands after each step of minimization."""
    settings: str
    """The seed and the parameters."""
