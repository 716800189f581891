"""The search of the Scenarios tab finds a scenario by the patterns that it shows."""

import pytest

from app.ui.screens.menu.scenarios_tab import ScenarioSource
from scenarios.patterns import PATTERNS
from scenarios.registry import names


def suggested(query):
    sections = ScenarioSource("12345").sections(query)
    return [entry for section in sections for entry in section.entries if entry.is_suggested]


def test_every_scenario_has_a_pattern():
    assert sorted(name for name, patterns in PATTERNS.items() if patterns) == sorted(names())


@pytest.mark.integration
def test_a_search_for_a_pattern_selects_only_its_scenario_and_a_search_for_its_term_lists_it():
    source = ScenarioSource("12345")
    for scenario, patterns in PATTERNS.items():
        for pattern in patterns:
            assert [entry.key for entry in suggested(pattern.name)] == [scenario], pattern.name
            assert scenario in [entry.key for section in source.sections(pattern.term) for entry in section.entries]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("query", "lines"),
    [
        ("Health check", ("To see health checks (heartbeats), run: swarmscope play scaling --tutorial killed",)),
        ("direct messaging", ()),
        ("paxos", ()),
    ],
)
def test_the_heading_has_the_command_for_a_pattern_that_needs_another_run_than_the_demo(query, lines):
    [entry] = suggested(query)
    assert entry.summary[1:] == lines
