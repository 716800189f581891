"""The drawn rows of the message list have room for their labels and fields, in the demo of every scenario."""

from __future__ import annotations

import re

import pytest

from engine.base.viewdata.panes import Layout, NetworkView
from engine.base.viewdata.passages import Passage
from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.display import Field, MessageDisplay
from engine.declarations.labels import display_of
from engine.declarations.messages import Message
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.framing import Framer
from engine.views.summaries import Summary
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.app import live, open_live_screen, settle
from tests.support.demos import partition_command, watch
from tests.support.traffic import PANE_SIZES, listed_rows
from widgets.messages.traffic.flows import Flow
from widgets.messages.traffic.rows import flow_rows, plan_columns

MAX_SHORT_LABEL_LENGTH = 11
ROW = re.compile(r" *(?P<source>.+?) [→▷✕] (?P<target>all \d+|\d+ peers|\S+) +(?P<content>.*)")


def sides(name, seed=1):
    kind = find(name)
    return [launch_side(kind, kind.presets["demo"], seed, side) for side in range(len(kind.side_labels))]


def demo_views(name, seed):
    """Yield views of each side of a demo: healthy, partitioned and healed."""
    for sim in sides(name, seed):
        framer = Framer(sim)
        for command in (*[""] * 7, partition_command(sim), "", "heal", "", ""):
            if command:
                sim.apply(command)
            watch(sim, 1.13)
            yield framer.network()


def assert_rows_have_room(name, seed):
    shows_field = []
    for view in demo_views(name, seed):
        for terminal, size in PANE_SIZES.items():
            for flow, text in listed_rows(view, size):
                row = ROW.fullmatch(text)
                assert row and len(text) <= size[0], text
                assert f"{row['content']} ".startswith((f"{flow.label} ", f"{flow.short_label} ")), text
                fields = [field for message in flow.messages for field in message.summary.fields]
                if fields and terminal == (120, 40):
                    shown = re.findall(r" (\w+=[^\s|…]+)", text)
                    shows_field.append(any(field.startswith(start) for start in shown for field in fields))
    assert sum(shows_field) >= 0.9 * len(shows_field) > 0


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_labels_are_whole_and_nine_in_ten_rows_show_a_field_at_120_columns(name):
    assert_rows_have_room(name, 1)


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_rows_have_room_with_other_seeds(name):
    for seed in range(2, 5):
        assert_rows_have_room(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize("terminal", PANE_SIZES)
async def test_the_measured_widths_are_those_of_the_default_layout(terminal):
    async with open_live_screen(scenario="raft", size=terminal) as (_, pilot):
        await settle(pilot)
        assert live(pilot.app).panes.messages.network.size.width == PANE_SIZES[terminal][0]


@pytest.mark.parametrize("name", names())
def test_every_long_label_has_a_distinct_short_one(name):
    for sim in sides(name):
        displays = [display_of(kind) for kind in protocol_of(sim).routes]
        shortest = {display.label: display.short_label or display.label for display in displays}
        assert [label for label in shortest.values() if len(label) > MAX_SHORT_LABEL_LENGTH] == []
        assert len(set(shortest.values())) == len(shortest)


class Bid(Message):
    cost: int
    items: tuple[str, ...] = ()

    display = MessageDisplay(
        "ProposalResponse",
        Field("items", "the offered items", optional=True),
        Field("cost", "the price"),
        short_label="Proposal",
    )


class ReconfigurationReply(Message):
    epoch: int


def row_of(messages, width, agents=("manager", "c-1", "c-2", "c-3", "c-4")):
    formatter = ValueFormatter(agents)
    summaries = [Summary(message, formatter) for message in messages]
    passages = [Passage(0, 1, at, 0, "bid", label=one.label, summary=one) for at, one in enumerate(summaries, 1)]
    view = NetworkView(Layout(1, dict.fromkeys(range(len(agents)), (0, 0)), (), 0), (), agents, 1)
    [row] = flow_rows(view, [Flow.from_messages(passages)], plan_columns(view, width), {})
    return "".join(text for text, _ in row.line)


@pytest.mark.parametrize(
    ("messages", "width", "text"),
    [
        ([Bid(5)], 43, "c-1 → manager ProposalResponse cost=5"),
        ([Bid(5)], 28, "c-1 → manager Proposal"),
        ([Bid(5), Bid(7), Bid(5)], 43, "c-1..3 → manager ProposalResponse cost=5|7"),
        ([Bid(1_200), Bid(1_300), Bid(1_400)], 43, "c-1..3 → manager Proposal cost=1,200|…"),
        ([Bid(5, ("hammer", "anvil", "tongs"))], 43, "c-1 → manager Proposal items=[hammer…"),
        ([Bid(5, ("hammer",)), Bid(5)], 43, "c-1,c-2 → manager ProposalResponse cost=5"),
        ([ReconfigurationReply(2)], 28, "c-1 → manag… Reconfiguratio…"),
    ],
)
def test_a_row_shortens_its_label_and_its_first_field_only_as_far_as_it_must(messages, width, text):
    assert row_of(messages, width) == text
