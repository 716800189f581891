"""The guide to a scenario, from which the help screen and a part of the scenario's manual page are generated.

In a guide's texts, backticks mark code and symbols, and a blank line starts a paragraph. An action id in braces, such
as `{why}`, stands for the user's key.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from msgspec import Struct

from engine.base.errors import ScenarioError


class FaultToTry(Struct, frozen=True):
    """A fault for the user to inject, and its effect in the `demo` preset, or with the defaults if there is none.

    On the live screen, `N` runs the faults of a guide in order in one run. Once `effect` has occurred, the status line
    shows it, or its first sentence. If the fault has a story, `N` goes to its stops first, and then to the effect if
    that has not occurred yet. After a fault's last step, `N` repairs the common commands, such as `crash`, and skips to
    the recovery. Repair a command of your own with `then`.

    `swarmscope check` tests each fault in a run of its own, with seed 7. It gives the command when the run would have
    been on the screen for 10 s, and watches for another 30 s. What the fault `stops` must be absent from the last 15 s.
    A step may violate a safety invariant only if `causes` says `NAME broken`.

    Attributes:
        title: The fault's name.
        command: The command, from which the help derives the keys. `crash` alone applies to the selected agent, and
            `partition` alone is the dialog's default. Other lines may hold commands of the scenario that add work, so
            that the fault has something to affect. Put them first, so that the status line names the fault.
        effect: The effect that the user will see. `{target}` stands for the agent that `1 of state:STATE` selects, and
            `{params.NAME}` for the value of a parameter.
        causes: A condition that becomes true after the command, and not without it. It lets `check` test `effect`, so
            cover all of that sentence and name the agents, as in `lease-lost about c-01`. `{start.X}` is the metric X
            before the command, as in `shed > {start.shed + 100}`, and `{start.time}` is the time. A semicolon separates
            conditions that are tested separately. In a side-by-side scenario, `LABEL: ` before one names its side.
        stops: A condition that keeps becoming true without the command, and not with it. The syntax is that of
            `causes`.
        then: The next step, such as a heal.
        timeout: The virtual seconds for which `N` waits for a slow effect. It always waits for 60 s on the screen.
    """

    title: str
    command: str
    effect: str
    causes: str = ""
    stops: str = ""
    then: FaultToTry | None = None
    timeout: float = 0.0

    def __post_init__(self) -> None:
        _require_texts(self, "title", "command", "effect", "causes", "stops")
        if not isinstance(self.then, FaultToTry | None):
            raise ScenarioError("FaultToTry.then must be another FaultToTry")
        if not isinstance(self.timeout, int | float) or not 0 <= self.timeout < math.inf:
            raise ScenarioError("FaultToTry.timeout must be a finite number of seconds, 0 or more")

    def steps(self) -> Iterator[FaultToTry]:
        """Yield this step and those that follow it."""
        yield self
        if self.then is not None:
            yield from self.then.steps()


class ChartGuide(Struct, frozen=True):
    """The explanation of a chart that several scenarios draw."""

    title: str
    text: str
    symbols: Mapping[str, str] = {}


class Guide(Struct, frozen=True):
    """The explanation of a scenario, which `?` opens. The help fills in the parts that are empty.

    In its texts, backticks mark code and a blank line starts a paragraph. An action id in braces, such as `{why}`,
    becomes the user's key.

    Attributes:
        summary: The purpose and the mechanism of the protocol. Default: the scenario's description.
        main_view: How to read the main view.
        symbols: The meaning of each symbol that the main view draws. Spaces separate symbols that share a meaning.
        faults: Default: a crash, a partition and message loss.
        charts: The shared charts of the main view. The help adds any others that are on the screen.
        selected_agent: The name of the agent that is selected when the screen opens. Default: the first agent.
        faults_for: A function `(sim)` that yields the faults that suit the run now, if `faults` is empty. Use it if
            they depend on the parameters or the state.
    """

    summary: str = ""
    main_view: str = ""
    symbols: Mapping[str, str] = {}
    faults: tuple[FaultToTry, ...] = ()
    charts: tuple[ChartGuide, ...] = ()
    selected_agent: str = ""
    faults_for: Callable[[Any], Iterable[FaultToTry]] | None = None

    def __post_init__(self) -> None:
        _require_texts(self, "summary", "main_view")
        if not (self.faults_for is None or callable(self.faults_for)):
            raise ScenarioError("Guide.faults_for must be a function of the run; give a tuple as Guide.faults")
        symbols = self.symbols
        if not isinstance(symbols, Mapping) or not all(isinstance(one, str) for one in (*symbols, *symbols.values())):
            raise ScenarioError('Guide.symbols must map each symbol to its meaning, as in {"♛": "the leader"}')
        for name, kind in (("faults", FaultToTry), ("charts", ChartGuide)):
            items = getattr(self, name)
            if not isinstance(items, tuple | list) or not all(isinstance(one, kind) for one in items):
                raise ScenarioError(
                    f"Guide.{name} must be a tuple of {kind.__name__}; a single one needs a comma after it"
                )


def _require_texts(declaration: Struct, *fields: str) -> None:
    for field in fields:
        if not isinstance(value := getattr(declaration, field), str):
            raise ScenarioError(f"{type(declaration).__name__}.{field} must be a string, not {type(value).__name__}")
