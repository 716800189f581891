"""FIFO links deliver each message once and in order, despite network faults and crashes."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.duration import MILLISECOND
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.describe import kind_of
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario
from engine.protocols.links import SEND_AGAIN, Arrived, Links, Numbered
from engine.runtime.events import MESSAGE
from engine.simulation import Simulation
from tests.support.engine import in_flight, puppet_run


class Word(Message):
    text: int


class Speaker(Agent):
    """Counts aloud to the other one."""

    durable = ("links", "said", "heard")

    def __init__(self, params: Any) -> None:
        self.links = Links(100 * MILLISECOND)
        self.said = 0
        self.heard: list[int] = []

    def on_start(self) -> None:
        self.ctx.set_timer("speak", 30 * MILLISECOND)

    def on_restart(self) -> None:
        self.on_start()
        self.links.send_again(self.ctx)

    def on_timer(self, name: Any) -> None:
        if name != "speak":
            self.links.send_again(self.ctx)
        elif self.said < 20:
            self.said += 1
            self.links.send(self.ctx, 1 - self.id, Word(self.said))
            self.on_start()

    def on_numbered(self, sender: int, numbered: Numbered) -> None:
        for message in self.links.take(self.ctx, sender, numbered):
            self.on_message(sender, message)

    def on_arrived(self, sender: int, arrived: Arrived) -> None:
        self.links.settle(sender, arrived)

    def on_word(self, sender: int, word: Word) -> None:
        self.heard.append(word.text)


class Conversation(Scenario):
    """Two who count aloud."""

    name, title = "conversation", "Conversation"
    roles = (Role("s-{}", Speaker, 2),)


@pytest.mark.integration
@settings(max_examples=25, deadline=None)
@given(st.integers(0, 1000), st.integers(0, 60), st.booleans())
def test_each_message_arrives_once_and_in_order(seed: int, loss: int, crashes: bool) -> None:
    sim = Simulation(Conversation(), seed)
    for command in (f"loss {loss}%", "duplicate 30%", "reorder 30%"):
        sim.apply(command)
    for second in range(5) if crashes else ():
        sim.schedule(f"at {second}.3s crash s-{1 + second % 2}")
        sim.schedule(f"at {second}.6s restart s-{1 + second % 2}")
    sim.run(until=60)
    assert [one.heard for one in sim.alive(Speaker)] == [list(range(1, 21))] * 2
    assert not any(waiting for one in sim.alive(Speaker) for waiting in one.links.waiting.values())


def test_a_wrapped_message_is_shown_as_its_content() -> None:
    assert kind_of(Numbered(Word(1), 7)) == "word"


def test_messages_are_released_once_and_in_order_with_a_cumulative_ack() -> None:
    sim, links = puppet_run(), Links()
    released = [links.take(sim.agents[0].ctx, 1, Numbered(number * 10, number)) for number in (2, 1, 2)]
    assert released == [[], [10, 20], []]
    assert [event[MESSAGE] for event in in_flight(sim)] == [Arrived(0), Arrived(2), Arrived(2)]


def test_only_unacknowledged_messages_are_resent_and_keep_the_timer_running() -> None:
    sim, links = puppet_run(), Links()
    ctx = sim.agents[0].ctx
    links.send(ctx, 1, "a")
    timer = ctx.timers[SEND_AGAIN]
    links.send(ctx, 1, "b")
    assert ctx.timers[SEND_AGAIN] == timer
    for last in (1, 2):
        links.settle(1, Arrived(last))
        ctx.cancel_timer(SEND_AGAIN)
        links.send_again(ctx)
        assert (SEND_AGAIN in ctx.timers) == (last == 1)
    assert [event[MESSAGE].number for event in in_flight(sim)] == [1, 2, 2]
