"""Message mutations: which fields a Byzantine agent changes, for which receivers and in which round."""

from typing import Any

import pytest

from engine.base.errors import CommandError
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario
from engine.runtime.tampering import parse_mutations
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.engine import puppet_run, received_messages


class Part(Message):
    size: int


class News(Message):
    number: int
    text: str = "tea"
    parts: tuple[Part, ...] = (Part(5), Part(6))


class Speaker(Agent):
    """Says the numbers from 1 to 4 to everybody."""

    def __init__(self, params: Any) -> None:
        self.heard: list[Any] = []

    def on_start(self) -> None:
        for number in range(1, 5) if self.id == 0 else ():
            self.ctx.set_timer(number, number * 1000)

    def on_timer(self, name: Any) -> None:
        self.ctx.broadcast(News(name))

    def on_news(self, sender: int, news: News) -> None:
        self.heard.append(news)


class Speech(Scenario):
    """One speaks, and the others listen."""

    name, title = "speech", "Speech"
    roles = (Role("s-{}", Speaker, 3),)


def heard_of(lie: str) -> tuple[list[News], list[News]]:
    """What s-2 and s-3 hear if s-1 lies."""
    sim = Simulation(Speech(Speech.Params(latency=0.0001, latency_model="constant")))
    sim.apply(f"byzantine s-1 {lie}")
    sim.finish()
    assert not sim.failures
    one, other = (sim.alive(Speaker)[place].heard for place in (1, 2))
    return one, other


def numbers(lie: str) -> tuple[list[int], list[int]]:
    one, other = heard_of(lie)
    return [news.number for news in one], [news.number for news in other]


@pytest.mark.parametrize(
    ("lie", "one", "other"),
    [
        ("withhold:news:s-2", [], [1, 2, 3, 4]),
        ("withhold:news@2", [1, 3, 4], [1, 3, 4]),
        ("repeat:news@3:s-3", [1, 2, 3, 4], [1, 2, 2, 4]),
        ("delay:news@2:s-2", [1, 2, 3, 4], [1, 2, 3, 4]),
        ("more:news.number@1:s-2:s-3", [2, 2, 3, 4], [2, 2, 3, 4]),
        ("less:news.number:s-2", [0, 1, 2, 3], [1, 2, 3, 4]),
        ("swap:news.number@4:s-2", [1, 2, 3, 3], [1, 2, 3, 4]),
        ("reuse:news.text@3:s-2", [1, 2, 2, 4], [1, 2, 3, 4]),
        ("withhold:news@1/more:news.number@2", [3, 3, 4], [3, 3, 4]),
        ("withhold:other", [1, 2, 3, 4], [1, 2, 3, 4]),
    ],
)
def test_a_mutation_applies_to_the_given_receivers_and_round(lie: str, one: list[int], other: list[int]) -> None:
    assert numbers(lie) == (one, other)


def test_a_delayed_message_is_sent_with_the_next_of_its_kind() -> None:
    sim = Simulation(Speech(Speech.Params(latency=0.0001, latency_model="constant")))
    sim.apply("byzantine s-1 delay:news@2:s-2")
    sim.run(until=0.0025)
    assert [len(one.heard) for one in sim.alive(Speaker)] == [0, 1, 2]


def test_nested_fields_can_be_mutated() -> None:
    one, other = heard_of("more:news.parts.size@1:s-2/empty:news.text@1:s-3")
    assert one[0].parts == (Part(6), Part(6)) and one[0].text == "tea"
    assert other[0].parts == (Part(5), Part(6)) and other[0].text == ""


@pytest.mark.parametrize("text", ["withhold:pre-prepare", "more:a.b.c@12:x:y 1", "swap:a.b/repeat:c@1"])
def test_mutations_round_trip_through_text(text: str) -> None:
    assert "/".join(map(str, parse_mutations(text))) == text


@pytest.mark.parametrize(
    "text", ["", "withhold", "withhold:a.b", "more:a", "more:a.b@0", "steal:a", "swap:a.b/", "a/b"]
)
def test_an_invalid_mutation_is_not_a_mode(text: str) -> None:
    assert parse_mutations(text) == ()
    if text:
        with pytest.raises(CommandError, match="has no misbehaviour"):
            launch("gossip", {}, 0).apply(f'byzantine a-01 "{text}"')


def test_a_mutated_message_is_reauthenticated_unless_its_authenticator_was_mutated() -> None:
    def rejected(lie: str) -> int:
        sim = launch("pbft", {"requests": 8}, 3, f"at 0s byzantine r1 {lie}")
        sim.finish()
        return int(sim.metrics()["rejected_messages"])

    assert rejected("swap:prepare.digest") == rejected("swap:reply.result") == 0
    assert rejected("swap:prepare.auth") > 10


def test_a_mutation_persists_after_a_restart_and_a_rewind() -> None:
    script = "at 0.1s byzantine r0 delay:commit/repeat:prepare@3:r3\nat 1s crash r0\nat 1.1s restart r0"
    sim = launch("pbft", {"requests": 8}, 3, script)
    sim.run(events=150)
    checkpoint = sim.checkpoint()
    sim.finish()
    again = launch("pbft", {"requests": 8}, 3)
    again.restore(checkpoint)
    again.finish()
    assert again.digest == sim.digest and again.agent(0).mode == "delay:commit/repeat:prepare@3:r3"


class Vote(Message):
    granted: bool = True
    parts: tuple[Part, ...] = ()
    reason: str | None = None


@pytest.mark.parametrize(
    ("mode", "received"),
    [
        ("swap:vote.granted", Vote(granted=False)),
        ("swap:vote.reason", Vote()),
        ("more:vote.parts.size", Vote()),
        ("more:vote.granted.size", Vote()),
        ("reuse:vote.granted", Vote()),
    ],
)
def test_a_mutation_changes_a_first_message_only_if_it_applies(mode: str, received: Vote) -> None:
    sim = puppet_run()
    sim.apply(f"byzantine p-1 {mode}")
    sim.agents[0].ctx.send(1, Vote())
    sim.run()
    assert received_messages(sim, 1) == [received]


def test_a_message_without_fields_is_not_reused() -> None:
    sim = puppet_run()
    sim.apply("byzantine p-1 reuse:str.x")
    sim.apply("send p-1 p-2 a")
    sim.apply("send p-1 p-2 b")
    sim.run()
    assert sorted(received_messages(sim, 1)) == ["a", "b"] and not sim.failures
