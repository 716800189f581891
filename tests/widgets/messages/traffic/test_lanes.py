"""The rows of the table follow the protocol, name the right roles, and stay still."""

import re
from itertools import groupby

import pytest
from msgspec.structs import replace

from engine.declarations.message_words import short_words_of, words_of
from engine.views.framing import Framer
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo, partition_command, watch
from tests.support.traffic import broadcast, drawn_lines, ended_messages, lane_rows, message, network, table_rows
from widgets.kit.text import cells
from widgets.messages.traffic.composition import Composition
from widgets.messages.traffic.lane_choice import LaneRow, choose_rows
from widgets.messages.traffic.playback import Playback
from widgets.messages.traffic.readings import read_lane
from widgets.messages.traffic.window import RateWindow

SMALL = (58, 8)  # the narrowest terminal


def labels(framer, size):
    return [row.label for row in lane_rows(drawn_lines(framer.network(), size))]


def test_the_steps_of_the_protocol_come_first_with_their_roles_and_both_names():
    sim = demo("auction")
    watch(sim, 8)
    rows = table_rows(drawn_lines(Framer(sim).network(), (78, 9)))
    assert [(*row.roles, row.label) for row in rows[1:4]] == [
        ("managers", "contractors", "call for proposals (cfp)"),
        ("contractors", "managers", "bid (propose)"),
        ("managers", "contractors", "award (accept-proposal)"),
    ]
    assert rows[-1].label == "8 other types"


def test_a_lane_is_lit_while_a_message_travels():
    def bar_ink(now, **options):
        view = network(message(1, 0, 1), now=now)
        return Composition(view, 58, 9, **options).lines(view, None, Playback())[2][-2][1]

    assert [bar_ink(20), bar_ink(900), bar_ink(20, is_still=True)] == ["accent", "accent~30", "accent~30"]


def test_the_columns_stay_when_losses_start():
    healthy, lossy = [
        drawn_lines(network(*broadcast(1, 0, range(1, 5)), message(5, 0, 1, fate=fate)), SMALL)[2]
        for fate in ("arrived", "lost")
    ]
    assert lossy == f"{healthy} 20% lost"


@pytest.mark.parametrize("now", [20, 60_000], ids=["active", "idle"])
@pytest.mark.parametrize(("colours_kinds", "ink"), [(True, "accent"), (False, "plain")])
def test_a_label_has_a_colour_only_as_the_key_to_a_diagram(now, colours_kinds, ink):
    view = network(message(1, 0, 1), now=now, colours_kinds=colours_kinds)
    assert Composition(view, *SMALL).lines(view, None, Playback())[2][0] == ("inv".ljust(32), ink)


def test_a_filter_keeps_the_lanes_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, "block"), now=20)
    assert [text.label for text in lane_rows(drawn_lines(replace(view, nodes=view.nodes[:1]), SMALL))] == ["inv"]


def test_wide_characters_keep_the_columns_straight():
    view = network(message(1, 0, 1, "投票"), message(2, 2, 3), now=20)
    assert len({cells(line) for line in drawn_lines(view, SMALL)[2:4]}) == 1


@pytest.mark.integration
@pytest.mark.parametrize("fault", ["crash r1,r2", "crash primary"])
def test_a_view_change_gets_a_row_and_does_not_move_the_first_lanes(fault):
    sim = demo("pbft")
    framer = Framer(sim)
    watch(sim, 5)
    assert labels(framer, SMALL) == ["REQUEST", "PRE-PREPARE", "PREPARE", "COMMIT", "REPLY"]
    sim.apply(fault)
    for _ in range(18):
        watch(sim, 0.5)
        assert labels(framer, (58, 11))[:4] == ["REQUEST", "PRE-PREPARE", "PREPARE", "COMMIT"]
    assert "VIEW-CHANGE" in labels(framer, SMALL)


def test_the_busiest_type_gets_a_row_and_the_others_share_one():
    kinds = ["ask", "bid", "call", "decline", "expire", "ping", "ping", *["vote"] * 6]
    view = network(*[message(number, 0, 1, kind) for number, kind in enumerate(kinds)], now=2_000)
    rows = table_rows(drawn_lines(view, (58, 8)))
    assert [(row.label, row.amount) for row in rows[-2:]] == [
        ("vote", "3.0/s"),
        ("3 other types: decline, expire, ping", "2.0/s"),
    ]


def test_a_lane_that_loses_messages_gets_a_row_if_no_other_shows_the_loss():
    sim = demo("auction")
    sim.apply("crash w-1")
    watch(sim, 8)
    assert labels(Framer(sim), (78, 8))[-1] == "heartbeat (leader-heartbeat)"


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_roles_are_true_and_words_are_whole_in_every_demo(name):
    kind = find(name)
    sim = launch_side(kind, kind.presets["demo"], 1, 0)
    framer = Framer(sim)
    watch(sim, 2)
    for command in ("", "", partition_command(sim), ""):
        if command:
            sim.apply(command)
        watch(sim, 2.07)
        view = framer.network()
        for size in (78, 12), (100, 13):
            lines = drawn_lines(view, size)
            texts = lane_rows(lines)
            assert texts and max(map(cells, lines)) <= size[0] and not re.search("✕[^ ]", " ".join(lines))
            assert not any(re.fullmatch(r"(.+) → \1", line) for line in lines), lines
            for text in texts:
                routes = {
                    (one.source, one.target)
                    for one in (*ended_messages(view), *view.moving)
                    if text.label.partition(" (")[0]
                    in (words_of(one.summary.message), short_words_of(one.summary.message))
                }
                assert routes, lines
                if text.roles:
                    senders, receivers = text.roles
                    assert any(is_called(sim, a, senders) and is_called(sim, b, receivers) for a, b in routes), lines


def is_called(sim, agent, noun):
    """Return whether `noun` names the role or the class of an agent."""
    instance = sim.agents[agent]
    stems = instance.role.replace("-", " "), re.findall("[A-Z][a-z]*", type(instance).__name__)[-1].lower()
    return noun in [stem + ending for stem in stems for ending in ("", "s", "es")]


def test_a_lane_without_messages_does_not_hide_the_busiest():
    kinds = ["ask", "ping", *["vote"] * 6]
    recent = [message(number, 0, 1, kind, at=12_000) for number, kind in enumerate(kinds, 1)]
    view = network(message(0, 0, 1, "bid"), *recent, now=15_000)
    window = RateWindow.of(view, None, is_playing=False)
    shown, _ = choose_rows(
        [LaneRow(lane, read_lane(lane, window)) for lane in sorted(view.lanes, key=lambda lane: lane.label)],
        3,
    )
    assert [row.lane.label for row in shown] == ["ask", "vote"]


@pytest.mark.parametrize("height", [3, 4, 5])
def test_the_busiest_type_has_a_row_however_small_its_lead(height):
    kinds = [*["ask"] * 9, "bid", "call", "decline", "expire", *["vote"] * 10]
    view = network(*[message(number, 0, 1, kind) for number, kind in enumerate(kinds)], now=2_000)
    rows = table_rows(drawn_lines(view, (58, height + 2)))
    assert [row.label.partition(":")[0] for row in rows[-2:]] == ["vote", f"{8 - height} other types"]


@pytest.mark.integration
def test_the_light_of_a_busy_lane_changes_several_times_a_second():
    sim = demo("gossip", 84)
    framer, frames = Framer(sim), []
    watch(sim, 4)
    for _ in range(40):
        watch(sim, 0.05)
        view = framer.network()
        frames.append(Composition(view, 58, 9).lines(view, None, Playback(is_playing=True)))
    assert len(list(groupby(frames))) >= 6
