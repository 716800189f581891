"""Replicated logs."""

import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.main_view import LogRow, Logs
from scenarios.launch import launch
from scenarios.raft.screen.views import main_view
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.logs import draw
from widgets.main_view.layout import compose

ROWS = (
    LogRow(0, "s1", Health.UP, 1, (1, 1, 2, 2), 3, leads=True, note="leads term 2", tone="accent"),
    LogRow(1, "s2", Health.UP, 1, (1, 1, 2), 2, 3, note="term 2"),
    LogRow(2, "s3", Health.CRASHED, 2, (1, 1), 2, 0, note="down", tone="bad"),
)
LOGS = Logs("logs", tuple([replace(row, signs=((3, "⇄"),)) for row in ROWS]), ((1, 2), (2, 0)))


def text(part: Logs, width: int, height: int) -> list[str]:
    return text_lines(draw(part, width, height, DEFAULT_VIEWPORT))


def test_committed_entries_are_solid_and_others_are_outlined() -> None:
    assert text(LOGS, 40, 8)[1:] == [
        "♛ s1              1     1     ⇄   ░ 2 ░",
        "  leads term 2",
        "  s2              1     1   ░ ⇄ ░",
        "  term 2                    ▴",
        "✕ s3            ⋯⋯⋯⋯⋯   1   ░ ⇄ ░",
        "  down",
        "          index ┴1──────────────────────",
    ]


def test_an_entry_has_the_colour_of_its_terms_leader() -> None:
    inks = {
        piece.strip(" ░"): ink
        for piece, ink in draw(LOGS, 80, 8, DEFAULT_VIEWPORT).lines[1]
        if piece.strip(" ░").isdigit()
    }
    assert inks == {"1": "@2/reverse", "2": "@0"}


def test_a_candidate_shows_its_votes() -> None:
    candidate = LogRow(0, "s1", Health.UP, 1, (1,), 0, note="wants term 2", votes=(2, 1, 3))
    assert text(Logs("logs", (candidate,), ()), 60, 6)[2] == "  ●●○✕ votes"


def test_entries_and_servers_can_be_selected() -> None:
    keys = {item.key for item in draw(LOGS, 80, 8, DEFAULT_VIEWPORT).items}
    assert keys == {"s1", "s2", "s3", "entry 1", "entry 2", "entry 3", "entry 4"}


def test_any_logs_fit_any_size() -> None:
    large = Logs(
        "logs", tuple([LogRow(server, f"s{server}", Health.UP, 1, (1,) * 90, 80) for server in range(30)]), ((1, 0),)
    )
    for width, height in ((40, 6), (118, 12), (200, 40)):
        lines = draw(large, width, height, DEFAULT_VIEWPORT).lines
        assert len(lines) <= height
        assert all(line_cells(line) <= width for line in lines)
    assert text(large, 118, 12)[-1].startswith("20 more ")


def test_one_line_per_server_keeps_status_votes_and_match_index() -> None:
    rows = replace(ROWS[0], health=Health.BYZANTINE), ROWS[1], replace(ROWS[1], votes=(2, 1, 3), matched=-1)
    assert text(Logs("logs", rows, ()), 58, 5)[:4] == [
        " 1  committed   ░1░ unconfirmed   ▴ matchIndex",
        "♛☠s1 leads term 2    1     1     2   ░ 2 ░",
        "  s2 term 2          1     1   ░ 2 ░▴",
        "  s2 ●●○✕ votes      1     1   ░ 2 ░",
    ]
    lines = draw(Logs("logs", rows, ()), 58, 5, DEFAULT_VIEWPORT).lines[1:4]
    tiles = [next(ink for part, ink in line if part == "  1  ") for line in lines]
    assert tiles == ["plain/reverse", "plain~1/reverse", "plain/reverse"]


@pytest.mark.integration
def test_messages_below_the_logs_have_a_lane_for_each_server_or_are_not_shown() -> None:
    sim = launch("raft", {}, 1, "at 1s partition leader | *")
    sim.run(until=2)
    for height in range(7, 30):
        picture = compose(main_view(sim).parts, 80, height)
        shown = "".join(piece for line in picture.lines for piece, _ in line)
        assert {shown.count(word) for word in ("s1", "s2", "s3", "s4", "s5")} == {1 if height < 17 else 2}


def test_a_membership_change_is_in_the_legend() -> None:
    assert text(LOGS, 54, 8)[0].endswith("⇄ members")


def test_a_log_that_ends_before_the_visible_range_does_not_look_empty() -> None:
    assert text(Logs("logs", (replace(ROWS[0], terms=(1,) * 50), ROWS[1]), ()), 58, 8)[3].endswith("◂ log ends earlier")


@pytest.mark.parametrize(("matched", "is_drawn"), [(-1, False), (3, False), (50, True)])
def test_the_legend_names_match_index_only_if_it_is_drawn(matched, is_drawn) -> None:
    rows = tuple([replace(row, terms=(1,) * 50) for row in (ROWS[0], replace(ROWS[1], matched=matched))])
    legend, *body = text(Logs("logs", rows, ()), 80, 8)
    assert ("▴ matchIndex" in legend) == ("▴" in "".join(body)) == is_drawn
