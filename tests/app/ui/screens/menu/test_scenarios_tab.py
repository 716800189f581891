"""The search of the Scenarios tab finds a pattern, and starts the run that shows it."""

import shlex

import pytest
from msgspec.structs import replace

from app.entry.commandline.play import create_session, play
from app.ui.screens.menu.launchers import UNCHANGED, Overrides
from app.ui.screens.menu.scenarios_tab import ScenarioSource
from engine.runtime.topology.placement import scenario_params
from scenarios.catalog import CATALOG
from scenarios.patterns import PATTERNS
from scenarios.registry import find, names
from tests.support.app import live, open_menu, press, screen_text, toasts, write

pytestmark = pytest.mark.integration


def listed(query):
    sections = ScenarioSource(lambda action: f"<{action.id}>").sections(query)
    return [entry for section in sections for entry in section.entries]


def suggested(query):
    return [entry for entry in listed(query) if entry.is_suggested]


def parsed(session):
    """Return `session` with parsed parameters, because the command line passes them as text."""
    return replace(session, params=scenario_params(find(session.scenario), session.params))


def session_of(command):
    """Return the session that a `swarmscope play` command starts."""
    options = play.make_context("play", shlex.split(command)[2:]).params
    for name in ("until", "narrate", "mouse", "fps"):
        del options[name]
    return parsed(create_session(**options))


def test_every_scenario_has_a_pattern():
    assert sorted(name for name, patterns in PATTERNS.items() if patterns) == sorted(names())


def test_a_search_for_a_pattern_starts_and_previews_the_run_that_the_index_prints():
    for scenario, patterns in PATTERNS.items():
        for pattern in patterns:
            [entry] = suggested(pattern.name)
            command = pattern.command(scenario)
            session = entry.launcher.session(UNCHANGED)
            assert parsed(session) == session_of(command), pattern.name
            assert entry.launcher.preview_params(UNCHANGED) == session.params, pattern.name
            assert entry.launcher.command(UNCHANGED) == command
            assert scenario in [entry.key for entry in listed(pattern.term)]


def test_the_name_or_title_of_a_scenario_starts_its_demo():
    for item in CATALOG:
        for query in (item.name, item.title):
            [entry] = [entry for entry in suggested(query) if entry.key == item.name]
            assert parsed(entry.launcher.session(UNCHANGED)) == session_of(f"swarmscope play {item.name}")


@pytest.mark.uses()
def test_changed_parameters_apply_on_top_of_the_pattern():
    [entry] = suggested("caching")
    overrides = Overrides({"cache": "2"}, seed=3)
    session = entry.launcher.session(overrides)
    assert (session.params["pattern"], session.params["cache"]) == ("request", "2")
    assert parsed(session) == session_of(entry.launcher.command(overrides))


@pytest.mark.uses()
def test_a_sentence_names_the_users_own_key():
    [entry] = suggested("partition detection")
    assert "<findings>" in entry.launcher.introduction.text


@pytest.mark.uses("auction", "messaging", "scaling")
async def test_enter_starts_the_pattern_with_its_sentence():
    async with open_menu() as (_, pilot):
        await press(pilot, "/")
        await write(pilot, "caching")
        assert "cache 16" in " ".join(screen_text(pilot.app).split())
        await press(pilot, "enter")
        assert live(pilot.app).sim.params.cache == 16
        assert toasts(pilot.app) == ["An endpoint answers repeated requests from its cache."]
