"""A false message looks different from a true one, and a true one is never marked."""

import pytest

from engine.declarations.stories import obstacle_of
from engine.views.messages.traffic import message_of
from scenarios.paxos import screen as paxos_views
from scenarios.paxos.protocol.notes import Promised, Votes
from scenarios.paxos.queries.lies import false_replies
from tests.support.countdowns import drawn_lines
from tests.support.demos import demo
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("traitor", ["g0", "g2"])
@pytest.mark.parametrize("mode", ["flip", "split", "honest"])
def test_a_traitors_lies_are_marked_in_every_campaign(traitor, mode):
    sim = demo("generals")
    sim.apply("byzantine * honest")
    sim.apply(f"byzantine {traitor} {mode}")
    sim.run(until=1.28)
    orders = [note.data.order for note in sim.trace.notes if note.kind == "orders"]
    diagram = sim.scenario.stage(sim).zoomed().parts[1]
    lies = {
        passage.number
        for passage in diagram.passages
        if (message := message_of(sim, passage)).order != orders[message.campaign - 1]
        and passage.source == sim.ids[traitor]
    }
    assert {number for number, _ in diagram.tags} == lies and bool(lies) == (mode != "honest")
    lines = text_lines(compose(sim.scenario.stage(sim).zoomed_parts, 198, 11))
    marked = [line for line in lines[1:] if "✗" in line]
    assert [line.split(" │ ")[1].split()[1] for line in marked] == [traitor] * bool(lies)


@pytest.mark.parametrize("variant", ["basic", "multi", "fast"])
def test_a_paxos_acceptor_that_is_honest_again_gives_no_false_replies(variant):
    sim = demo("paxos", variant=variant)
    sim.apply("byzantine a-1 lax")
    sim.apply("byzantine a-1 honest")
    sim.apply("loss 10%")
    sim.run(until=10)
    assert not any(paxos_views.FALSE_REPLY in poll.votes for poll in paxos_views.ballot_table(sim).polls)


@pytest.mark.parametrize("mode", ["lax", "secretive", "forgetful"])
def test_a_paxos_acceptors_false_reply_is_marked_in_its_column_and_on_its_arrow(mode):
    sim = demo("paxos")
    sim.apply(f"byzantine a-1 {mode}")
    while not paxos_views.sequence_diagram(sim).tags:
        assert sim.step() and sim.seconds < 20
    _, heading, *rows = [line.split("│") for line in drawn_lines(sim, (118, 19))]
    assert {row[0].index("✗") for row in rows if "✗" in row[0]} == {heading[0].index("a-1")}
    assert ["a-1" in row[1] for row in rows if "✗" in "".join(row[1:])] == [True]


def test_paxos_blames_a_missing_quorum_and_not_a_duel():
    sim = demo("paxos")
    sim.apply("crash a-1,a-2,a-3")
    sim.run(until=4)
    assert not list(sim.scenario.headlines(sim))
    assert obstacle_of(sim).texts()[0] == "No quorum: a proposer gets replies from at most 2 acceptors and needs 3"


@pytest.mark.parametrize("variant", ["multi", "flexible"])
def test_a_paxos_promise_to_a_stable_leader_binds_every_slot(variant):
    sim = demo("paxos", variant=variant)
    sim.apply("byzantine a-1 lax")
    sim.run(until=2)
    sim.apply("loss 30%")
    sim.run(until=20)
    promised, broken = (0, 0), set()
    for noted in sim.trace.notes:
        note = noted.data
        if noted.agent != sim.ids["a-1"]:
            continue
        if isinstance(note, Promised):
            promised = max(promised, (note.ballot, note.owner))
        elif isinstance(note, Votes) and (note.ballot, note.owner) < promised:
            broken.add((noted.agent, note.slot, note.ballot, note.owner))
    assert broken and broken <= false_replies(sim).keys()
