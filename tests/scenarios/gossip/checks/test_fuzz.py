"""No edited message crashes an agent, exhausts its memory or stops other agents."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.errors import CommandError
from engine.protocols.wellformed import is_well_formed
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.gossip.protocol.gossiper import MAX_KEYS, Gossiper
from scenarios.gossip.protocol.membership import VIEW_SIZE
from scenarios.gossip.protocol.messages import (  # fmt: skip
    MAX_TEXT_LENGTH,
    MAX_VERSION,
    Advert,
    Answer,
    Entry,
    Feedback,
    Hello,
    Pull,
    Push,
    Welcome,
)
from scenarios.launch import launch

NUMBERS = st.one_of(st.integers(-3, 12), st.sampled_from([-(10**30), -(1 << 63), 1 << 62, 1 << 63, 10**9, 10**30]))
WORDS = st.one_of(
    st.sampled_from(["f1", "f2", "", "lie of a-01", "f99", "store", "\x00", "ÿ" * 5000, "[/x]"]), st.text(max_size=8)
)
ENTRY = st.builds(Entry, key=WORDS, version=NUMBERS, origin=NUMBERS, text=WORDS)
ADVERT = st.builds(Advert, agent=NUMBERS, capability=WORDS, time=NUMBERS)
ENTRIES, KEYS = st.lists(ENTRY, max_size=4).map(tuple), st.lists(WORDS, max_size=4).map(tuple)
FIELDS: dict[type, dict[str, st.SearchStrategy[Any]]] = {
    Push: {"entries": ENTRIES, "advert": ADVERT, "asks": st.booleans()},
    Pull: {"known": ENTRIES, "advert": ADVERT},
    Answer: {"entries": ENTRIES, "advert": ADVERT},
    Feedback: {"new": KEYS, "known": KEYS},
    Hello: {"advert": ADVERT},
    Welcome: {"advert": ADVERT},
}


def in_flight(sim: Simulation, kind: type) -> list[int]:
    return [event[1] for event in sim.calendar if event[4] in IN_FLIGHT and type(event[5]) is kind]


def edit(sim: Simulation, number: int, fields: dict[str, Any]) -> None:
    """Set fields of a message in flight, including values that the `edit` command rejects."""
    sim.calendar.rewrite_events(lambda one: (*one[:5], one[5].but(**fields), *one[6:]) if one[1] == number else one)


def test_every_message_is_tried() -> None:
    assert {kind: list(kind.__struct_fields__) for kind in FIELDS} == {  # type: ignore[attr-defined]
        kind: list(fields) for kind, fields in FIELDS.items()
    }


@pytest.mark.slow
@given(data=st.data())
def test_no_edited_message_makes_an_agent_fail(data: st.DataObject) -> None:
    params = {
        "agents": 5,
        "mode": data.draw(st.sampled_from(["push", "pull", "push-pull"])),
        "protocol": data.draw(st.sampled_from(["anti-entropy", "rumour"])),
        "timing": data.draw(st.sampled_from(["rounds", "periodic"])),
        "topology": data.draw(st.sampled_from(["mesh", "tree", "ring"])),
        "interval": 0.1,
    }
    sim = launch("gossip", params, data.draw(st.integers(0, 9)), "at 0.2s join 2\nat 1s rumour a-02 news")
    sim.run(events=data.draw(st.integers(20, 60)))
    for kind in data.draw(st.lists(st.sampled_from(list(FIELDS)), min_size=1, max_size=6)):
        for _ in range(200):
            if in_flight(sim, kind) or not sim.calendar:
                break
            sim.step()
        if numbers := in_flight(sim, kind):
            fields = data.draw(st.fixed_dictionaries({}, optional=FIELDS[kind]))
            edit(sim, data.draw(st.sampled_from(numbers)), fields)
    sim.run(until=sim.seconds + 3)
    assert not [note.data for note in sim.trace.notes if note.kind == "failed"]
    framer = Framer(sim)
    framer.frame()
    for agent in range(len(sim.agents)):
        framer.inspect(agent)
    json.dumps(sim.metrics())
    sim.apply("rumour a-01 more")
    sim.run(until=sim.seconds + 3)
    assert not [note.data for note in sim.trace.notes if note.kind == "failed"]


ODD_ADVERTS = [Advert(agent, "x" * 10**5, time) for agent in (-1, 0, 2, 10**30) for time in (-(10**30), 5, 10**30)]
ODD_ENTRIES = [
    Entry(key, version, origin, text)
    for key in ("", "f1", "g" * 10**5)
    for version in (-1, 1, 10**30)
    for origin in (-1, 0, 10**30)
    for text in ("", "x" * 10**5)
]


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
@pytest.mark.parametrize("protocol", ["anti-entropy", "rumour"])
@pytest.mark.parametrize("timing", ["rounds", "periodic"])
def test_malformed_messages_are_harmless(timing: str, protocol: str, mode: str) -> None:
    sim, agent = listener(timing=timing, protocol=protocol, mode=mode)
    for advert in ODD_ADVERTS:
        adverts: tuple[Any, ...] = (Push((), advert, asks=True), Pull((), advert), Answer((), advert), Hello(advert))
        for message in adverts:
            agent.on_message(0, message)
    for entries in [(), tuple(ODD_ENTRIES), *((entry,) for entry in ODD_ENTRIES)]:
        agent.on_message(2, Push(entries, agent.advert, asks=True))
        agent.on_message(2, Pull(entries, agent.advert))
        agent.on_message(2, Welcome(agent.advert))
        agent.on_message(2, Feedback(tuple([entry.key for entry in entries]), ("f1", "", "f9")))
    sim.run(until=4)
    assert not [note.data for note in sim.trace.notes if note.kind == "failed"]
    assert all(is_well_formed(entry) for entry in agent.facts.values())


def listener(**params: Any) -> tuple[Simulation, Gossiper]:
    sim = launch("gossip", {"agents": 3, "rumours": 1, **params}, 1)
    sim.run(until=0.0)
    found = sim.agent(1)
    assert isinstance(found, Gossiper)
    return sim, found


@pytest.mark.integration
@pytest.mark.parametrize("timing", ["rounds", "periodic"])
def test_peers_cannot_exhaust_memory(timing: str) -> None:
    sim, agent = listener(timing=timing)
    for start in range(0, 3 * MAX_KEYS, 100):
        entries = tuple(Entry(f"g{number}", 1, 0, "x") for number in range(start, start + 100))
        agent.on_message(0, Push(entries, Advert(start, "store", 10**15 + start)))
    sim.run(until=2.5)
    assert len(agent.facts) == len(agent.learned) == MAX_KEYS
    assert len(agent.adverts_to_forward) <= VIEW_SIZE and len(agent.view) <= VIEW_SIZE
    assert not agent.met, "nobody of that name is there"


@pytest.mark.parametrize(
    "entry",
    [
        Entry("", 1, 0, "x"), Entry("g" * 101, 1, 0, "x"), Entry("g", 0, 0, "x"), Entry("g", 10**30, 0, "x"),
        Entry("g", 1, -1, "x"), Entry("g", 1, 10**30, "x"), Entry("g", 1, 0, "x" * (MAX_TEXT_LENGTH + 1)),
    ],
)  # fmt: skip
def test_malformed_entries_are_ignored(entry: Entry) -> None:
    _, agent = listener()
    agent.on_message(0, Push((entry,), agent.advert))
    assert not agent.facts


def test_commands_over_the_limits_are_rejected() -> None:
    sim, agent = listener()
    with pytest.raises(CommandError, match=r"^the text has 1,001 characters; shorten it to at most 1,000$"):
        sim.apply(f"rumour a-02 {'x' * 1001}")
    agent.on_message(0, Push((Entry("f1", MAX_VERSION, 0, "x"),), agent.advert))
    with pytest.raises(CommandError, match=r"^a-02 has the maximum version of f1, 1,000,000,000; use rumour"):
        sim.apply("update a-02 f1 news")
    agent.learned.update(dict.fromkeys(map(str, range(MAX_KEYS)), 0))
    with pytest.raises(CommandError, match=r"^a-02 already stores the maximum of 1,000 updates; use update"):
        sim.apply("rumour a-02 news")


def test_a_liar_can_alter_a_text_of_maximum_length() -> None:
    sim = launch("gossip", {"agents": 4}, 1, f"byzantine a-02 liar\nat 1s rumour a-01 {'+' * MAX_TEXT_LENGTH}")
    sim.run(until=20)
    texts = {one.facts["f2"].text for one in sim.agents if isinstance(one, Gossiper)}
    assert len(texts) == 1 and texts.pop().endswith(", says a-02")
