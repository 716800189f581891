"""An agent's faults, state and pinned value in one cell, and the summary of hidden agents."""

import pytest
from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow
from widgets.agents.status import FAULTS, MARKS, draw_status
from widgets.agents.summary import summarize


def text_of(line):
    return "".join(text for text, _ in line)


def agent(state, health=Health.UP, tone="plain", name="a-1"):
    return AgentRow(0, name, "", health, state, tone=tone)


@pytest.mark.parametrize(
    ("width", "text"),
    [
        (32, "◐ slow, ◷ skewed, mining #9 d3fe"),
        (16, "◐ slow   #9 d3fe"),
        (12, "slow #9 d3fe"),
        (11, "◐ slow     "),
    ],
)
def test_a_fault_is_kept_longer_than_the_state_and_the_value(width, text):
    assert text_of(draw_status(agent("mining", Health.SLOW), "◷", "#9 d3fe", width, is_value_first=True)) == text


def test_every_fault_has_its_word_and_a_healthy_agent_has_no_mark():
    for health, word in FAULTS.items():
        assert word in text_of(draw_status(agent("idle", health), "", "", 9, is_value_first=False))
    for glyph, word in MARKS.items():
        assert word in text_of(draw_status(agent("idle"), glyph, "", 9, is_value_first=False))
    assert text_of(draw_status(agent("idle"), "", "", 6, is_value_first=False)) == "idle  "


def test_a_value_does_not_replace_a_bad_state():
    rows = agent("mining"), agent("eclipsed", tone="bad")
    drawn = [text_of(draw_status(row, "", "#12 d3fe", 12, is_value_first=True)).strip() for row in rows]
    assert drawn == ["#12 d3fe", "eclipsed"]


@pytest.mark.parametrize(
    ("rows", "width", "text"),
    [
        ([agent("on a fork")] * 3, 24, " +3 more on a fork"),
        ([agent("informed")] + [agent("susceptible")] * 2, 24, " +3 more, 2 susceptible"),
        ([agent("busy")] * 2 + [agent("suspected", tone="warn")], 24, " +3 more, 1 suspected"),
        ([agent("runs t4")] * 2, 24, " +2 more"),
        ([replace(agent("runs t4"), category="runs")] * 2, 24, " +2 more"),
        ([agent("busy")] * 2 + [replace(agent("busy, 1 queued"), category="busy")], 24, " +3 more busy"),
        ([agent("idle"), agent("crashed", Health.CRASHED, name="miner-7")], 24, " +2 more ✕ miner-7"),
        ([agent("idle", Health.BYZANTINE, name="miner-7")], 30, " +1 more, miner-7 Byzantine"),
        ([agent("idle", Health.BYZANTINE, name="miner-7")], 24, " +1, miner-7 Byzantine"),
        ([agent("", health) for health in reversed(FAULTS)], 24, " +5, 1 crashed, 1 failed"),
    ],
)
def test_the_summary_gives_the_faults_and_notable_states_of_hidden_agents_in_words(rows, width, text):
    assert text_of(summarize(rows, {}, width)) == text


def test_the_summary_names_the_side_that_all_hidden_agents_are_on():
    rows = [replace(agent("idle"), id=number) for number in (1, 2)]
    assert text_of(summarize(rows, {1: "B", 2: "B"}, 30)) == " +2 more idle, side B"
    assert text_of(summarize(rows, {1: "A", 2: "B"}, 30)) == " +2 more idle"


@pytest.mark.parametrize(
    ("width", "text"), [(23, "✕ crashed declared dead"), (20, "✕ declared dead"), (14, "✕ crashed")]
)
def test_a_value_that_describes_a_fault_replaces_its_word(width, text):
    row = agent("crashed", Health.CRASHED)
    assert (
        text_of(draw_status(row, "", "declared dead", width, is_value_first=False, describes_fault=True)).strip()
        == text
    )
