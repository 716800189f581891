"""An arrow without a row takes that of a silent one."""

from engine.views.framing import Framer
from scenarios.launch import launch
from swarmscope import Agent, Message, MessageKind, ProtocolSpec, Reply, Role, Scenario, Sends
from tests.support.traffic import arrow_rows, diagram_lines

PERIOD = 500_000
THREE_ARROWS = (40, 5)


class Prepare(Message):
    pass


class Vote(Message):
    pass


class Decision(Message):
    pass


class Query(Message):
    pass


class Coordinator(Agent):
    def on_start(self):
        self.on_timer("round")

    def on_timer(self, name):
        self.ctx.send(1, Prepare())
        self.ctx.set_timer("round", PERIOD)

    def on_vote(self, sender, message):
        self.ctx.send(sender, Decision())

    def on_query(self, sender, message):
        pass


class Participant(Agent):
    def on_prepare(self, sender, message):
        self.ctx.send(sender, Vote())
        self.ctx.set_timer("ask", 2 * PERIOD)

    def on_decision(self, sender, message):
        pass

    def on_timer(self, name):
        self.ctx.send(0, Query())
        self.ctx.set_timer("ask", PERIOD)


class Rounds(Scenario):
    """A participant asks only while its coordinator is silent."""

    name, title = "rounds", "Rounds"
    roles = (Role("c", Coordinator, 1), Role("p", Participant, 1))
    protocol_spec = ProtocolSpec(
        "Rounds",
        Sends("coordinator", "participant", Prepare, Decision),
        Reply(Vote, to=Prepare),
        Sends("participant", "coordinator", Query),
    )


class QueryFirst(Rounds):
    """Lists the rare kind before the last routine one."""

    message_kinds = tuple(map(MessageKind, ("prepare", "vote", "query", "decision")))


def labels_over_time(kind):
    """Return the arrows before a crash of the coordinator, during it, and after its restart."""
    sim = launch(kind, {}, 1)
    sim.apply("at 10s crash c")
    sim.apply("at 20s restart c")
    seen = []
    for seconds in (9, 19, 30):
        sim.run(until=seconds)
        seen.append([row.label for row in arrow_rows(diagram_lines(Framer(sim).network(), THREE_ARROWS))])
    return seen


def test_an_arrow_that_a_fault_wakes_borrows_a_row_and_gives_it_back():
    routine = ["Prepare", "Vote", "Decision"]
    assert labels_over_time(Rounds) == [routine, ["Prepare", "Vote", "Query"], routine]


def test_an_arrow_without_any_message_lends_its_row_to_routine_traffic():
    assert labels_over_time(QueryFirst)[:2] == [["Prepare", "Vote", "Decision"], ["Prepare", "Vote", "Query"]]
