"""A pair for tests: gossip that tells against gossip that asks, each with a chain on its stage."""

from typing import Any

from msgspec.structs import replace

from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.viewdata.main_view import StageView, Words
from engine.declarations.decorators import Experiment
from engine.declarations.scenario import ComparedSide
from engine.simulation import Simulation
from scenarios.common.side_by_side import SideBySide
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.scenario import Gossip
from tests.support.chains import chain, line, main

SHOUT = CommandSpec("shout", (ArgSpec("agent", "agent"),), "let an agent shout", "shout a-01")


class Teller(Gossip):
    """Gossip with a chain on its stage, and a command that the other side does not know."""

    commands = (*Gossip.commands, SHOUT)

    def run_command(self, sim: Simulation, name: str, args: Any) -> None:
        if name == "shout":
            sim.note(args[0], "shouted", {"text": "hear, hear"})
        else:
            super().run_command(sim, name, args)

    def stage(self, sim: Simulation) -> StageView:
        length = 2 + sim.events // 20
        blocks = chain(main(length), line("m0", 1, "s1", "stale", 3), tips={f"m{length - 1}": (0, 1)})
        return StageView("blocks", (blocks, *super().stage(sim).parts))  # type: ignore[union-attr]

    def detail(self, sim: Simulation, key: str) -> Words | None:
        return Words(f"block {key}", (("found by nobody", "plain"),)) if key else None


class Asker(Teller):
    """The other side."""

    commands = Gossip.commands


class Race(SideBySide):
    """Push against pull."""

    name = "race"
    title = "Telling against asking"
    description = "Which is quicker."
    side_labels = ("push", "pull")
    Params = GossipParams
    commands = Teller.commands
    horizon = 20.0
    experiments = (Experiment("cut", "Cut both", "Both stop at the cut.", {}, "at 1s partition a-01 | a-0[2-9]", "h"),)

    def list_sides(self) -> tuple[ComparedSide, ComparedSide]:
        tells, asks = (replace(self.params, mode=mode) for mode in ("push", "pull"))
        return ComparedSide("push", Teller(tells), ("coverage",)), ComparedSide(
            "pull", Asker(asks), ("coverage", "time_to_all")
        )
