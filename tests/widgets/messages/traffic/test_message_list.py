"""The list of single messages, in the rows that the lanes leave."""

from __future__ import annotations

from itertools import product

import pytest
from msgspec.structs import replace

from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.labels import display_of
from engine.views.framing import Framer
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.app import play_to, press, screen_text
from tests.support.demos import demo, watch
from tests.support.random_faults import demo_screen
from tests.support.traffic import message, network, still_lines, texts
from tests.support.views import summary
from widgets.messages.traffic.composition import Composition, Playback

MAX_SHORT_LABEL_LENGTH = 11
SIZE = (41, 9)


def listed(view, size=SIZE, **options):
    lines = still_lines(view, size, **options)
    rule = next(y for y, line in enumerate(lines) if line.startswith("─"))
    return [line.strip("─ ") for line in lines[rule:] if line]


def test_the_list_says_who_sent_what_to_whom_and_what_became_of_it():
    view = network(message(1, 4, 6), message(2, 4, 2, at=20, fate="lost"), message(3, 0, 4, at=40, fate="held"))
    assert listed(view) == [
        "latest messages",
        "miner-5 → miner-7 inv",
        "miner-5 → miner-3 inv lost",
        "miner-1 → miner-5 inv held",
    ]
    assert listed(view, selected=2) == ["messages of miner-3", "miner-5 → miner-3 inv lost"]


def test_old_messages_are_dim_and_the_title_gives_their_age():
    def draw(now):
        view = network(message(1, 4, 6), now=now)
        title, row = Composition(view, *SIZE, is_still=True).lines(view, 4, Playback(lists_selected=True))[2:4]
        return texts([title])[0].strip("─ "), {ink for text, ink in row if text}

    assert draw(1_000) == ("messages of miner-5", {"plain", "dim", "chosen!"})
    assert draw(13_000) == ("messages of miner-5, 13s ago", {"dim"})


def test_only_a_list_without_a_title_prefers_other_messages_to_heartbeats():
    view = network(message(1, 0, 1, "vote"), *[message(at, at, 0, "beat", at=20 * at) for at in range(2, 8)])
    view = replace(view, lanes=(replace(view.lanes[0], is_background=True), view.lanes[1]))
    assert still_lines(view, (41, 4))[-2:] == ["miner-1 → miner-2 vote", "miner-8 → miner-1 beat"]
    assert listed(view, (41, 5))[1:] == ["miner-7 → miner-1 beat", "miner-8 → miner-1 beat"]


@pytest.mark.parametrize(
    ("width", "text"),
    [
        (60, "0.01s miner-1 → miner-2 bid items=[hammer, anvil] cost=5"),
        (44, "miner-1 → miner-2 bid items=[hammer, anvil]"),
        (38, "miner-1 → miner-2 bid items=[hammer,…"),
        (28, "miner-1 → miner-2 bid"),
        (19, "mine…1 → mine…2 bid"),
    ],
)
def test_a_narrow_row_drops_its_fields_before_it_shortens_a_name(width, text):
    bid = replace(message(1, 0, 1, "bid"), summary=summary("bid", "items=[hammer, anvil]", "cost=5"))
    assert listed(network(bid), (width, 9))[1] == text


def test_the_list_of_a_playing_run_changes_a_page_at_a_time():
    sim = demo("gossip")
    framer, pages = Framer(sim), []
    sim.run(until=4)
    for _ in range(20):
        pages.append(tuple(listed(framer.network(), is_paused=False)))
        watch(sim, 0.1)
    assert len(set(pages)) == 2


@pytest.mark.integration
def test_a_very_busy_run_has_a_list_only_while_it_is_paused():
    sim = demo("gossip", agents=500)
    sim.run(until=4.1)
    view = Framer(sim).network()
    assert listed(view) and not any(line.startswith("─") for line in still_lines(view, SIZE, is_paused=False))


def test_a_filter_keeps_the_messages_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, at=20), message(3, 4, 0, at=40))
    assert listed(replace(view, nodes=view.nodes[:1]))[1:] == ["miner-1 → miner-2 inv", "miner-5 → miner-1 inv"]


@pytest.mark.integration
@pytest.mark.parametrize("name", ["auction", "pbft", "gossip"])
def test_a_step_names_its_message_at_every_size(name):
    sim = demo(name)
    sim.apply("loss 20%")
    watch(sim, 4)
    framer, checked = Framer(sim), 0
    for _ in range(40):
        sim.step()
        event = sim.trace.event(sim.events)
        for size, selected in product([(28, 4), (28, 6), SIZE, (71, 17)], (None, 1)) if event.is_message else ():
            view = framer.network()
            composition = Composition(view, *size)
            lines = texts(composition.lines(view, selected, Playback(view.default_speed, lists_selected=True)))
            rows = {one.index: y for y in range(size[1]) if (one := composition.listed_message_at((0, y)))}
            assert f"{event.peer} → {event.agent}" in lines[rows[event.index]]
            checked += 1
    assert checked > 80


@pytest.mark.integration
async def test_the_list_has_all_agents_until_the_user_selects_one():
    async with demo_screen("gossip", 1, (120, 40)) as (screen, pilot):
        await play_to(screen, pilot, 4, everything=True)
        assert "latest messages" in screen_text(pilot.app) and "─ last 4s" in screen_text(pilot.app)
        await press(pilot, "down")
        assert f"messages of {screen.selection.agent_name}" in screen_text(pilot.app)


@pytest.mark.parametrize("name", names())
def test_every_long_label_has_a_distinct_short_one(name):
    kind = find(name)
    for side in range(len(kind.side_labels)):
        displays = [display_of(one) for one in protocol_of(launch_side(kind, kind.presets["demo"], 1, side)).routes]
        shortest = {display.label: display.short_label or display.label for display in displays}
        assert [label for label in shortest.values() if len(label) > MAX_SHORT_LABEL_LENGTH] == []
        assert len(set(shortest.values())) == len(shortest)
