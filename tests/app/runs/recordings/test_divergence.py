"""Runs diverge at the first event whose contents differ, and the description names the field."""

import math
from collections import deque
from dataclasses import dataclass
from decimal import Decimal

import pytest

from app.runs.recordings.contents import differences
from app.runs.recordings.divergence import find_divergence
from app.runs.rewinding.history import History
from engine.runtime.observers.meters import Series
from scenarios.launch import launch

PAYMENTS = """
from typing import Annotated, Literal
from swarmscope import Agent, Message, NetworkParams, Note, Role, Scenario, param

class Params(NetworkParams, frozen=True, kw_only=True):
    amount: Annotated[float, param("the amount of a payment")] = 5.0
    equal: Annotated[int, param("the first payments, whose amount is 1")] = 0
    limit: Annotated[int, param("the largest amount without a note")] = 9
    label: Annotated[Literal["rent", "loan"], param("the purpose")] = "rent"

class Pay(Message):
    amount: float
    label: str

class Large(Note):
    pass

class Payer(Agent):
    def __init__(self, params):
        self.terms, self.sent = params, 0

    def on_start(self):
        self.ctx.set_timer("pay", 100_000)

    def on_timer(self, key):
        self.sent += 1
        self.ctx.send(1 - self.id, Pay(self.terms.amount if self.sent > self.terms.equal else 1.0, self.terms.label))
        self.ctx.set_timer("pay", 100_000)

    def on_pay(self, sender, message):
        if message.amount > self.terms.limit:
            self.ctx.note(Large())

class Payments(Scenario):
    name = title = "payments"
    Params = Params
    roles = (Role("p{}", Payer, 2),)
"""


@pytest.fixture
def payments(tmp_path):
    path = tmp_path / "payments.py"
    path.write_text(PAYMENTS, encoding="utf-8")
    return str(path)


def diverge(scenario, ours, theirs, events=300):
    sides = [History(launch(scenario, params, 1, record=True), lambda: 0.0) for params in (ours, theirs)]
    return find_divergence(*sides, (events, events))


@pytest.mark.integration
@pytest.mark.parametrize(("amount", "equal"), [(7, 0), (5.00001, 0), (7, 1_500)])
def test_runs_that_differ_only_in_a_message_diverge_there(payments, amount, equal):
    found = diverge(payments, {"equal": equal}, {"equal": equal, "amount": amount}, 7_000)
    assert " amount=5" in found.left and f" amount={amount} in Pay from p" in found.right
    assert 4 * equal <= found.shared < 4 * equal + 10


@pytest.mark.integration
def test_runs_with_equal_messages_diverge_at_a_different_note(payments):
    found = diverge(payments, {}, {"limit": 4})
    assert found.left.endswith(": no notes") and found.right.endswith(": large")


@pytest.mark.integration
def test_auctions_with_other_rules_diverge_at_the_first_price():
    found = diverge("auction", {}, {"rule": "first-price"})
    assert " price=" in found.left and " price=" in found.right and found.left != found.right


@pytest.mark.integration
def test_a_field_that_names_the_changed_choice_counts_if_nothing_else_differs(payments):
    assert " label=loan in Pay" in diverge(payments, {}, {"label": "loan"}).right
    assert " amount=7 " in diverge(payments, {"equal": 9}, {"equal": 9, "label": "loan", "amount": 7}).right


@pytest.mark.integration
def test_diff_names_the_field_or_says_what_it_compared(payments, run_cli, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, setting in {"a": "amount=5", "b": "amount=7", "c": "limit=8"}.items():
        run_cli(f"run payments.py -p {setting} --seed 1 --events 200 --record {name}.swarm")
    assert "amount=7 in Pay" in run_cli("diff a.swarm b.swarm --scenario payments.py", 1).out
    agreement = "no divergence in 200 events or their contents; agent state is not compared"
    assert agreement in run_cli("diff a.swarm c.swarm --scenario payments.py", 1).out
    assert "are the same run" in run_cli("diff a.swarm a.swarm --scenario payments.py").out


@pytest.mark.integration(everywhere=True)
def test_diff_takes_no_samples_of_the_metrics(run_cli, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for seed in (1, 2):
        run_cli(f"run gossip --seed {seed} --events 200 --record {seed}.swarm")
    monkeypatch.setattr(Series, "add", lambda *_: pytest.fail("diff took a sample"))
    assert "diverge at" in run_cli("diff 1.swarm 2.swarm", 1).out


class Plain:
    def __init__(self, value):
        self.value = value
        self.itself = self


class Slotted:
    __slots__ = ("value",)

    def __init__(self, value):
        self.value = value


def reloaded(value):
    @dataclass
    class Record:
        value: object

    return Record(value)


@pytest.mark.parametrize("wrap", [Plain, Slotted, reloaded, lambda value: {"value": value}])
def test_values_are_compared_by_structure(wrap):
    assert list(differences(wrap([math.nan, 1]), wrap([float("nan"), 1]))) == []
    assert list(differences(wrap([0, 1]), wrap([0, 2]))) == [(("value", 1), 1, 2)]


@pytest.mark.parametrize(
    ("ours", "theirs"), [([1], [1, 2]), ({1}, {2}), (None, 0), (deque([1]), deque([2])), (Decimal(1), Decimal(2))]
)
def test_other_values_differ(ours, theirs):
    assert next(differences(ours, theirs), None)
