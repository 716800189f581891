"""The list of single messages, in the rows that the lanes leave."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.labels import display_of
from engine.views.framing import Framer
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo, watch
from tests.support.traffic import message, network, still_lines, texts
from tests.support.views import summary
from widgets.messages.traffic.composition import PAGE_S, Composition, Playback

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
        view = network(message(1, 4, 6, fate="lost"), now=now)
        title, row = Composition(view, *SIZE, is_still=True).lines(view, 4, Playback())[2:4]
        return texts([title])[0].strip("─ "), {ink for text, ink in row if text}

    assert draw(1_000) == ("messages of miner-5", {"plain", "dim", "bad"})
    assert draw(13_000) == ("messages of miner-5, 12s ago", {"dim"})


def test_heartbeats_get_only_the_rows_that_other_messages_leave():
    view = network(message(1, 0, 1, "vote"), *[message(at, at, 0, "beat", at=20 * at) for at in range(2, 8)])
    view = replace(view, lanes=(replace(view.lanes[0], is_background=True), view.lanes[1]))
    assert listed(view, (41, 7))[1:] == ["miner-1 → miner-2 vote", "miner-7 → miner-1 beat", "miner-8 → miner-1 beat"]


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
    sim.run(until=2 * PAGE_S)
    for _ in range(20):
        pages.append(tuple(listed(framer.network(), is_paused=False)))
        watch(sim, PAGE_S / 10)
    assert len(set(pages)) == 2


@pytest.mark.integration
def test_a_very_busy_run_has_a_list_only_while_it_is_paused():
    sim = demo("gossip", agents=500)
    sim.run(until=2 * PAGE_S + 0.1)
    view = Framer(sim).network()
    assert listed(view) and not any(line.startswith("─") for line in still_lines(view, SIZE, is_paused=False))


def test_a_filter_keeps_the_messages_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, at=20), message(3, 4, 0, at=40))
    assert listed(replace(view, nodes=view.nodes[:1]))[1:] == ["miner-1 → miner-2 inv", "miner-5 → miner-1 inv"]


def test_faults_are_named_below_the_lanes():
    view = network(message(1, 4, 6), down=(1,), sides=[range(4), range(4, 8)])
    assert "partition: 4 and 4 agents; miner-2 down" in still_lines(view, SIZE)
    assert "partition; miner-2 down" in still_lines(view, (28, 6))
    assert still_lines(network(loss_rate=300_000), (28, 2)) == ["No messages to show", "links lose 30%"]
    assert "links cut: miner-1 > miner-2" in still_lines(network(cuts=("miner-1 > miner-2",)), SIZE)


@pytest.mark.parametrize("name", names())
def test_every_long_label_has_a_distinct_short_one(name):
    kind = find(name)
    for side in range(len(kind.side_labels)):
        displays = [display_of(one) for one in protocol_of(launch_side(kind, kind.presets["demo"], 1, side)).routes]
        shortest = {display.label: display.short_label or display.label for display in displays}
        assert [label for label in shortest.values() if len(label) > MAX_SHORT_LABEL_LENGTH] == []
        assert len(set(shortest.values())) == len(shortest)
