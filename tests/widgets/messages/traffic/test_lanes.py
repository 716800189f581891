"""The lanes show who sends what to whom. Only their trails move."""

import re

import pytest
from msgspec.structs import replace

from app.base.reports.glyphs import to_ascii
from engine.views.framing import Framer
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo, partition_command, watch
from tests.support.traffic import broadcast, drawn_lines, ended_messages, lane_texts, message, network
from widgets.kit.text import cells
from widgets.messages.traffic.composition import Composition, Playback

SMALL = (28, 6)


def lane(*messages, now, **options):
    return drawn_lines(network(*messages, now=now), SMALL, **options)[1]


def labels(framer, size):
    return [(text.heading, text.label) for text in lane_texts(drawn_lines(framer.network(), size))]


def test_a_trail_moves_beside_a_label_that_stays_still():
    rows = [
        lane(message(1, 0, 1, took=100, fate="moving" if now < 100 else "arrived"), now=now)
        for now in (20, 80, 400, 700)
    ]
    assert rows == [" inv ╺━▶··········›", " inv ·╺━━━━━━━━▶··›", " inv ········╺━━━━▶", " inv ·············›"]


@pytest.mark.parametrize(
    ("fate", "track", "in_ascii"),
    [("lost", "━✕ ·····›", "=x .....>"), ("cut", "━✕ ·····›", "=x .....>"), ("dropped", "━━━✕", "===x")],
)
def test_a_lost_message_stops_where_it_was_lost(fate, track, in_ascii):
    row = lane(message(1, 0, 1, fate=fate), now=20)
    assert row.endswith(track) and to_ascii(row).endswith(in_ascii)


def test_a_lane_ends_in_an_arrowhead_if_any_message_arrives():
    assert lane(*broadcast(1, 0, range(2, 7)), message(9, 0, 1, fate="dropped"), now=20).endswith("━▶")


@pytest.mark.parametrize("now", [20, 60_000], ids=["active", "idle"])
@pytest.mark.parametrize(("colours_kinds", "ink"), [(True, "accent"), (False, "plain")])
def test_a_label_has_a_colour_only_as_the_key_to_a_diagram(now, colours_kinds, ink):
    view = network(message(1, 0, 1), now=now, colours_kinds=colours_kinds)
    assert Composition(view, *SMALL).lines(view, None, Playback())[1][0] == (" inv ", ink)


def test_the_lanes_that_do_not_fit_are_counted_and_a_free_row_names_them():
    view = network(*[message(number, 0, 1, kind) for number, kind in enumerate(("ask", "bid", "pay"), 1)], down={5})
    assert drawn_lines(view, (28, 2))[0].split()[-2:] == ["+2", "more"]
    assert "more" not in "".join(drawn_lines(view, (28, 4)))
    view = replace(view, lanes=(*view.lanes[:2], replace(view.lanes[2], senders="buyers")))
    assert drawn_lines(view, (28, 4))[-1] == "+1 more: pay"


def test_a_filter_keeps_the_lanes_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, "block"), now=20)
    assert [text.label for text in lane_texts(drawn_lines(replace(view, nodes=view.nodes[:1]), SMALL))] == ["inv"]


def test_wide_characters_keep_the_columns_straight():
    view = network(message(1, 0, 1, "投票"), message(2, 2, 3), now=20)
    assert len({cells(line) for line in drawn_lines(view, SMALL)[1:3]}) == 1


@pytest.mark.parametrize(("name", "text"), [("auction", "cfp (call for bids)"), ("pow", "inv (announcement)")])
def test_a_wide_pane_says_what_an_abbreviation_means(name, text):
    sim = demo(name)
    watch(sim, 1.5)
    assert [labels(Framer(sim), size)[0][1] for size in ((41, 9), SMALL)] == [text, text.split()[0]]


@pytest.mark.integration
@pytest.mark.parametrize("fault", ["crash r1,r2", "crash primary"])
def test_a_view_change_does_not_move_the_first_lanes_or_take_a_heading(fault):
    sim = demo("pbft")
    framer = Framer(sim)
    watch(sim, 5)
    healthy, seen = labels(framer, (28, 9)), set()
    assert healthy == [
        ("clients → replicas", "REQUEST"),
        *[("replicas → replicas", label) for label in ("PRE-PREPARE", "PREPARE", "COMMIT")],
        ("replicas → clients", "REPLY"),
    ]
    sim.apply(fault)
    for _ in range(18):
        watch(sim, 0.5)
        shown = labels(framer, (28, 9))
        assert shown[:4] == healthy[:4]
        seen.update(shown)
    assert ("replicas → replicas", "VIEW-CHANGE") in seen


@pytest.mark.integration
def test_scaling_keeps_its_heartbeats_while_workers_come_and_go():
    sim = demo("scaling", 84)
    sim.schedule("at 22s crash w-2")
    framer = Framer(sim)
    watch(sim, 2)
    for _ in range(45):
        watch(sim, 1)
        assert ("workers → coordinator", "Heartbeat") in labels(framer, (41, 9))


def test_a_lane_that_loses_messages_gets_a_row_if_no_other_shows_the_loss():
    sim = demo("auction")
    sim.apply("crash w-1")
    watch(sim, 8)
    texts = lane_texts(drawn_lines(Framer(sim).network(), SMALL))
    assert ("managers → witness", "heartbeat", "all lost") in texts and texts[0].label == "cfp"


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_headings_are_true_and_words_are_whole_in_every_demo(name):
    kind = find(name)
    sim = launch_side(kind, kind.presets["demo"], 1, 0)
    framer = Framer(sim)
    watch(sim, 2)
    for command in ("", "", partition_command(sim), ""):
        if command:
            sim.apply(command)
        watch(sim, 2.07)
        view = framer.network()
        for size in SMALL, (41, 9), (71, 17):
            lines = drawn_lines(view, size)
            texts = lane_texts(lines)
            assert texts and max(map(cells, lines)) <= size[0] and not re.search("✕[^ ]", " ".join(lines))
            for text in texts:
                routes = {
                    (one.source, one.target)
                    for one in (*ended_messages(view), *view.moving)
                    if text.label.partition(" (")[0] in (one.summary.label, one.summary.short_label)
                }
                senders, receivers = text.heading.split(" → ")
                assert any(is_called(sim, a, senders) and is_called(sim, b, receivers) for a, b in routes), lines


def is_called(sim, agent, noun):
    """Return whether `noun` names the role or the class of an agent."""
    instance = sim.agents[agent]
    stems = instance.role.replace("-", " "), re.findall("[A-Z][a-z]*", type(instance).__name__)[-1].lower()
    return noun in [stem + ending for stem in stems for ending in ("", "s", "es")]
