"""A crash at a crash point keeps what the handler did before it, and nothing after it."""

from contextlib import suppress
from functools import partial

import pytest

from engine.base.commands.completion import complete
from engine.base.commands.grammar import parse
from engine.base.errors import CommandError
from engine.runtime.execution.pending_words import pending_words
from engine.simulation import Simulation
from engine.views.events import event_line
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import SECOND, Agent, Role, Scenario
from tests.support.crash_points import Pay, Payer, Payments, Sent, with_payer

CRASH = "crash payer at after-send"


def run(script: str, kind: type[Scenario] = Payments, until: float = 10) -> Simulation:
    sim = launch(kind, {}, 0, script)
    sim.finish(until)
    return sim


def notes(sim: Simulation) -> list[str]:
    return [note.kind for note in sim.trace.notes if note.kind != "command-effect"]


def test_messages_and_notes_before_the_point_have_happened_and_later_writes_have_not():
    sim = run(CRASH)
    assert notes(sim) == ["sent", "crash", "booked"]
    assert (sim.health(0), sim.agents[0].paid, sim.agents[0].ctx.timers) == ("crashed", [], {})
    assert not sim.failures and not sim.warnings


class Catches(Payer):
    def on_timer(self, name):
        try:
            super().on_timer(name)
        except Exception:
            self.paid.append("caught")


class CatchesEverything(Payer):
    def on_timer(self, name):
        with suppress(BaseException):
            super().on_timer(name)
        self.paid.append("continued")
        self.extra = True


class CleansUp(Payer):
    def on_timer(self, name):
        send = self.ctx.send
        try:
            super().on_timer(name)
        finally:
            self.paid.append("cleaned")
            send(1, Pay(7))


class FailsToCleanUp(Payer):
    def on_timer(self, name):
        try:
            super().on_timer(name)
        finally:
            raise ValueError("not reached by a real process")


@pytest.mark.parametrize("payer", [Catches, CatchesEverything, CleansUp, FailsToCleanUp])
def test_no_except_or_finally_block_has_an_effect(payer):
    sim = run(CRASH, with_payer(payer))
    assert (notes(sim), sim.agents[0].state(), sim.failures) == (["sent", "crash", "booked"], {"paid": []}, ())
    assert sim.digest == run(CRASH).digest


def test_a_message_handler_crashes_once():
    sim = run("crash * at before-booking\nwhen bank crashed restart bank")
    assert [note.data.number for note in sim.trace.notes if note.kind == "booked"] == [1]


def test_a_restart_can_crash():
    sim = run("at 0.5s crash payer\nat 0.6s crash payer at recovering\nat 0.7s restart payer")
    assert notes(sim) == ["crash", "restart", "crash"]
    sim.apply("restart payer")
    sim.finish(20)
    assert sim.agents[0].paid == [0, 1]


class Parent(Agent):
    def on_start(self):
        self.ctx.set_timer("spawn", SECOND)

    def on_timer(self, name):
        self.ctx.request(self.ctx.spawn("child"), Pay(0), timeout=SECOND)


class Child(Agent):
    def on_request(self, sender, message, request):
        self.ctx.crash_point(f"payment-{message.number}")
        self.ctx.note(Sent())


class Family(Scenario):
    """A parent spawns a child."""

    name, title = "family", "Family"
    roles = (Role("parent", Parent, 1), Role("c{}", Child, 0))


@pytest.mark.parametrize("who", ["child", "role:child", "*"])
def test_a_crash_waits_for_an_agent_that_is_spawned_later_and_for_a_computed_name(who):
    assert notes(run(f"crash {who} at payment-0", Family)) == ["join", "crash"]


def test_a_mark_does_not_change_a_run():
    class Unmarked(Payer):
        def on_timer(self, name):
            self.ctx.send(1, Pay(len(self.paid)))
            self.paid.append(len(self.paid))
            self.on_start()

    assert run("").digest == run("", with_payer(Unmarked)).digest


def test_the_crash_is_recorded_replayed_and_rewound():
    sim = launch(Payments, {}, 0, f"at 1.5s {CRASH}\nwhen payer crashed restart payer")
    sim.run(1.7)
    waiting = sim.checkpoint()
    sim.finish(10)
    digest = sim.digest
    assert list(sim.invariant_checker.broken) == ["booked-once"]
    assert run("\n".join(sim.commands)).digest == digest
    sim.restore(waiting)
    sim.finish(10)
    assert sim.digest == digest


@pytest.mark.parametrize("command", ["crash payer at never", "crash * at never", "cancel"])
def test_a_waiting_crash_can_be_cancelled(command):
    sim = run(f"{CRASH}\nat 0.5s {command}")
    assert "crash" not in notes(sim) and not sim.warnings


@pytest.mark.parametrize(
    ("kind", "command", "error"),
    [
        (Payments, "crash payer at after-sent", "no crash point 'after-sent'; did you mean 'after-send'"),
        (Payments, "crash payer at x", "its crash points are after-send, before-booking, recovering"),
        (Payments, "crash payee at after-send", "payee"),
        (Payments, "crash 1 of payer at after-send", "cannot wait for the random agents"),
        (Payments, "crash payer at 5s", "expected the time first, as in 'at 5s crash payer'"),
        (Payments, "crash payer at", "the name of a crash point"),
        (Payments, "crash payer at never", "no crash of payer is waiting"),
        (find("gossip"), "crash * at x", "gossip has no crash point 'x'; mark one in a handler"),
    ],
)
def test_an_invalid_command_is_refused(kind, command, error):
    with pytest.raises(CommandError, match=error):
        launch(kind, {}, 0).apply(command)


@pytest.mark.parametrize(
    ("script", "reason"),
    [
        ("crash bank at after-send", "bank reached only before-booking"),
        (f"at 5s {CRASH}", "payer reached that point only before the command"),
        (f"crash payer\nat 0.5s {CRASH}", "payer reached no crash point"),
    ],
)
def test_a_point_that_is_never_reached_gives_a_warning(script, reason):
    (warning,) = run(script).warnings
    assert f"crashed no agent, because {reason}" in warning


def test_events_say_where_the_crash_fell():
    sim = run(CRASH)
    [crash] = [event for event in sim.trace.events() if event.kind == "crash"]
    assert "payer crashed inside a handler, at the point “after-send”" in event_line(sim, crash).text


def test_the_points_are_completed():
    pending = partial(pending_words, launch(Payments, {}, 0))
    assert complete("crash payer at ", pending=pending) == ["after-send", "before-booking", "recovering", "never"]


def test_the_command_has_one_text_form():
    assert str(parse('CRASH payer AT "after-send"')) == CRASH
