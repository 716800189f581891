"""Abstract states: coarse descriptions of a whole run at one moment, and the corpus of schedules that reach them.

Rare states are explored further (E. B. Gulcan et al., Model-guided Fuzzing of Distributed Systems, arXiv 2410.02307).
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Mapping
from contextlib import suppress

from engine.base.errors import ScenarioError
from engine.base.streams import Stream
from engine.commands.role_selectors import state_of
from engine.hunt.schedule import CorpusEntry, Schedule
from engine.scenario import Scenario
from engine.simulation import Simulation
from engine.validation import errors_attributed_to

MAX_PRIOR_FAULTS = 10  # before a corpus entry's state; it keeps scripts short
MAX_ENTRIES = 50_000  # bounds the memory of a long search
TOURNAMENT_SIZE = 4
REPLACEMENT_CHANCE = 0.3
_FIRST_WORD = re.compile(r"[^\W\d]*")


def has_own_abstract_state(scenario: type[Scenario]) -> bool:
    """Return whether `scenario` overrides `abstract_state`."""
    return scenario.abstract_state is not Scenario.abstract_state


def abstract_state(sim: Simulation) -> Hashable:
    """Return the scenario's abstract state of `sim`, or the default. Raises ScenarioError if the scenario's fails."""
    with errors_attributed_to(sim.scenario, "abstract_state()"):
        state = sim.scenario.abstract_state(sim)
    try:
        frozenset([state])
    except TypeError as error:
        cause = str(error).rpartition("(")[2].removesuffix(")")  # Python 3.14 puts it in parentheses
        raise ScenarioError(
            f"{sim.scenario.name}: abstract_state() returned an {cause}; use tuples and frozensets instead"
        ) from None
    return default_abstract_state(sim) if state is None else state


def default_abstract_state(sim: Simulation) -> Hashable:
    """Return the set of the agents' roles, each with a health and the first word of a state in the Agents pane."""
    return frozenset(
        (sim.lifecycle.roles[agent], str(sim.health(agent)), _state_word(sim, agent)) for agent in sim.present()
    )


def _state_word(sim: Simulation, agent: int) -> str:
    with suppress(ScenarioError):  # a view that fails on a faulty agent's data must not end the search
        if word := _FIRST_WORD.match(state_of(sim, agent)):
            return word[0]
    return ""


class StateCorpus:
    """The abstract states that a search has reached, and for each a short schedule that reaches it."""

    def __init__(self, stream: Stream) -> None:
        self._stream = stream
        self._visits: Counter[Hashable] = Counter()  # trials that reached a state or started from it
        self._entries: dict[Hashable, CorpusEntry] = {}
        self._states: list[Hashable] = []  # the keys of `_entries`

    def __len__(self) -> int:
        return len(self._visits)

    def add(self, schedule: Schedule, states: Mapping[Hashable, int]) -> None:
        """Record that `schedule` reached each of `states` at the given time (µs)."""
        for state, time in states.items():
            if state not in self._visits and len(self._visits) >= MAX_ENTRIES:
                continue
            self._visits[state] += 1
            entry = CorpusEntry(schedule, time)
            if state in self._entries:
                if self._should_replace(self._entries[state], entry):
                    self._entries[state] = entry
            elif len(entry.prior_faults) <= MAX_PRIOR_FAULTS:
                self._entries[state] = entry
                self._states.append(state)

    def _should_replace(self, old: CorpusEntry, new: CorpusEntry) -> bool:
        saving = len(old.prior_faults) - len(new.prior_faults)
        return saving > 0 or (saving == 0 and self._stream.chance(REPLACEMENT_CHANCE))

    def choose(self) -> CorpusEntry | None:
        """Return the entry of the least visited of a few random states, or None if the corpus is empty."""
        if not self._states:
            return None
        candidates = [self._stream.choice(self._states) for _ in range(TOURNAMENT_SIZE)]
        state = min(candidates, key=self._visits.__getitem__)
        self._visits[state] += 1
        return self._entries[state]
