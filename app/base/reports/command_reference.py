"""The reference of the command language, built from the grammar's tables for `commands`, `describe` and the manual."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from app.base.reports.formatting import GAP, format_page, format_table, wrap_after_prefix
from engine.base.commands.reference import AMOUNTS, BUILTIN, CONDITIONS, WHEN, WHERE, WHO, Usage
from engine.base.commands.specs import CommandSpec
from engine.base.commands.values import quote
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.misbehaviour import describe_with_role

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario

Data = dict[str, Any]
SYNTAX_COLUMNS = 32  # Longer syntax gets a line of its own.

PARTS: tuple[tuple[str, str, Sequence[Usage]], ...] = (
    ("commands", "Commands", BUILTIN),
    ("who", "Agent selectors (WHO), resolved when the command executes", WHO),
    ("where", "Link selectors (default: all links)", WHERE),
    ("when", "Timing", WHEN),
    ("conditions", "Conditions for breakpoints", CONDITIONS),
    ("amounts", "Values", AMOUNTS),
)
"""The JSON key, heading and table of each section."""


def reference_data(scenario_class: type[Scenario] | None = None) -> Data:
    """Return the reference as `commands --json` prints it, with the additions of `scenario_class` if one is given."""
    data: Data = {key: [_usage_data(item) for item in usages] for key, _, usages in PARTS}
    if scenario_class is not None:
        data["own"] = [_usage_data(item) for item in scenario_class.commands]
        data["titles"] = [{"name": item.name, "help": item.help} for item in declared_by(scenario_class).titles]
        data["modes"] = [{"name": item.name, "help": item.help} for item in scenario_class.misbehaviours]
        for key, _, names in _name_lists(scenario_class):
            data[key] = [{"name": name, "help": text} for name, text in names.items()]
    return data


def format_reference(scenario_class: type[Scenario] | None = None) -> str:
    """Format the reference as text, with the additions of `scenario_class` if one is given."""
    parts = [(heading, _format_rows(usages)) for _, heading, usages in PARTS]
    if scenario_class is not None:
        parts += [
            (f"Commands of {scenario_class.name}", _format_rows(scenario_class.commands)),
            (
                f"Role selectors (TITLE) of {scenario_class.name}",
                format_table([(item.name, item.help) for item in declared_by(scenario_class).titles]),
            ),
            (
                f"Byzantine modes of {scenario_class.name}",
                format_table([(item.name, describe_with_role(item)) for item in scenario_class.misbehaviours]),
            ),
        ]
        parts += [
            (heading, "\n".join([_format_row(quote(name), text).rstrip() for name, text in names.items()]))
            for _, heading, names in _name_lists(scenario_class)
        ]
    return format_page("", *parts)


def _name_lists(scenario_class: type[Scenario]) -> list[tuple[str, str, dict[str, str]]]:
    """Return the JSON key, the heading and the entries of each list of the scenario's names."""
    from app.base.reports.scenario_names import HEADINGS, scenario_names  # it imports the simulation

    names = scenario_names(scenario_class)
    return [(key, heading.format(scenario_class.name), names[key]) for key, heading in HEADINGS.items()]


def format_built_in_commands() -> str:
    """Format the built-in commands as a table."""
    return "\n".join(_format_row(item.syntax, item.help) for item in BUILTIN)


def reference_markdown() -> str:
    """Return the contents of docs/reference/commands.md."""
    lines = [
        "# Command reference",
        "",
        "A command changes a run: it injects a fault, repairs one, or adds agents. On the live screen, press `:` and",
        "type one, such as `crash leader`. In a [script](input-files.md#scripts), write one per line, with its time:",
        "",
        "```text",
        "at 2s crash leader          # Raft's current leader",
        "at 4s restart *             # every crashed agent",
        "at 5s partition s1,s2 | *   # two servers against all other agents",
        "at 7s heal",
        "```",
        "",
        "The fault keys, recordings and experiments use the same commands. `swarmscope commands` prints the tables",
        "below. `swarmscope commands SCENARIO` adds that scenario's own commands and Byzantine modes, the names of its",
        "messages, timers, notes and attributes, and its *titles*: roles that pass from one agent to another, such as",
        "`leader`. *Durable* state is the part of an agent's state that survives a crash, as if it were on disk.",
        "",
        "[Dictating a schedule](../schedules.md) explains `hold`, `fire`, `when` and scripts without times.",
        "[Message mutations](fault-model.md#message-mutations) has the syntax of `MUTATION`.",
        "",
        "<!-- Generated by `python docs/tools/make_commands.py`. -->",
    ]
    for _, heading, usages in PARTS:
        lines += ["", f"## {heading}", "", "| Syntax | Meaning | Example |", "|---|---|---|"]
        lines += [
            f"| {_markdown_code(item.syntax)} | {_escape_table_cell(item.help)} | {_markdown_code(item.example)} |"
            for item in usages
        ]
    lines += ["", *_NOTES]
    return "\n".join(lines) + "\n"


_NOTES = (
    "## Rules",
    "",
    "- A built-in scenario's command never makes a frozen agent send. It is refused, or it takes effect when the agent",
    "  resumes.",
    '- A frozen agent keeps its state for `state:`, although Agents shows "frozen". Select it with `health:frozen`.',
    "- A word that selects agents is tried as a name, a role, a title, a qualifier such as `state:`, and a glob,",
    "  in that order.",
    "- In a partition, named agents are placed first. Percentages and counts then draw from the remaining agents,",
    "  from left to right, and `*` takes the rest.",
    "- A percentage is relative to all agents that it applies to, including clients. It never selects more agents",
    "  than remain.",
    "- An agent that joins during a partition is on the side of `*`, or on no side if there is no `*`.",
    "- `heal SIDES` takes the sides as `partition` wrote them, or any selectors for the same agents. It may",
    "  omit agents that have joined or left since. It removes one partition, and is refused if none has those sides.",
    "- A command skips an agent that has left, with a warning, and applies to the others. It also skips a role or a",
    "  glob whose agents have all left. A name that never existed is an error. `heal`, `unhold` and the commands that",
    "  wait for a message, a timer or a crash point still apply to an agent that has left.",
    "- The latency, loss or other setting of a link stops being a fault when one of its ends leaves.",
    "- For a Byzantine mode that applies to one role, `*`, counts and percentages select from that role. Other",
    "  agents are skipped with a warning.",
    "- In a side-by-side scenario such as `finality`, each run executes the commands that it can. A command is",
    "  rejected only if no run can execute it. Counts, percentages and `*` select from the agents that the runs",
    "  share, and random choices are the same in each run. When agents recover, and in link selectors, `*` means",
    "  all agents. A title or state applies to the runs in which an agent has it.",
    "- A scenario's own command called `hold`, `unhold`, `fire` or `when` replaces the built-in one.",
    "- In `latency lognormal TIME SIGMA`, TIME is the median delay. A larger SIGMA gives a longer tail.",
    "- `reseed` does not change what the scenario derived from its seed before the run: keys, auction tasks, the",
    "  payments in `finality`, and voter preferences.",
    "- A run that executes a million events within one microsecond of virtual time reports a livelock and ends.",
)


def _usage_data(item: Usage | CommandSpec) -> dict[str, Any]:
    return {"name": item.name, "syntax": item.syntax, "help": item.help, "example": item.example}


def _format_rows(usages: Sequence[Usage | CommandSpec]) -> str:
    return "\n".join(
        _format_row(item.syntax, f"{item.help}: {item.example}" if item.example else item.help) for item in usages
    )


def _format_row(syntax: str, description: str) -> str:
    """Format `syntax` with its `description` beside it, or below it if the syntax is long."""
    if len(syntax) <= SYNTAX_COLUMNS:
        return wrap_after_prefix(description, f"{GAP}{syntax:<{SYNTAX_COLUMNS}}{GAP}")
    return f"{GAP}{syntax}\n{wrap_after_prefix(description, ' ' * (SYNTAX_COLUMNS + 2 * len(GAP)))}"


def _markdown_code(text: str) -> str:
    return "`" + _escape_table_cell(text) + "`"


def _escape_table_cell(text: str) -> str:
    return text.replace("|", "\\|")
