"""The list of actions offers what the run accepts, and finds it by ordinary words."""

import pytest

from app.base.config.settings_file import settings_file
from app.runs.live.commands.command_forms import CommandForm
from app.ui.bindings.actions import LIVE
from app.ui.screens.live.action_list.dialog import ActionListDialog
from app.ui.screens.live.action_wording import HOW_IT_WORKS
from app.ui.screens.live.controls.suggestion import STORIES
from scenarios.registry import find, names
from tests.support.app import (
    NARROW,
    action_list,
    choose_action,
    forward,
    open_live_screen,
    play_to,
    press,
    screen_text,
    toasts,
    write,
)

pytestmark = pytest.mark.integration
ALWAYS_TESTED = ("pow", "scaling", "crdt", "finality")


async def entries_of(pilot):
    return (await action_list(pilot)).entries


def titles(entries):
    return [entry.title for entry in entries if entry.group]


def commands(screen):
    return [text.split(" ", 3 if "event" in text else 2)[-1] for text in screen.sim.commands]


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in ALWAYS_TESTED else pytest.mark.slow) for name in names()]
)
async def test_the_run_accepts_every_command_that_the_list_offers(name):
    async with open_live_screen(find(name).presets["demo"], scenario=name, size=NARROW) as (screen, pilot):
        await play_to(screen, pilot, 5, everything=False)
        screen.driver.runs.follow()
        screen.open_command_form = lambda form: screen.run_command(CommandForm.command(form))
        before = [sim.digest for sim in screen.run.sims]
        offered = [entry for entry in await entries_of(pilot) if entry.group not in ("", "Controls", STORIES)]
        assert [sim.digest for sim in screen.run.sims] == before
        for entry in [entry for entry in offered if entry.action is None and entry.title != HOW_IT_WORKS.title]:
            entry.run()
            assert screen.driver.undo_log, entry.title
            screen.driver.undo()
            assert [sim.digest for sim in screen.run.sims] == before, entry.title


WISHES = {
    "scaling": {
        "slow it down": "Slower",
        "slower": "Slower",
        "slow motion": "Slow motion",
        "back": "Back to the previous stop",
        "go back": "Back to the previous stop",
        "look inside": "Inspect w-1",
        "take a fault back": "Undo",
        "wake": "Thaw w-1",
        "add an agent": "Add an agent",
        "load": "Spike",
        "raise the load": "Spike",
        "start again with 40 agents": "Same faults with workers=40",
        "freeze": "Freeze another agent",
        "pause": "Pause at each stop",
        "40 agents": "Same faults with workers=40",
        "add 3 agents": "Add 3 agents",
        "save": "Save",
        "routing": "Switch routing",
        "predictive": "Policy: predictive",
        "arrival rate": "Set arrival_rate",
        "slow network": "Latency on all links",
        "lose messages": "Loss on all links",
        "projector": "Layout: main view",
        "lecture": "Layout: main view",
        "light": "Light theme: swarmscope-light",
        "a run that students can repeat": "Save",
        "restart": "Restart",
        "overload": "Story: Overload the pool",
        "settings": "Settings file",
    },
    "gossip": {
        "compare push with push-pull": "Vary",
        "compare": "Compare",
        "versus": "Vary",
        "rounds": "Set timing: rounds",
        "how many rounds": "Set timing: rounds",
        "a light picture": "Save a picture",
    },
    "pow": {
        "speed": "Slower",
        "51% attack": "Hashpower",
        "selfish": "Make miner-1 Byzantine: selfish",
        "crash miner 3": "Crash miner-3",
        "restart miner-3": "Restart miner-3",
        "partition miner-1 miner-2": "Partition the network",
        "ring": "Same faults with topology=ring",
        "small": "Same faults with topology=small-world",
        "sequence diagram": "Show the sequence view",
    },
    "raft": {
        "write": "Put",
        "read": "Get",
        "election": "Campaign",
        "compare": "Compare",
        "election timeout": "Set election_timeout",
        "set write": "Set write_share",
    },
}


@pytest.mark.parametrize("name", WISHES)
async def test_ordinary_words_find_the_right_entry_first(name):
    async with open_live_screen(find(name).presets["demo"], scenario=name) as (screen, pilot):
        forward(screen, 50)
        if name != "gossip":
            screen.run_command(f"freeze {screen.selection.agent_name}")
        dialog = await action_list(pilot)
        assert {wish: dialog.find(wish)[0].title for wish in WISHES[name]} == WISHES[name]


async def test_a_title_finds_a_theme_a_layout_or_an_action_without_an_effect_first():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        dialog = await action_list(pilot)
        keyed = [entry.title for entry in dialog.entries if entry.action and not entry.has_effect]
        titles = [*keyed, *[entry.title for entry in screen._screen_entries()]]
        assert keyed and [dialog.find(title)[0].title for title in titles] == titles


async def test_a_search_starts_a_tutorial_and_says_where_the_settings_are():
    async with open_live_screen(find("paxos").presets["demo"], scenario="paxos", size=NARROW) as (_, pilot):
        await choose_action(pilot, "settings")
        assert toasts(pilot.app)[-1].endswith(str(settings_file()))
        await choose_action(pilot, "duel")
        assert pilot.app.screen.tutorial.runner.tutorial.title == "Dueling proposers"


async def test_the_name_of_a_task_opens_its_history():
    async with open_live_screen(find("scaling").presets["demo"], scenario="scaling", size=NARROW, seed=5) as opened:
        screen, pilot = opened
        await play_to(screen, pilot, 5, everything=False)
        await choose_action(pilot, "task 4")
        assert "History of task 4 " in screen_text(pilot.app) and not commands(screen)
        await press(pilot, "escape")
        await choose_action(pilot, "submit 4")
        assert commands(screen) == ["submit 4"]


async def test_both_keys_open_one_list_which_has_every_action():
    async with open_live_screen() as (_, pilot):
        entries = await entries_of(pilot)
        await press(pilot, "i", "ctrl+p")
        assert [entry[:3] for entry in pilot.app.screen.entries] == [entry[:3] for entry in entries]
        missing = {action.id for action in LIVE} - {entry.action.id for entry in entries if entry.action}
        assert missing == {"own", "tour.on", "tour.leave"}  # the last two need a tutorial


async def test_a_search_opens_the_form_on_the_agent_the_field_or_the_value_that_it_names():
    async with open_live_screen() as (screen, pilot):
        for wish, value in (("lose messages of a-03", "20"), ("slow a-04", "5"), ("a-02 liar", ""), ("push", "")):
            await choose_action(pilot, wish)
            await write(pilot, value)
            await press(pilot, "enter")
        await choose_action(pilot, "crash a-05")
        assert commands(screen) == [
            "loss 20% a-03 - *",
            "slow a-04 5x",
            "byzantine a-02 liar",
            "switch mode push",
            "crash a-05",
        ]
        await choose_action(pilot, "light")
        await choose_action(pilot, "ring")
        await press(pilot, "enter")
        assert (pilot.app.theme, pilot.app.screen.session.params["topology"]) == ("swarmscope-light", "ring")


async def test_an_active_fault_offers_its_repair_first():
    async with open_live_screen() as (screen, pilot):
        assert "Thaw a-01" not in titles(await entries_of(pilot))
        await choose_action(pilot, "freeze a1")
        assert "Freeze a-01" not in titles(await entries_of(pilot))
        await press(pilot, "i", "enter")
        assert commands(screen) == ["freeze a-01", "thaw a-01"]
        for command in ("crash a-01,a-02", "loss 5%", "partition a-03 | *", "slow a-04 2x", "hold timers"):
            screen.run_command(command)
        repairs = [entry for entry in await entries_of(pilot) if entry.group == "Repairs"]
        assert [(entry.title, entry.action and entry.action.key) for entry in repairs] == [
            ("Restart a-01", "r"),
            ("Restart 2 agents", None),
            ("Speed up a-04", None),
            ("Heal", "h"),
            ("Restore the links", None),
            ("End the holds", None),
        ]


async def test_a_read_only_run_lists_only_controls():
    async with open_live_screen() as (screen, pilot):
        screen.driver.runs.refusal = "Read-only."
        listed = titles(await entries_of(pilot))
        assert listed[:2] == ["Inspect a-01", "Slower"] and not {"Manual mode", "Undo"} & set(listed)


async def test_the_list_shows_keys_counts_hidden_entries_and_survives_a_search_without_results():
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        await press(pilot, "i")
        text, listed = screen_text(pilot.app), titles(pilot.app.screen.entries)
        assert "▸    c  Crash a-01" in text
        hidden = [title for title in listed if f"  {title} " not in text]
        assert f"↓ {len(hidden)} more" in text.splitlines()[-2]
        await write(pilot, "[/zzz")
        await press(pilot, "down", "enter")
        assert isinstance(pilot.app.screen, ActionListDialog) and "No action matches" in screen_text(pilot.app)
        await press(pilot, "ctrl+u", "down")
        [marked] = [line for line in screen_text(pilot.app).splitlines() if "▸" in line]
        assert "Freeze a-01" in marked
        await press(pilot, "enter", "enter")
        assert commands(screen) == ["freeze a-01"]


async def test_enter_runs_no_guess_until_the_user_chooses():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await choose_action(pilot, "undo crash a-02")
        text = screen_text(pilot.app)
        assert "Cannot use “undo”" in text and "crash a-01 for 5s" in text
        assert pilot.app.screen.query_one("#actions").highlighted is None and not commands(screen)
        await press(pilot, "down", "enter")
        await choose_action(pilot, "make a-03 cheat")
        await press(pilot, "enter")
        assert "No behaviour is chosen" in screen_text(pilot.app) and commands(screen) == ["crash a-02"]
        await press(pilot, "down", "down", "enter")
        assert commands(screen)[1:] == [f"byzantine a-03 {screen.run.scenario.misbehaviours[0].name}"]


@pytest.mark.parametrize("changes", [{}, {"agents": 5}])
async def test_the_header_names_the_demo_and_shows_a_new_speed_at_once(changes):
    async with open_live_screen({**find("gossip").presets["demo"], **changes}) as (_, pilot):
        await choose_action(pilot, "speed 100")
        header = screen_text(pilot.app).splitlines()[0]
        assert "100×" in header and f"{changes.get('agents', 16)} agents · mesh · demo · seed 7" in header
