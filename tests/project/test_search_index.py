"""The manual's search has an entry for each scenario, term, command and option. tests/external checks the ranks."""

import re
import runpy

import click
import pytest

from app.entry.commandline.commands import cli
from engine.base.commands.reference import BUILTIN
from scenarios.patterns import PATTERNS
from scenarios.registry import names
from tests.support.paths import ROOT

pytestmark = pytest.mark.uses

DOCS = ROOT / "docs"


@pytest.fixture(scope="module")
def targets():
    """Return the pages and anchors of each term."""
    found = {}
    for term, target in runpy.run_path(str(DOCS / "tools" / "search_index.py"))["index_entries"]():
        found.setdefault(term, []).append(target)
    return found


def long_options(command):
    """Yield the options that the help of `command` and of its subcommands lists."""
    for option in command.params:
        if isinstance(option, click.Option) and not option.hidden:
            yield from (name for name in [*option.opts, *option.secondary_opts] if name.startswith("--"))
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from long_options(command.get_command(context, name))


def test_a_pattern_leads_to_its_scenario_under_both_names(targets):
    for scenario, patterns in PATTERNS.items():
        for pattern in patterns:
            for name in filter(None, (pattern.name, pattern.term)):
                assert (f"docs/scenarios/{scenario}", "") in targets[name], name


def test_the_name_of_a_scenario_leads_to_its_page(targets):
    for name in names():
        assert (f"docs/scenarios/{name}", "") in targets[name], name
    assert targets["51% attack"] == [("docs/scenarios/pow", "")]


def test_a_command_of_a_script_leads_to_its_table(targets):
    for usage in BUILTIN:
        assert ("docs/reference/commands", "commands") in targets[usage.name], usage.name
    assert targets["hashpower"] == [("docs/reference/scenarios/pow", "commands")]


@pytest.mark.parametrize("command", ["stop when", "stop never", "hold timers"])
def test_a_command_of_two_words_leads_to_its_table(targets, command):
    assert targets[command] == [("docs/reference/commands", "commands")]


def test_a_feature_leads_to_the_section_that_it_links_to(targets):
    assert targets["rolling upgrades"] == [("docs/protocols", "rolling-upgrades")]


def test_a_term_of_the_glossary_leads_to_its_link_or_else_to_the_glossary(targets):
    terms = re.findall(r"^\| ([^|]+) \|", (DOCS / "reference" / "glossary.md").read_text(encoding="utf-8"), re.M)
    assert set(terms) - set(targets) == {"Term"}  # the heading of the column
    assert targets["Stall"] == [("docs/reference/verdicts", "stalls")]
    assert targets["Exercise"] == [("docs/exercises", "")]
    assert targets["Digest"] == [("docs/reference/glossary", "")]


def test_hyphens_and_spaces_are_interchangeable(targets):
    assert targets["anti entropy"] == targets["anti-entropy"]
    assert targets["proof-of-work"] == targets["proof of work"]


@pytest.mark.integration
def test_each_option_leads_to_one_section_of_the_command_line(targets):
    assert {option for option in long_options(cli) if len(targets.get(option, [])) != 1} == set()
    assert targets["--until"] == [("docs/reference/cli", "run")]
    assert targets["--json"] == [("docs/reference/cli", "common-options")]
    assert targets["--upstream"] == [("docs/reference/cli", "watch-http")]
