"""A row of the Agents pane that an author gives several wordings."""

import pytest

from engine.base.errors import ScenarioError
from engine.base.viewdata.panes import Concern
from engine.views.rows import shown_row
from swarmscope import Agent, Role, Scenario, row_of, simulate

WAITING = ("waits for the decision on T4", "waits for T4", "blocked")


class Idle(Agent):
    def on_start(self):
        self.ctx.set_timer("wake", 100)


class Worded(Scenario):
    """The first agent is blocked."""

    name, title = "worded", "Worded"
    roles = (Role("p{}", Idle, 3),)

    def agent_row(self, sim, agent):
        return row_of(sim, agent, "idle") if agent.id else row_of(sim, agent, WAITING, tone="warn")


def test_the_last_wording_is_the_state_and_the_tone_gives_the_concern():
    sim = simulate(Worded, until=1)
    rows = [shown_row(sim, agent) for agent in (0, 1)]
    assert [(row.state, row.wordings, row.concern) for row in rows] == [
        ("blocked", WAITING, Concern.WAITS),
        ("idle", (), Concern.NONE),
    ]


@pytest.mark.parametrize(("fault", "state"), [("crash", "crashed"), ("freeze", "frozen")])
def test_a_selector_finds_the_last_wording_and_a_stopped_agent_has_none(fault, state):
    sim = simulate(Worded, script=f"at 1s {fault} state:blocked", until=2)
    assert [shown_row(sim, agent).state for agent in sim.present()] == [state, "idle", "idle"]
    assert shown_row(sim, 0).wordings == ()


@pytest.mark.parametrize("wordings", [(), ("waits", 4)])
def test_wordings_must_be_texts(wordings):
    sim = simulate(Worded, until=1)
    with pytest.raises(ScenarioError, match="a string or a tuple of strings"):
        row_of(sim, sim.agents[0], wordings)
