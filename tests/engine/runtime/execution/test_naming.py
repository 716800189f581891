"""The commands that name one pending message or timer."""

import pytest

from engine.base.errors import CommandError
from engine.runtime.events import NUMBER, TIME
from engine.runtime.execution.naming import EventCommands, find_pending
from engine.views.messages.pending import pending_view
from scenarios.presets import DEMO, presets_of
from scenarios.registry import find
from swarmscope import simulate
from tests.support.engine import S, in_flight, log_of, puppet_run, received_messages


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "pbft", "scaling", "raft", "paxos"])
def test_the_command_for_a_listed_item_releases_exactly_that_item(name: str) -> None:
    sim = simulate(name, params=dict(presets_of(find(name))[DEMO]), until=0.5)
    sim.apply("hold *")
    sim.apply("hold timers")
    released = 0
    for turn in range(25):
        view = pending_view(sim)
        assert view.is_manual and all(item.is_held for item in view.items)
        number = view.items[turn * 7 % len(view.items)].number
        try:
            command = EventCommands(sim, find_pending(sim, number)).deliver_or_fire()
        except CommandError as error:
            assert "has an earlier timer" in error.message
            continue
        sim.apply(str(command))
        assert [event[NUMBER] for event in sim.calendar if event[NUMBER] in sim.holds.released] == [number]
        assert find_pending(sim, number)[TIME] == sim.now
        sim.run_to(sim.now)
        assert find_pending(sim, number) is None
        released += 1
    assert released > 15


def test_a_filter_matches_agents_labels_and_timer_names() -> None:
    sim = simulate("pow", params={"miners": 3, "transactions": 0}, until=0.001)
    assert [item.agent for item in pending_view(sim, "FIND").items] == ["miner-1", "miner-2", "miner-3"]
    assert {item.agent for item in pending_view(sim, "miner-2").items} == {"miner-2"}


@pytest.mark.parametrize(
    ("position", "action", "arguments", "received"),
    [
        (0, "drop", (), "b"),
        (1, "drop", (), "a"),
        (0, "duplicate", (), "aab"),
        (1, "duplicate", (), "abb"),
        (0, "edit", ({"value": "c"},), "bc"),
        (1, "edit", ({"value": "c"},), "ac"),
    ],
)
def test_a_command_affects_only_the_selected_message_of_a_link(position, action, arguments, received) -> None:
    sim = puppet_run()
    sim.apply("send p-1 p-2 a")
    sim.apply("send p-1 p-2 b")
    text = str(getattr(EventCommands(sim, in_flight(sim)[position]), action)(*arguments))
    assert ("p-1 > p-2" in text) == (position == 0)
    sim.apply(text)
    sim.run()
    assert sorted(received_messages(sim, 1)) == list(received)


@pytest.mark.parametrize("command", ["send p-1 p-2 a", "drill p-2 1ms"])
def test_toggling_holds_an_event_and_then_releases_it(command: str) -> None:
    sim, handled = puppet_run(), []
    sim.apply(command)
    (event,) = sim.calendar
    for second in (1, 2):
        sim.apply(str(EventCommands(sim, event).toggle_hold()))
        sim.run(until=second)
        handled.append(len(log_of(sim, 1)))
    assert handled == [0, 1]


def test_a_timer_cannot_be_fired_before_an_earlier_one_with_the_same_label() -> None:
    sim = puppet_run()
    ctx = sim.agents[0].ctx
    ctx.set_timer(1, S)
    ctx.set_timer("1", 2 * S)
    with pytest.raises(CommandError, match="p-1 has an earlier timer '1'; fire that one first"):
        EventCommands(sim, ctx.timers["1"]).deliver_or_fire()
