"""An author may name types that exist only for type checkers, and define aliases with `type`."""

from html import unescape
from pathlib import Path

import pytest

from engine.declarations.params import specs
from swarmscope import simulate

SOURCE = '''\
from typing import TYPE_CHECKING, Annotated, Literal

from swarmscope import SECOND, Agent, AgentId, NetworkParams, Note, Role, Scenario, arg, command, metric, param

if TYPE_CHECKING:
    from collections.abc import Hashable

    from swarmscope import Simulation, StageView

type Pace = Literal["slow", "fast"]
type Count = Annotated[int, param("number of tickers", low=1, high=9)]
type Peer = AgentId


class Params(NetworkParams, frozen=True, kw_only=True):
    pace: Annotated[Pace, param("how often to tick")] = "slow"
    tickers: Count = 2


class Ticked(Note):
    peer: Peer

    event_text = "{who} ticked for {peer}."


class Ticker(Agent):
    seen: list[Hashable]

    def on_start(self) -> None:
        self.seen = []
        self.ctx.set_timer("tick", SECOND)

    def on_timer(self, name: Hashable) -> None:
        self.seen.append(name)
        self.ctx.note(Ticked(self.ctx.peers()[0]))
        self.ctx.set_timer("tick", SECOND)


class Ticking(Scenario):
    """Agents count ticks."""

    name = "ticking"
    title = "Ticking"
    Params = Params
    roles = (Role("t-{}", Ticker, "tickers"),)

    @metric()
    def ticks(self, sim: Simulation) -> int:
        """Ticks so far."""
        return sum(len(agent.seen) for agent in sim.agents)

    @command("tick 2", count=arg("int", "how many"))
    def tick(self, sim: Simulation, count: int) -> None:
        """Add ticks."""
        sim.agents[0].seen += ["tick"] * count

    def stage(self, sim: Simulation, selected: str = "") -> StageView | None:
        return None
'''


@pytest.fixture
def file(tmp_path):
    path = Path(tmp_path, "ticking.py")
    path.write_text(SOURCE, encoding="utf-8")
    return str(path)


def test_a_name_in_an_annotation_need_not_exist_at_run_time(file):
    assert simulate(file, seed=1, until=2.5, script="at 1s tick 3").metrics()["ticks"] == 7


def test_a_parameter_keeps_its_choices_and_limits_behind_an_alias(file):
    pace, tickers, *_ = specs(type(simulate(file, seed=1, events=0).params))
    assert (pace.type, pace.choices, pace.help) == ("choice", ("slow", "fast"), "how often to tick")
    assert (tickers.type, tickers.high, tickers.help) == ("integer", 9, "number of tickers")


def test_the_screen_names_an_agent_behind_an_alias(file, run_cli, tmp_path):
    picture = tmp_path / "picture.svg"
    run_cli(f"run {file} --seed 1 --until 2 --record {tmp_path / 'run.swarm'}")
    run_cli(f"export {tmp_path / 'run.swarm'} --scenario {file} --to svg --pane events --out {picture}")
    assert "t-1 ticked for t-2" in unescape(picture.read_text(encoding="utf-8")).replace("\xa0", " ")
