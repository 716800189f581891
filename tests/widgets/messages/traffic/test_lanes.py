"""The lanes show who sends what to whom, and what has stopped or is being lost."""

import re

import pytest
from msgspec.structs import replace

from app.terminal.glyphs import to_ascii
from engine.views.framing import Framer
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo, watch
from tests.support.traffic import broadcast, drawn_lines, message, network
from widgets.kit.text import cells

SMALL, WIDE = (28, 5), (50, 3)
LABEL = re.compile("[A-Z][A-Z-]+")


def lane(*messages, now, **options):
    return drawn_lines(network(*messages, now=now, roles=["miner"] * 8), WIDE, **options)[0].strip()


def test_the_light_passes_through_a_label_that_stays_still():
    rows = [
        lane(message(1, 0, 1, took=100, fate="moving" if now < 100 else "arrived"), now=now)
        for now in (20, 80, 400, 700)
    ]
    assert rows == [
        "miner-1 ╺━━━▶·····inv···········▷ miner-2",
        "miner-1 ···╺━━━━━━inv━━━━━━▶····▷ miner-2",
        "miner-1 ··········inv···╺━━━━━━━▶ miner-2",
        "miner-1 ··········inv···········› miner-2",
    ]


def test_a_lane_names_the_receivers_that_a_message_did_not_reach():
    assert lane(*broadcast(1, 0, range(1, 7)), now=20).endswith("━▶ 6 miners")
    assert lane(message(1, 0, 1, fate="lost"), now=20).endswith("inv✕··········› ✕miner-2")
    assert lane(message(1, 0, 1, fate="cut"), now=20).endswith("› ╱miner-2")
    assert lane(message(1, 0, 1, fate="dropped"), now=20).endswith("━✕ ✕miner-2")
    assert lane(message(1, 0, 1, fate="held"), now=20).endswith("━◐ ◐miner-2")
    assert lane(*broadcast(1, 0, range(2, 7)), message(9, 0, 1, fate="dropped"), now=20).endswith("▶ 5 ok ✕miner-2")


def test_a_narrow_lane_keeps_the_mark_of_a_drop():
    delivered = broadcast(1, 0, range(4, 8))
    assert drawn_lines(network(*delivered, message(9, 0, 1, fate="dropped"), now=20), SMALL)[0].endswith("▶✕miner-2")
    assert drawn_lines(network(*delivered, *broadcast(9, 0, (1, 2, 3), fate="lost"), now=20), SMALL)[0].endswith(
        "▶ ✕3 lost"
    )


def test_a_silent_lane_says_when_its_last_message_was():
    assert lane(message(1, 0, 1), now=7_000).endswith("7s ago")


def test_lit_idle_and_lost_lanes_differ_in_ascii():
    cases = [("arrived", 20), ("arrived", 900), ("lost", 20), ("held", 20)]
    ends = [to_ascii(lane(message(1, 0, 1, fate=fate), now=now)).partition("inv")[2].split()[0] for fate, now in cases]
    assert [(end[0], end[-1]) for end in ends] == [("=", ">"), (".", ">"), ("x", ">"), ("=", "c")]


@pytest.mark.parametrize("speed", [None, 8.0])
def test_lanes_show_rates_at_high_speeds_and_trails_in_a_pause(speed):
    view = network(message(1, 0, 1, took=100, fate="moving"), now=20)
    view = replace(view, lanes=(replace(view.lanes[0], rate=40.0, drop_rate=10.0),))
    assert drawn_lines(view, WIDE, speed=speed)[0].endswith("━▶ 40/s ✕25%")
    assert drawn_lines(view, WIDE, speed=speed, is_paused=True)[0] == drawn_lines(view, WIDE)[0]


def test_a_filter_keeps_the_lanes_of_the_matching_agents():
    view = network(message(1, 0, 1), message(2, 2, 3, "block"), now=20)
    assert ["inv" in line for line in drawn_lines(replace(view, nodes=view.nodes[:1]), SMALL) if line] == [True]


def test_wide_characters_keep_the_columns_straight():
    view = network(message(1, 0, 1, "投票"), message(2, 2, 3), now=20)
    assert len({cells(line) for line in drawn_lines(view, WIDE) if line}) == 1


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
def test_without_a_quorum_commit_goes_dark_and_view_change_takes_the_last_row(seed):
    sim = demo("pbft", seed)
    framer = Framer(sim)
    watch(sim, 5)
    healthy = LABEL.findall(" ".join(drawn_lines(framer.network(), SMALL)))
    assert healthy == ["REQUEST", "PRE-PREPARE", "PREPARE", "COMMIT", "REPLY"]
    sim.apply("crash r1,r2")
    while "view-change" not in [lane.kind for lane in framer.network().lanes]:
        watch(sim, 0.1)
    lines = drawn_lines(framer.network(), SMALL)
    assert LABEL.findall(" ".join(lines)) == [*healthy[:4], "VIEW-CHANGE"]
    assert "·COMMIT·" in lines[3] and "›" in lines[3] and "›" not in lines[4]


@pytest.mark.integration
@pytest.mark.parametrize("size", [(28, 6), (41, 10), (70, 17)])
@pytest.mark.parametrize("name", ["auction", "pbft"])
def test_a_pause_keeps_the_trails_and_adds_the_newest_fields(name, size):
    sim = demo(name)
    watch(sim, 6.05)
    view = Framer(sim).network()
    playing, paused = drawn_lines(view, size), drawn_lines(view, size, is_paused=True)
    changed = [after for before, after in zip(playing, paused, strict=True) if before != after and "─" not in after]
    assert changed and all("=" in line for line in changed)
    assert sum(before == after != "" for before, after in zip(playing, paused, strict=True)) >= 5


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_names_and_labels_are_whole_in_every_demo(name):
    kind = find(name)
    sim = launch_side(kind, kind.presets["demo"], 1, 0)
    framer = Framer(sim)
    for _ in range(6):
        watch(sim, 1.37)
        view = framer.network()
        for size in (28, 6), (41, 10), (70, 17):
            lines = drawn_lines(view, size)
            may_cut = size[0] == 28 and name in ("blackboard", "streams")  # two long names and a label do not fit
            assert (may_cut or "…" not in "".join(lines)) and max(map(cells, lines)) <= size[0], "\n".join(lines)
