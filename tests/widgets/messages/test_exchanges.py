"""The matrix of messages by sender and receiver."""

from engine.base.viewdata.panes import ExchangesView
from engine.views.framing import Framer
from tests.support.engine import MS, puppet_run
from widgets.messages.exchanges import draw


def texts(view: ExchangesView, width: int, height: int) -> list[str]:
    return ["".join(text for text, _ in line) for line in draw(view, width, height)]


def test_the_view_has_the_last_message_of_each_pair_with_its_age() -> None:
    sim = puppet_run(3, latency=0.01)
    framer = Framer(sim)
    sim.agent(0).ctx.send(1, "early")
    sim.run(until=3)
    sim.agent(0).ctx.send(2, "late")
    view = framer.frame(["exchanges"]).exchanges
    assert view is not None
    window = 6_000_000
    assert (view.agents, view.sides, view.window) == (("p-1", "p-2", "p-3"), (), window)
    assert {call[:2]: call[2:] for call in view.calls} == {
        (0, 2): (0.0, False),
        (0, 1): ((3_000_000 - 10 * MS) / window, False),
    }
    sim.run(until=12)
    assert framer.frame(["exchanges"]).exchanges == ExchangesView(view.agents, view.ids, (), (), window)


def test_a_partition_groups_agents_by_side_and_marks_dropped_messages() -> None:
    sim = puppet_run(4, latency=0.01)
    sim.apply("partition p-1,p-3 | p-2,p-4")
    sim.agent(0).ctx.send(1, "across")
    sim.agent(0).ctx.send(2, "along")
    sim.run(until=1)
    view = Framer(sim).frame(["exchanges"]).exchanges
    assert view is not None
    assert (view.agents, view.sides) == (("p-1", "p-3", "p-2", "p-4"), (2, 2))
    assert {call[:2]: call[3] for call in view.calls} == {(0, 2): True, (0, 1): False}


def test_few_agents_get_large_cells_and_many_share_lines() -> None:
    few = ExchangesView(("p", "q", "r"), (0, 1, 2), (), ((0, 1, 0.1, False), (2, 0, 0.1, True)), 1)
    assert texts(few, 20, 5) == [
        "sender ↓ receiver → ",
        "  p q r             ",
        "p · █    █ delivered",
        "q   ·    ╱ dropped  ",
        "r ╱   ·  ▸ in flight",
    ]
    names = tuple(f"a{agent}" for agent in range(8))
    many = ExchangesView(names, tuple(range(8)), (4, 4), ((0, 1, 0.1, False), (1, 2, 0.1, False), (7, 0, 0.1, True)), 1)
    assert texts(many, 20, 6)[2:] == [
        "a0 a1  ▀▄           ",
        "a2 a3               ",
        "a4 a5               ",
        "a6 a7 ╱             ",
    ]


def test_agents_share_cells_if_they_do_not_fit() -> None:
    names = tuple(f"{agent:03}" for agent in range(400))
    view = ExchangesView(names, tuple(range(400)), (), ((399, 399, 0.1, False),), 1)
    lines = texts(view, 44, 30)
    assert all(len(line) == 44 for line in lines)
    assert sum(line.count("▀") + line.count("▄") for line in lines) == 1
    assert "senders per row" in texts(view, 80, 30)[0]


def test_the_legend_is_complete_and_a_shared_cell_shows_its_dropped_message() -> None:
    calls = ((0, 8, 0.1, True), (1, 9, 0.1, False), (2, 8, 0.1, False), (30, 2, 0.0, False))
    view = ExchangesView(tuple(f"a-{agent:02}" for agent in range(40)), tuple(range(40)), (), calls, 1)
    for size in ((33, 18), (58, 12)):
        shown = "".join(texts(view, *size))
        assert shown.count("╱") == shown.count("▸") == 2 and "4 senders per row" in shown


def test_an_empty_grid_says_why() -> None:
    assert "No messages in the last 6s" in texts(ExchangesView(("p", "q"), (0, 1), (), (), 6_000_000), 30, 6)[0]
