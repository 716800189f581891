"""The things that `watch` could not see, so that a count of zero is not mistaken for a check that passed."""

from collections.abc import Mapping, Sequence
from typing import Any

import msgspec
from msgspec import Struct

from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.errors import CommandError
from engine.base.tone import Tone
from engine.declarations.decorators import arg, command
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.real_programs.continuation.state import RestorableAgent
from scenarios.real_programs.observed import Notice

BLIND_SPOTS = "blind_spots"  # the key in JSON
MAX_BLIND_SPOTS = 20


class BlindSpot(Struct, frozen=True):
    """`text` says what is missing, and `remedy` how to see it. Both are sentences without a full stop."""

    kind: str
    text: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.text}. {self.remedy}"

    def as_command(self) -> ScenarioCommand:
        return ScenarioCommand("unseen", (msgspec.json.encode(self).decode(),))


class Watcher(RestorableAgent):
    """The agent that stands for Swarmscope. A subclass lists `blind_spots` in its `snapshot_types`."""

    def __init__(self) -> None:
        self.blind_spots: list[BlindSpot] = []


class BlindSpotReporting(Scenario):
    """Adds the command `unseen` to a scenario that has a `Watcher`."""

    @command(
        'unseen {"kind":"no-tokens","text":"No span reports tokens","remedy":"Export them"}',
        data=arg("text", "what is missing and the remedy, as JSON"),
    )
    def unseen(self, sim: Simulation, data: str) -> None:
        """Record something that Swarmscope cannot see."""
        try:
            spot = msgspec.json.decode(data, type=BlindSpot)
        except msgspec.DecodeError as error:
            raise CommandError(f"the blind spot is invalid: {error}") from None
        watcher = _watcher(sim)
        if len(watcher.blind_spots) < MAX_BLIND_SPOTS:
            watcher.blind_spots.append(spot)
        sim.note(watcher.id, Notice(str(spot)))


def blind_spot_records(sim: Simulation) -> Mapping[str, Sequence[Mapping[str, Any]]]:
    """Return the result table of the blind spots."""
    return {BLIND_SPOTS: msgspec.to_builtins(_watcher(sim).blind_spots)}


def blind_spot_rows(sim: Simulation) -> Mapping[str, Sequence[Sequence[str]]]:
    """Return the printed form of that table."""
    return {BLIND_SPOTS: [(spot.kind, f"{spot}.") for spot in _watcher(sim).blind_spots]}


def blind_spot_notes(sim: Simulation) -> list[tuple[str, Tone]]:
    """Return the lines below the list of calls."""
    return [(f"! {spot}", "warn") for spot in _watcher(sim).blind_spots]


def _watcher(sim: Simulation) -> Watcher:
    return next(agent for agent in sim.agents if isinstance(agent, Watcher))
