"""Every public checker gets the same stores. A correct store passes, and a broken one does not."""

import pytest

import swarmscope
from engine import api
from engine.runtime.observers.evidence import evidence_of
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.trial import TrialOptions, run_trial
from swarmscope import SECOND, Agent, Counter, Message, Model, Queue, Register, Role, Scenario, Set, Simulation


class Stack(Model, frozen=True):
    """A user's model. Its update has a result, and its read is an update too."""

    initial: tuple = ()

    def apply(self, state, call, argument):
        if call == "push":
            return (*state, argument), "ok"
        if call == "pop":
            return state[:-1], state[-1] if state else None
        return Model.apply(self, state, call, argument)


CALLS = {
    Register: ("write", "read"),
    Counter: ("add", "read"),
    Set: ("add", "read"),
    Queue: ("put", "take"),
    Stack: ("push", "pop"),
}
WITH_MODEL = [(name, model) for name in ("linearizable", "sequential") for model in CALLS]
SESSIONS = ("read_your_writes", "monotonic_reads", "monotonic_writes", "writes_follow_reads")
CHECKERS = [*WITH_MODEL, *[(name, Register) for name in SESSIONS]]
every_checker = pytest.mark.parametrize(("checker", "model"), CHECKERS)
with_and_without_versions = pytest.mark.parametrize("has_versions", [False, True])


class Ask(Message):
    operation: int
    is_write: bool
    value: int | None


class Response(Message):
    operation: int
    result: object
    version: int


def store(checker, model=Register, fault="", *, has_versions=False, calls=None, initial=None, turns=10):
    """Return a run in which a client writes and reads in turn. The server executes `model`, apart from its `fault`."""
    service = model() if initial is None else model(initial=initial)
    write, read = CALLS[model]

    class Server(Agent):
        def __init__(self, params):
            self.data, self.version = service.initial, 0

        def on_ask(self, sender, request):
            data, result = service.apply(self.data, write if request.is_write else read, request.value)
            if "loses writes" not in fault:
                if "keeps the first value" not in fault or not self.version:
                    self.data = data
                self.version += request.is_write
            if not request.is_write and fault == "invents values":
                result = 1000 + request.operation
            if not request.is_write and fault == "invents one value":
                result = 1000
            if not request.is_write and "numbers its reads" in fault:
                self.version += 1
            is_silent = {
                "never answers": True,
                "never answers reads": not request.is_write,
                "loses writes and the first response": request.operation == 1,
                "keeps the first value and loses the first response": request.operation == 1,
            }
            if not is_silent.get(fault):
                self.ctx.send(sender, Response(request.operation, result, self.version))

    class Client(Agent):
        def __init__(self, params):
            self.turn = 0

        def on_start(self):
            if self.turn < turns:
                self.ctx.set_timer("next", SECOND)

        def on_timer(self, name):
            self.turn += 1
            value = self.turn if self.turn % 2 else None
            operation = self.ctx.invoked((calls or (write, read))[value is None], "x", value)
            self.ctx.send(0, Ask(operation, value is not None, value))
            self.on_start()

        def on_response(self, sender, response):
            self.ctx.returned(response.operation, response.result, response.version if has_versions else None)

    class Store(Scenario):
        name, title = "store", "Store"
        roles = (Role("server", Server, 1), Role("client", Client, 1))
        invariants = (getattr(swarmscope, checker)(*([] if checker in SESSIONS else [service])),)

    return Simulation(Store(), 1)


def outcome(*args, **kwargs):
    """Return what a run and a trial of the fault search both conclude about a store."""
    sim = store(*args, **kwargs)
    sim.run(until=20)
    (report,) = sim.invariants()
    is_inconclusive = bool(evidence_of(sim).inconclusive)
    trial = run_trial(store(*args, **kwargs), Schedule(1, repair_at=20 * SECOND), TrialOptions())
    assert (trial.violation is not None) == (bool(sim.failures) or report["holds"] is False)
    if sim.failures:
        return sim.failures[0].error
    if report["holds"] is False:
        return "violation"
    assert bool(trial.evidence.inconclusive) == is_inconclusive
    return "inconclusive" if is_inconclusive else "pass"


def test_the_matrix_has_every_public_checker_and_model():
    public = vars(api)
    modules = {name: getattr(value, "__module__", "") for name, value in public.items()}
    assert {name for name in public if modules[name] == "engine.checkers.guarantees"} == {one for one, _ in CHECKERS}
    assert {public[name] for name in public if modules[name] == "engine.checkers.models"} - {Model} <= set(CALLS)


@every_checker
@with_and_without_versions
def test_a_correct_store_passes(checker, model, has_versions):
    assert outcome(checker, model, has_versions=has_versions) == "pass"


@pytest.mark.parametrize("checker", ["linearizable", "sequential", *SESSIONS])
@with_and_without_versions
def test_a_correct_store_may_have_any_initial_value(checker, has_versions):
    sim = store(checker, initial=0, has_versions=has_versions)
    sim.operations.returned(sim.operations.invoked(1, "read", "x"), 0, 0 if has_versions else None)
    sim.run(until=20)
    assert sim.invariants()[0]["holds"] and not evidence_of(sim).inconclusive


@every_checker
@pytest.mark.parametrize("fault", ["loses writes", "loses writes and the first response"])
def test_a_store_that_loses_writes_does_not_pass(checker, model, fault):
    is_covered = checker in ("linearizable", "sequential", "read_your_writes")
    assert outcome(checker, model, fault, turns=6) == ("violation" if is_covered else "inconclusive")


@pytest.mark.parametrize("checker", ["linearizable", "sequential", "read_your_writes"])
def test_a_default_value_does_not_hide_lost_writes(checker):
    assert outcome(checker, fault="loses writes", initial=0) == "violation"
    assert outcome(checker, fault="loses writes", initial=0, has_versions=True) != "pass"


@pytest.mark.integration(everywhere=True)
@every_checker
@with_and_without_versions
@pytest.mark.parametrize("fault", ["invents values", "invents one value"])
def test_a_store_that_invents_values_does_not_pass(checker, model, has_versions, fault):
    is_certain = checker not in SESSIONS or (checker == "read_your_writes" and not has_versions)
    assert outcome(checker, model, fault, has_versions=has_versions) == ("violation" if is_certain else "inconclusive")


@pytest.mark.parametrize("checker", ["linearizable", "sequential", *SESSIONS])
@pytest.mark.parametrize("other_fault", ["", " and numbers its reads", " and loses the first response"])
def test_a_store_that_returns_its_first_value_with_later_versions_does_not_pass(checker, other_fault):
    result = outcome(checker, fault=f"keeps the first value{other_fault}", has_versions=True)
    assert result == ("inconclusive" if checker in SESSIONS else "violation")


@pytest.mark.parametrize("checker", ["linearizable", "sequential", "read_your_writes"])
def test_a_store_that_keeps_its_first_value_and_has_no_versions_violates_the_checks_that_cover_it(checker):
    assert outcome(checker, fault="keeps the first value") == "violation"


@pytest.mark.parametrize("checker", SESSIONS)
def test_a_correct_store_may_number_its_reads(checker):
    assert outcome(checker, fault="numbers its reads", has_versions=True) == "pass"


@pytest.mark.parametrize(("written", "holds"), [("a", True), ("b", None)])
def test_a_read_is_compared_with_a_write_that_returns_later(written, holds):
    sim = store("monotonic_reads", turns=0)
    history = sim.operations
    writes = {value: history.invoked(0, "write", "x", value) for value in "ab"}
    history.returned(history.invoked(1, "read", "x"), "a", 1)
    history.returned(writes[written], None, 1)
    assert history.verdict("monotonic-reads")[0] is holds


def test_a_write_of_another_client_may_share_a_version_until_it_returns_with_another():
    history = store("monotonic_reads", turns=0).operations
    unanswered = history.invoked(0, "write", "x", "a")
    history.returned(history.invoked(1, "write", "x", "b"), None, 2)
    history.returned(history.invoked(1, "read", "x"), "a", 2)
    assert history.verdict("monotonic-reads")[0] is True
    history.returned(unanswered, None, 1)
    assert history.verdict("monotonic-reads")[0] is None


@every_checker
@pytest.mark.parametrize("fault", ["never answers", "never answers reads"])
def test_a_store_that_does_not_answer_is_inconclusive(checker, model, fault):
    assert outcome(checker, model, fault) == "inconclusive"


@pytest.mark.parametrize(("fault", "counts"), [("never answers reads", "5; not completed: 5"), ("", "10")])
def test_the_evidence_counts_the_operations_without_a_result(fault, counts):
    sim = store("linearizable", fault=fault)
    sim.run(until=20)
    evidence = evidence_of(sim)
    assert f"Operations completed: {counts}; messages" in evidence.report()
    assert (evidence + evidence).as_data()["incomplete_operations"] == (10 if fault else 0)


@pytest.mark.integration(everywhere=True)
@every_checker
@pytest.mark.parametrize("calls", [("set", "get"), ("WRITE", "READ"), ("write", "get")])
def test_other_names_for_reads_and_writes_are_an_error(checker, model, calls):
    error = outcome(checker, model, calls=calls)
    assert error.startswith("ScenarioError: ctx.invoked: ") and " no operation '" in error
    assert model is Stack or all(call in error.partition("; use ")[2] for call in CALLS[model])


@pytest.mark.parametrize("checker", SESSIONS)
@pytest.mark.parametrize("calls", [("deposit", "balance"), ("deposit", "read"), ("write", "balance")])
def test_operations_that_a_session_guarantee_skips_leave_it_without_a_verdict(checker, calls):
    sim = store(checker, calls=calls)
    sim.run(until=20)
    assert not sim.failures
    assert evidence_of(sim).inconclusive.endswith("; record operations as read, write or cas")


@pytest.mark.parametrize("checker", SESSIONS)
def test_a_session_guarantee_allows_further_operations(checker):
    sim = store(checker)
    sim.operations.returned(sim.operations.invoked(1, "exists", "x"), True)
    sim.run(until=20)
    assert sim.invariants()[0]["holds"] and not evidence_of(sim).inconclusive


def test_versions_order_the_reads_of_any_model():
    assert outcome("monotonic_reads", Counter, has_versions=True) == "pass"


def test_an_exception_in_a_model_is_reported_for_its_invariant(monkeypatch):
    monkeypatch.setattr(Stack, "outcomes", lambda *args: 1 / 0)
    sim = store("linearizable", Stack)
    sim.run(until=20)
    assert "ZeroDivisionError" in sim.invariants()[0]["detail"]
