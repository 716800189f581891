"""A run that is too busy for a complete list is explained by its rare events."""

import pytest

from swarmscope import MILLISECOND, SECOND, Agent, Message, Role, Scenario, dispatch_timer, linearizable, liveness
from tests.support.explanations import assert_tells, checked_report, played, selected_texts

pytestmark = pytest.mark.integration


class Call(Message):
    number: int
    reason: str
    comment: str
    value: int | None


class Answer(Message):
    value: int | None


class Refusal(Message):
    pass


class Reload(Message):
    version: int


class Server(Agent):
    """Closes its worker for a reload. If a second reload arrives meanwhile, it never opens another."""

    on_timer = dispatch_timer

    def __init__(self, params):
        self.workers, self.version, self.served, self.value, self.is_pending = {"main": "open"}, 0, 0, None, False

    def on_call(self, sender, call):
        if self.workers.get("main") != "open":
            self.ctx.send(sender, Refusal())
            return
        self.served += 1
        self.value = call.value or self.value
        self.ctx.send(sender, Answer(None if call.value else self.value))

    def on_reload(self, sender, reload):
        self.version = reload.version
        self.is_pending = self.workers.get("main") == "open"
        if self.is_pending:
            self.workers["main"] = "closing"
            self.ctx.set_timer("closed", 100 * MILLISECOND)

    def closed(self):
        self.workers = {"main": "open"} if self.is_pending else {}


class ForgetfulServer(Server):
    """Keeps its first value, and restores it when a reload interrupts another."""

    def closed(self):
        self.value = self.value if self.is_pending else 1
        self.workers = {"main": "open"}


class Admin(Agent):
    def __init__(self, params):
        self.version = 0

    def on_start(self):
        self.ctx.set_timer("reload", SECOND)

    def on_timer(self, name):
        self.version += 1
        self.ctx.send(0, Reload(self.version))
        if self.version < 8:
            self.on_start()


class Client(Agent):
    """Writes 40 values, and then reads."""

    def __init__(self, params):
        self.finished, self.operation, self.latency = 0, None, 0

    def on_start(self):
        self.ctx.set_timer("call", (40 + self.rng.below(40)) * MILLISECOND)

    def on_timer(self, name):
        value = self.finished + 1 if self.finished < 40 else None
        if self.operation is None:
            self.operation = self.ctx.invoked("write" if value else "read", "x", value)
        self.ctx.send(0, Call(self.finished, "a reason that is rather long", "and a comment", value))

    def on_refusal(self, sender, refusal):
        self.on_start()

    def on_answer(self, sender, answer):
        self.ctx.returned(self.operation, answer.value)
        self.finished, self.operation, self.latency = self.finished + 1, None, self.rng.below(100)
        self.on_start()


class Service(Scenario):
    name = "service"
    roles = (Role("server", Server, 1), Role("admin", Admin, 1), Role("client", Client, 1))
    invariants = (linearizable(),)

    @liveness
    def finishes(self, sim):
        """The client completes 200 operations."""
        return "client" if sim.agents[2].finished < 200 else ""


class ForgetfulService(Service):
    roles = (Role("server", ForgetfulServer, 1), *Service.roles[1:])


def explained(scenario, invariant):
    params = {"latency": 0.01, "latency_model": "constant"}
    return checked_report(played(scenario, params, 0, "at 5.005s deliver reload in 950ms", 10), invariant)


@pytest.fixture(scope="module")
def stuck():
    return explained(Service, "finishes")


def test_the_rare_event_is_listed_with_the_attribute_that_decided_it(stuck):
    assert stuck.summary_scope.startswith("This is a selection from ") and len(stuck.summary) < 12
    assert_tells(
        [text for _, text in stuck.summary],
        r"server receives Reload version=6 .*is_pending yes → no.* Unchanged: workers \[main: closing\]",
        r"timer “closed” of server expires. State: workers \[main: closing\] → none",
    )


def test_the_selection_of_a_stuck_run_marks_only_the_faults_and_keeps_every_field(stuck):
    marked = selected_texts(stuck)
    assert [text.partition(" from ")[0] for text in marked] == ["server receives Reload version=5"]
    assert_tells([text for _, text in stuck.summary], r"server receives Call .* value=None from .* times")


def test_the_final_state_starts_with_what_the_refused_message_reads_although_it_is_empty(stuck):
    assert stuck.remark.startswith("Final state of server (no timer): workers none; ")


def test_a_stale_read_has_the_last_write_and_the_source_of_its_result():
    assert_tells(
        [text for _, text in explained(ForgetfulService, "linearizable").summary],
        "client completes write x 40 ",
        "timer “closed” of server expires. State: .*value 40 → 1",
        "client completes read x → 1 .* misses 39 writes, from client's write x 2 to client's write x 40,",
    )
