"""With `share_reputation`, agents warn each other about silent peers."""

import pytest

from scenarios.gossip.commentary import headlines
from scenarios.gossip.commentary.why.hooks import REASONS
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.membership import DISTRUST_TICKS
from scenarios.gossip.protocol.messages import Warn
from scenarios.gossip.queries import cluster
from swarmscope import simulate
from tests.support.handlers import notes_of, receive, restarted, started_run

SILENT = 4


def new_agent():
    return started_run("gossip", agents=6, share_reputation=True).agents[0]


def run_with_silent_agent(seed: int, **params):
    params = {"agents": 16, "update_interval": 6, **params}
    return simulate("gossip", params, seed=seed, script="at 0s byzantine a-05 silent", until=22)


@pytest.mark.parametrize(
    ("witnesses", "peer", "is_avoided"),
    [((1,), 4, False), ((1, 1), 4, False), ((1, 2), 4, True), ((1, 2), 0, False), ((1, 2), 99, False)],
)
def test_two_witnesses_against_a_neighbour_are_believed_and_nothing_is_forwarded(witnesses, peer, is_avoided) -> None:
    agent = new_agent()
    for witness in witnesses:
        assert receive(agent, witness, Warn(peer)) == []
    assert (peer in agent.distrusted_until) == is_avoided


def test_a_warning_expires_and_a_reply_refutes_it() -> None:
    agent = new_agent()
    receive(agent, 1, Warn(SILENT))
    agent.ticks += DISTRUST_TICKS
    receive(agent, 2, Warn(SILENT))
    assert not agent.distrusted_until
    agent.record_reply(SILENT)
    receive(agent, 3, Warn(SILENT))
    assert not agent.distrusted_until


def test_the_witnesses_are_kept_as_long_as_the_distrust() -> None:
    agent = new_agent()
    for witness in (1, 2):
        receive(agent, witness, Warn(SILENT))
    agent = restarted(agent)
    assert agent.warned_by == {SILENT: (1, 2)}
    agent.record_reply(SILENT)
    assert agent.warned_by == agent.distrusted_until == {}


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(4))
def test_warnings_make_all_agents_avoid_a_silent_peer_sooner(seed: int) -> None:
    alone, shared = run_with_silent_agent(seed), run_with_silent_agent(seed, share_reputation=True)
    assert cluster.count_agents_distrusting(alone, SILENT) < 12
    assert cluster.count_agents_distrusting(shared, SILENT) == 15
    believed = notes_of(shared.agents[0], notes.WarningsBelieved)
    (status,) = [one.texts[0] for one in REASONS.plain_headlines(shared) if one.rank == headlines.WARNINGS_RANK]
    assert status.startswith(f"a-05 is avoided by 15 agents, {len(believed)} after warnings from")
    assert shared.names[believed[0].first] in status


def test_a_warning_is_reported_only_if_there_is_a_neighbour_to_warn() -> None:
    for agents, expected in ((2, []), (3, ["a-01 warns 1 neighbour that a-02 does not reply."])):
        sim = started_run("gossip", agents=agents, share_reputation=True)
        agent = sim.agents[0]
        agent.warn_neighbours(1)
        assert [note.sentence(agent.name, sim.name_of) for note in notes_of(agent, notes.Warned)] == expected


@pytest.mark.parametrize(("ticks", "witnesses"), [(DISTRUST_TICKS - 1, (1, 2)), (DISTRUST_TICKS, (3, 5))])
def test_warnings_about_a_distrusted_peer_count_only_after_the_distrust_has_expired(ticks, witnesses) -> None:
    agent = new_agent()
    for agent.ticks, witness in ((0, 1), (0, 2), (ticks, 3), (ticks, 5)):
        receive(agent, witness, Warn(SILENT))
    assert agent.warned_by == {SILENT: witnesses}
    assert notes_of(agent, notes.Distrusts)[-1].silent
