"""The keys that a guide names give its command."""

import pytest

from app.ui.guides.effects import complete_command
from app.ui.guides.instructions import instruction
from app.ui.guides.markup import MarkupSpan, spans
from scenarios.registry import find
from tests.support.app import open_live_screen, press, write


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("heal", "Press {heal}."),
        ("crash leader", "Select the leader and press {crash}."),
        ("restart s1,s2,s3", "Select each of s1, s2 and s3 and press {restart}."),
        ("crash state:follower", "Select each agent in the state `follower` and press {crash}."),
        ("crash 1 of state:follower", "Select an agent in the state `follower` and press {crash}."),
        ("byzantine s2 forgets-log", "Select s2, press {misbehave} and choose `forgets-log`."),
        ("partition s2 | *", "Select s2, and press {partition}, `2` and `enter`."),
        ("duplicate 20%", "Press {links} and set duplication to `20%`."),
        ("crash server", "Press {command} and type `crash server`."),
        ("heal\njoin 1\njoin 1", "Press {heal}. Press {command} and type `join 1`, 2 times."),
        ("crash 30%", "Press {command} and type `crash 30%`."),
        ("partition s1,s2 | *", "Press {command} and type `partition s1,s2 | *`."),
    ],
)
def test_a_command_is_typed_only_if_no_key_gives_it(command, expected):
    assert instruction(command, find("raft")) == expected


def test_a_role_with_a_single_agent_of_that_name_is_selected():
    assert instruction("crash chair", find("voting")) == "Select chair and press {crash}."


def test_braces_around_anything_but_an_action_id_are_text():
    pieces = [one for one in spans("{crash} empties {a} in `{heal}`", lambda action: action.key) if one.text]
    assert pieces == [
        MarkupSpan("c", "key", "{crash}"),
        MarkupSpan(" empties {a} in ", "prose"),
        MarkupSpan("{heal}", "code"),
    ]


@pytest.mark.integration
async def test_the_dialogs_give_the_commands_that_the_instructions_expect():
    async with open_live_screen(scenario="negotiation") as (screen, pilot):
        sim = screen.sim
        await press(pilot, "p", "enter")
        assert sim.commands[-1].endswith(complete_command("partition", sim))
        await press(pilot, "h", "p", "2", "enter")
        assert f"partition {sim.names[0]} | " in sim.commands[-1]
        await press(pilot, "l", "ctrl+u")
        await write(pilot, "400ms")
        await press(pilot, "ctrl+s")
        assert sim.commands[-1].endswith("latency 400ms")


def test_a_command_that_only_adds_work_to_a_fault_says_so():
    assert "sooner, add work now" in instruction("crash primary\npay c-1 c-2 5", find("pbft"))
    assert instruction("pay c-1 c-2 5", find("pbft")) == "Press {command} and type `pay c-1 c-2 5`."
