"""The output of the programs, as a function of everything that they have received."""

from collections.abc import Iterable, Iterator, Mapping
from hashlib import blake2b
from typing import Protocol

import msgspec
from msgspec import Struct


class Stimulus(Struct, frozen=True, gc=False, array_like=True):
    """The input of a program at the virtual time `time`. All times are µs."""

    time: int
    monotonic: int
    wall: int
    """The program's two clocks. Its wall clock counts from 1970."""
    line: str = ""
    """A line of standard input. Without one, only time has passed."""
    seed: int | None = None
    """If it is set, a new process starts, with this seed for its random numbers. The node keeps its files."""


class Reaction(Struct, frozen=True, gc=False, omit_defaults=True):
    """The output of a program after a stimulus, until it waits again. Recordings store it, so the names must stay."""

    lines: tuple[str, ...] = ()
    log: tuple[str, ...] = ()
    """The lines of its standard output and its standard error."""
    deadline: int | None = None
    """The reading of its monotonic clock (µs) at which its first timer expires."""
    unread: int = 0
    """The bytes of input that it has not read yet."""
    exit: str = ""
    """How the process ended, such as `exited with status 1`."""
    last_words: str = ""
    """A clause that quotes the most telling line of standard error, if the process has ended."""
    problem: str = ""
    """Why the test cannot continue, as an error message."""

    @property
    def behaviour(self) -> tuple[object, ...]:
        """The parts that must be equal in every run. Standard error may hold paths and addresses, which differ."""
        return self.lines, self.deadline, self.unread, self.exit, self.problem


class Step(Struct, frozen=True, gc=False):
    """A program's change from the state `previous` to `state`. The state before the first start is the node's name."""

    previous: str
    state: str
    stimulus: Stimulus
    reaction: Reaction


class Runner(Protocol):
    """Runs real programs."""

    def run(self, node: str, previous: str, state: str, stimulus: Stimulus, past: Iterable[Step]) -> Reaction:
        """Give `stimulus` to the program of `node` in the state `previous`, which it leaves for `state`.

        `past` yields the steps that led to `previous`, newest first. A failure becomes the reaction's `problem`.
        """


class Programs:
    """Remembers every step of the nodes' programs, and asks the `runner` only for new ones.

    Any number of simulations can share it. `recorded` has the reactions in a recording, by the state that they led to.
    """

    def __init__(self, runner: Runner | None = None, recorded: Mapping[str, Reaction] | None = None) -> None:
        self.recorded = {} if recorded is None else recorded
        self._runner = runner
        self._steps: dict[str, Step] = {}

    def step(self, node: str, previous: str, stimulus: Stimulus) -> Step | None:
        """Return what the program of `node` does in the state `previous`; None if that needs a runner that it lacks."""
        state = blake2b(msgspec.msgpack.encode((previous, stimulus)), digest_size=8).hexdigest()
        if step := self._steps.get(state):
            return step
        reaction = self.recorded.get(state)
        if reaction is None:
            if self._runner is None:
                return None
            reaction = self._runner.run(node, previous, state, stimulus, self.past(previous))
        step = self._steps[state] = Step(previous, state, stimulus, reaction)
        return step

    def past(self, state: str) -> Iterator[Step]:
        """Yield the steps that led to `state`, newest first, through all restarts of its node."""
        while step := self._steps.get(state):
            yield step
            state = step.previous

    def record_steps(self) -> None:
        """Add the steps so far to `recorded`, so that a new recording holds all of them."""
        self.recorded = {**self.recorded, **{state: step.reaction for state, step in self._steps.items()}}

    @property
    def step_count(self) -> int:
        return len(self._steps)

    def keep_only(self, states: Iterable[str]) -> None:
        """Free the memory of all steps that did not lead to one of `states`."""
        self._steps = {step.state: step for state in states for step in self.past(state)}

    def forget(self) -> None:
        """Free the memory of all steps. Simulations and checkpoints that exist can no longer be used."""
        self._steps.clear()
