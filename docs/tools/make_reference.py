"""Generate the reference pages of the manual: `make docs`.

Some pages are generated whole. In the others, everything below the `<!-- reference -->` line is generated. A scenario's
page has two blocks that come from its guide, `<!-- summary -->` and `<!-- guide -->`, each closed by `<!-- end -->`.
"""

import copy
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import click
from api_pages import RUNS, api_pages
from formatting import (
    PARAMETER_COLUMNS,
    Row,
    code,
    generated_page,
    markdown,
    paragraphs,
    parameter_row,
    sections,
    table,
    wrap,
)
from json_page import json_page
from pattern_page import pattern_page
from scenario_rules import scenario_rules

from app.entry.commandline.commands import cli
from app.ui.guides.instructions import instruction
from app.ui.guides.markup import with_parameters
from engine.base.viewdata import chart_guides
from engine.declarations.params import NetworkParams, ParamSpec, specs
from scenarios.guides import demo_runs, guide_of, suggested_faults
from scenarios.registry import find, names

DOCS = Path(__file__).resolve().parents[1]
REFERENCE = DOCS / "reference"
MARKER = "<!-- reference -->"
BLOCK_END = "<!-- end -->"

DECLARATION_COLUMNS = {
    "Parameters": PARAMETER_COLUMNS,
    "Commands": ("Example", "Effect"),
    "Byzantine modes": ("Mode", "Role", "Behaviour"),
    "Metrics": ("Name", "Label", "Unit", "Meaning"),
    "Invariants": ("Name", "Kind", "Requirement"),
}
"""The columns of each table of a scenario's declarations, by its heading. Each kind of invariant gets a table."""

SCREEN_ONLY = "(screen only)"

SHARED_OPTIONS = "The [network parameters](../network.md) and [common options](../cli.md#common-options) also apply."
BASE_SCENARIOS = {"hybrid": ("pow",), "finality": ("pow", "pbft", "hybrid"), "delegation": ("scheduling", "hierarchy")}
"""The scenarios that a scenario builds on. Its page links to theirs instead of repeating their rows."""

COMMON_OPTION_USES = 3
"""The number of subcommands that must have an option for the manual to describe it only once."""


def scenario_reference(name: str) -> str:
    """Return the page with the tables and rules of the built-in scenario `name`."""
    scenario = find(name)
    tutorials = [(code(one.name), one.title) for one in scenario.experiments if one.steps]
    experiments = [(code(one.name), one.title) for one in scenario.experiments if not one.steps]
    tables = {
        "Tutorials": table(("`--tutorial`", "Title"), tutorials),
        "Other experiments": table(("`--experiment`", "Title"), experiments),
        **{heading: declaration_table(name, heading) for heading in DECLARATION_COLUMNS},
    }
    tables["Parameters"] = paragraphs(tables["Parameters"], SHARED_OPTIONS)
    introduction = f"The reference of the scenario [`{name}`](../../scenarios/{name}.md)."
    return generated_page(f"{scenario.title}: reference", introduction, sections(tables | scenario_rules(name)))


def declaration_table(name: str, heading: str) -> str:
    """Return a scenario's table under `heading`, with links in place of the rows that its base scenarios have too."""
    rows = declaration_rows(name)[heading]
    links = []
    for base in BASE_SCENARIOS.get(name, ()):
        base_rows = declaration_rows(base)[heading]
        if shared := [row for row in rows if row in base_rows and row[0] != SCREEN_ONLY]:
            target = f"{base}.md#{heading.lower().replace(' ', '-')}"
            items = [code(row[0].strip("`").split()[0]) for row in shared]  # an example may name agents of the base
            links.append(wrap(f"As in [{base}]({target}): {', '.join(items)}."))
            rows = [row for row in rows if row not in shared]
    own = invariant_tables(rows) if heading == "Invariants" else table(DECLARATION_COLUMNS[heading], rows)
    return paragraphs(own, *links)


def invariant_tables(rows: Iterable[Row]) -> str:
    """Return a table for each kind of invariant among `rows`, beginning with safety."""
    by_kind: dict[str, list[Row]] = {"safety": []}
    for name, kind, requirement in rows:
        by_kind.setdefault(kind, []).append((name, requirement))
    return paragraphs(*[table((f"{kind.capitalize()} invariant", "Requirement"), by_kind[kind]) for kind in by_kind])


def declaration_rows(name: str) -> dict[str, list[Row]]:
    """Return the rows of a scenario's tables by heading, without the network parameters that it leaves unchanged."""
    scenario = find(name)
    network = specs(NetworkParams)
    labels = scenario.metric_labels
    metrics: list[Row] = [(code(one.name), labels.get(one.name, ""), one.unit, one.help) for one in scenario.metrics]
    in_table = [one for one in scenario.live_metrics if one.in_table]
    metrics += [(SCREEN_ONLY, labels.get(one.row_name, ""), one.unit, one.help) for one in in_table]
    return {
        "Parameters": [scenario_parameter_row(one) for one in specs(scenario.Params) if one not in network],
        "Commands": [(code(one.example), one.help) for one in scenario.commands],
        "Byzantine modes": [(code(one.name), one.role, one.help) for one in scenario.misbehaviours],
        "Metrics": metrics,
        "Invariants": [(code(one.name), one.kind, one.help) for one in scenario.invariants],
    }


def scenario_parameter_row(parameter: ParamSpec) -> Row:
    """Return the row of a scenario's parameter. If it chooses among the network's values, it links to them."""
    name, default, values, meaning = parameter_row(parameter)
    network_choices = [(one.name, one.range_text) for one in specs(NetworkParams) if one.choices]
    if (parameter.name, values) in network_choices:
        values = f"[any {parameter.name}](../network.md)"
    return name, default, values, meaning


def network_reference() -> str:
    """Return the table of the parameters that every scenario has."""
    return table(DECLARATION_COLUMNS["Parameters"], map(parameter_row, specs(NetworkParams)))


FAULT_ORDER = "Press {next-fault} to [follow](../reference/screen.md#suggested-faults) each fault to its recovery."


def scenario_guide(name: str) -> dict[str, str]:
    """Return the blocks that the guide to the built-in scenario `name` contributes to its page."""
    scenario = find(name)
    guide = guide_of(scenario)
    links = [
        f"[{chart.title.lower()}](../reference/charts.md#{chart.title.lower().replace(' ', '-')})"
        for chart in guide.charts
    ]
    symbols = markdown("In a run, {help} explains each symbol.")
    shared = f" Shared charts: {', '.join(links)}." if links else ""
    runs = demo_runs(scenario, seed=0)
    faults = [
        (
            fault.title if step is fault else f"Then: {step.title}",
            markdown(with_parameters(re.sub(r"^{target}", "The agent", step.effect), runs[0].params)),
            markdown(instruction(step.command, scenario, has_work=True)),
        )
        for fault in suggested_faults(scenario, runs)
        for step in fault.steps()
    ]
    bodies = {
        "Reading the main view": paragraphs(wrap(markdown(guide.main_view)), wrap(symbols + shared)),
        "Faults to try": paragraphs(
            f"    swarmscope play {name}",
            wrap(markdown(FAULT_ORDER)),
            table(("Fault", "Effect", "To inject it yourself"), faults),
        ),
    }
    return {"summary": wrap(markdown(guide.summary)), "guide": sections(bodies)}


def charts_reference() -> str:
    """Return a section for each chart that several scenarios draw."""
    return sections({chart.title: chart_text(chart.text, chart.symbols) for chart in chart_guides.ALL})


def chart_text(text: str, symbols: Mapping[str, str]) -> str:
    """Return the explanation of a chart, and the table of its symbols."""
    rows = [(" ".join(map(code, symbol.split())), markdown(meaning)) for symbol, meaning in symbols.items()]
    return paragraphs(wrap(markdown(text)), table(("Symbol", "Meaning"), rows))


def subcommands(parent: click.Context) -> Iterator[click.Context]:
    """Yield a context for each subcommand below `parent`, in alphabetical order."""
    if isinstance(parent.command, click.Group):
        for name, command in sorted(parent.command.commands.items()):
            context = click.Context(command, info_name=name, parent=parent)
            yield context
            yield from subcommands(context)


def option_help(context: click.Context) -> dict[click.Parameter, tuple[str, str]]:
    """Return the syntax and the help text of each visible option of a subcommand."""
    options = [one for one in context.command.params if isinstance(one, click.Option)]
    return {one: record for one in options if (record := one.get_help_record(context))}


def common_options(contexts: Iterable[click.Context]) -> dict[str, str]:
    """Return the help text of the options that several subcommands share, by their syntax.

    Of several options with the same syntax, only the most frequent is common, so that a name has one meaning.
    """
    uses = Counter(record for context in contexts for record in option_help(context).values())
    common: dict[str, str] = {}
    for (syntax, text), count in uses.most_common():
        if count >= COMMON_OPTION_USES:
            common.setdefault(syntax, text)
    return common


def subcommand_reference(context: click.Context, common: Mapping[str, str]) -> str:
    """Return the `--help` text of a subcommand, with only the names of its `common` options."""
    shared = [one for one, (syntax, text) in option_help(context).items() if common.get(syntax) == text]
    command = copy.copy(context.command)
    command.params = [one for one in command.params if one not in shared]
    listed = ", ".join(code(one.opts[0]) for one in shared)
    return paragraphs(
        f"### {context.command_path.removeprefix('swarmscope ')}",
        f"```text\n{command.get_help(context)}\n```",
        wrap(f"[Common options](#common-options): {listed}.") if shared else "",
    )


def cli_reference() -> str:
    """Return the common options, and the `--help` text of every subcommand without them."""
    root = click.Context(cli, info_name="swarmscope", terminal_width=110, help_option_names=[])
    contexts = list(subcommands(root))
    common = common_options(contexts)
    rows = [(code(syntax), common[syntax]) for syntax in sorted(common, key=lambda syntax: syntax.lstrip("-"))]
    bodies = {
        "Common options": table(("Option", "Meaning"), rows),
        "Subcommands": paragraphs(*[subcommand_reference(context, common) for context in contexts]),
    }
    return sections(bodies)


def introduction_of(file: str) -> str:
    """Return the written part of a reference page, which ends with `MARKER`."""
    return (REFERENCE / file).read_text(encoding="utf-8").partition(MARKER)[0] + MARKER


def generated_pages() -> dict[Path, str]:
    """Return the up-to-date text of each page that is generated, in whole or in part."""
    pages = {REFERENCE / file: text for file, text in api_pages(introduction_of(RUNS)).items()}
    pages[REFERENCE / "json.md"] = json_page()
    pages[DOCS / "patterns.md"] = pattern_page()
    references = {
        "charts.md": charts_reference(),
        "cli.md": cli_reference(),
        "network.md": network_reference(),
    }
    for file, reference in references.items():
        pages[REFERENCE / file] = f"{introduction_of(file)}\n\n{reference}\n"
    for name in names():
        pages[REFERENCE / "scenarios" / f"{name}.md"] = scenario_reference(name)
        path = DOCS / "scenarios" / f"{name}.md"
        pages[path] = path.read_text(encoding="utf-8")
        for block, text in scenario_guide(name).items():
            pages[path] = replace_block(pages[path], block, text)
    return pages


def replace_block(page: str, block: str, text: str) -> str:
    """Return `page` with `text` as the content of the generated block of this name. Raises ValueError without one."""
    start = f"<!-- {block} -->"
    before, rest = page.split(start)
    return f"{before}{start}\n\n{text}\n\n{rest[rest.index(BLOCK_END) :]}"


if __name__ == "__main__":
    for page, text in generated_pages().items():
        page.write_text(text, encoding="utf-8")
