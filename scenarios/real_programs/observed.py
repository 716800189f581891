"""The base of scenarios that mirror a system which Swarmscope observes from the outside.

Agents are added as they are discovered. Their messages only illustrate what has already happened, so they take no time.
"""

import re
from collections.abc import Iterable
from typing import Annotated, Any, Literal

from engine.base.errors import ScenarioError
from engine.base.printable import clean
from engine.base.viewdata.panes import Headline
from engine.declarations.agent import Agent
from engine.declarations.counters import Count
from engine.declarations.decorators import arg, command
from engine.declarations.notes import Note, Quiet
from engine.declarations.params import NetworkParams, param
from engine.simulation import Simulation
from scenarios.real_programs.continuation.scenario import RestorableScenario
from scenarios.real_programs.continuation.state import RestorableAgent

MAX_AGENTS = 200
MAX_NAME_CHARS = 48
OVERFLOW_NAME = "others"  # stands for every agent beyond `MAX_AGENTS`

_UNSAFE_IN_NAMES = re.compile(r'[\[\]\\"|,>*?\s]')

_TRUNCATED = Count("truncated")


class ObservedParams(NetworkParams, frozen=True, kw_only=True):
    latency: Annotated[float, param("median delay of a link", unit="s", low=0.0, high=0.0)] = 0.0
    latency_model: Annotated[Literal["constant"], param("distribution of delays")] = "constant"


class Arrived(Quiet):
    message: Any


class Notice(Note):
    text: str
    event_text = "{text}."
    key_event = "! {text}"
    tone = "warn"


class Participant(RestorableAgent):
    """Stands for a part of the real system."""

    def on_message(self, sender: int, message: Any) -> None:
        self.ctx.note(Arrived(message))


def participant(sim: Simulation, name: str, role: str) -> Agent:
    """Return the agent with `role` that stands for `name`, which may be any text. Add it if it is new."""
    name = _UNSAFE_IN_NAMES.sub("_", clean(name[:MAX_NAME_CHARS])) or role
    while name in sim.ids and sim.agents[sim.ids[name]].role != role:
        name = f"{role}:{name[:MAX_NAME_CHARS]}" if not name.startswith(f"{role}:") else f"{name}'"
    if name not in sim.ids and len(sim.agents) >= MAX_AGENTS:
        name = OVERFLOW_NAME
    return sim.agents[sim.ids[name]] if name in sim.ids else sim.lifecycle.join_as(name, role)


class ObservedSystem(RestorableScenario):
    """A subclass adds its own commands to `external_commands`."""

    family = "Real programs"
    external_commands = RestorableScenario.external_commands | {"notice", "truncated"}
    reports_pattern = False  # the messages are inferred from polls or spans

    @property
    def is_endless(self) -> bool:
        return True

    def create(self, name: str, role: str) -> Agent:
        return Participant()

    def newcomer(self, role: str) -> str:
        raise ScenarioError("nothing can join, because the agents stand for real programs")

    @command('notice "Refused a request"', text=arg("text", "the message"))
    def notice(self, sim: Simulation, text: str) -> None:
        """Record a problem with the observation itself."""
        sim.note(None, Notice(text))

    @command('truncated "the history is full"', reason=arg("text", "the limit that was reached"))
    def truncated(self, sim: Simulation, reason: str) -> None:
        """Record that later activity is missing. Only older recordings have this command."""
        _TRUNCATED.add(sim)
        sim.warn(reason)

    def headlines(self, sim: Simulation) -> Iterable[Headline]:
        yield from super().headlines(sim)
        if _TRUNCATED.value(sim):
            yield Headline(("The history is full, so later activity is not shown", "The history is full"), "warn", 59)
