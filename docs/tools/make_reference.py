"""Generate the reference sections of the manual: `make docs`.

A page's reference section is everything below its `<!-- reference -->` line. Above it, a scenario's page has two blocks
that come from its guide, `<!-- summary -->` and `<!-- guide -->`, each closed by `<!-- end -->`.
"""

from __future__ import annotations

import copy
import inspect
import json
import textwrap
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import click

import swarmscope
from app.entry.commandline.commands import cli
from app.ui.guides.instructions import instruction
from app.ui.guides.markup import spans, with_parameters
from engine.base.duration import format_duration
from engine.base.viewdata import chart_guides
from engine.declarations.params import NetworkParams, ParamSpec, specs
from scenarios.guides import demo_runs, guide_of
from scenarios.registry import find, names

DOCS = Path(__file__).resolve().parent
MARKER = "<!-- reference -->"
BLOCK_END = "<!-- end -->"

Row = tuple[str, ...]

DECLARATION_COLUMNS = {
    "Parameters": ("Name", "Default", "Values", "Meaning"),
    "Commands": ("Example", "Effect"),
    "Byzantine modes": ("Mode", "Role", "Behaviour"),
    "Metrics": ("Name", "Label", "Unit", "Meaning"),
    "Invariants": ("Name", "Kind", "Requirement"),
}
"""The columns of each table of a scenario's declarations, by its heading."""

SCREEN_ONLY = "(screen only)"

SHARED_OPTIONS = "The [network parameters](../network.md) and [common options](../cli.md#common-options) also apply."
BASE_SCENARIOS = {"hybrid": ("pow",), "finality": ("pow", "pbft", "hybrid")}
"""The scenarios that a scenario builds on. Its page links to theirs instead of repeating their rows."""

COMMON_OPTION_USES = 3
"""The number of subcommands that must have an option for the manual to describe it only once."""

FUNCTIONS = ("simulate", "sweep", "hunt")
"""The API functions whose whole docstring is shown."""

API_SECTIONS = {
    "engine.base.errors": "Exceptions",
    "engine.checkers": "Consistency checkers",
    "engine.protocols": "Protocol toolbox",
    "engine.views": "Views",
    "engine.simulation": "Results",
    "engine.runtime.trace": "Results",
    "app.": "Results",
    "": "Scenarios and agents",
}
"""The section of an exported name, by the first prefix that matches its module."""

API_VALUES = {
    "MILLISECOND": ("Scenarios and agents", "One millisecond, in microseconds."),
    "SECOND": ("Scenarios and agents", "One second, in microseconds."),
    "AgentId": ("Scenarios and agents", "The type of a note field that holds an agent's id."),
    "Health": ("Views", "The type of an agent's health in a view."),
    "Tone": ("Views", "The type of a semantic colour: `plain`, `good`, `bad`, `warn`, `accent` or `dim`."),
    "Finds": ("Results", "A former name of `HuntResult`."),
    "Bid": ("Views", "A former name of `BoardBid`."),
    "Block": ("Views", "A former name of `ChainBlock`."),
    "__version__": ("Results", "The installed version."),
}
"""The section and summary of each exported name that has no docstring of its own."""


def table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a Markdown table, or an empty string if there are no rows."""
    lines = ["| " + " | ".join(escape(cell) for cell in row) + " |" for row in rows]
    if not lines:
        return ""
    return "\n".join(["| " + " | ".join(headings) + " |", "|" + "---|" * len(headings), *lines])


def escape(cell: str) -> str:
    """Return `cell` on one line, with its pipes escaped."""
    return " ".join(cell.split()).replace("|", "\\|")


def code(text: object) -> str:
    """Return `text` as inline code, or an empty string if it is empty."""
    return f"`{text}`" if text != "" else ""


def sections(bodies: dict[str, str]) -> str:
    """Join the bodies that are not empty under their headings."""
    return "\n\n".join(f"## {heading}\n\n{body}" for heading, body in bodies.items() if body)


def scenario_reference(name: str) -> str:
    """Return the screenshot and the tables of the built-in scenario `name`."""
    scenario = find(name)
    tutorials = [(code(one.name), one.title) for one in scenario.experiments if one.steps]
    experiments = [(code(one.name), one.title) for one in scenario.experiments if not one.steps]
    tables = {
        "Tutorials": table(("`--tutorial`", "Title"), tutorials),
        "Other experiments": table(("`--experiment`", "Title"), experiments),
        **{heading: declaration_table(name, heading) for heading in DECLARATION_COLUMNS},
    }
    tables["Parameters"] = paragraphs(tables["Parameters"], SHARED_OPTIONS)
    return f"![{scenario.title} on the live screen](../pictures/{name}.svg)\n\n{sections(tables)}"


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
    return paragraphs(table(DECLARATION_COLUMNS[heading], rows), *links)


def declaration_rows(name: str) -> dict[str, list[Row]]:
    """Return the rows of a scenario's tables by heading, without the network parameters that it leaves unchanged."""
    scenario = find(name)
    network = specs(NetworkParams)
    labels = scenario.metric_labels
    metrics: list[Row] = [(code(one.name), labels.get(one.name, ""), one.unit, one.help) for one in scenario.metrics]
    metrics += [(SCREEN_ONLY, labels.get(one.row_name, ""), one.unit, one.help) for one in scenario.live_metrics]
    return {
        "Parameters": [parameter_row(one) for one in specs(scenario.Params) if one not in network],
        "Commands": [(code(one.example), one.help) for one in scenario.commands],
        "Byzantine modes": [(code(one.name), one.role, one.help) for one in scenario.misbehaviours],
        "Metrics": metrics,
        "Invariants": [(code(one.name), one.kind, one.help) for one in scenario.invariants],
    }


def parameter_row(parameter: ParamSpec) -> Row:
    """Return the row of `parameter` in a table of parameters."""
    return code(parameter.name), default_of(parameter), parameter.range_text, parameter.help


def network_reference() -> str:
    """Return the table of the parameters that every scenario has."""
    return table(DECLARATION_COLUMNS["Parameters"], map(parameter_row, specs(NetworkParams)))


FAULT_ORDER = "{next-fault} injects and [repairs](../interface.md#faults) these faults, one at a time."


def scenario_guide(name: str) -> dict[str, str]:
    """Return the blocks that the guide to the built-in scenario `name` contributes to its page."""
    scenario = find(name)
    guide = guide_of(scenario)
    links = [f"[{chart.title.lower()}](../charts.md#{chart.title.lower().replace(' ', '-')})" for chart in guide.charts]
    shared = wrap(f"Shared charts: {', '.join(links)}.") if links else ""
    demo_params = demo_runs(scenario, seed=0)[0].params
    faults = [
        (
            fault.title if step is fault else "then",
            markdown(instruction(step.command, scenario)),
            markdown(with_parameters(step.effect, demo_params)),
        )
        for fault in guide.faults
        for step in fault.steps()
    ]
    bodies = {
        "Reading the main view": paragraphs(chart_text(guide.main_view, guide.symbols), shared),
        "Faults to try": paragraphs(
            f"    swarmscope play {name}", wrap(markdown(FAULT_ORDER)), table(("Fault", "Keys", "Effect"), faults)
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


def markdown(text: str) -> str:
    """Convert a guide's markup to Markdown, with the default keys."""
    pieces = spans(text, lambda action: action.display or action.key.split(",")[0])
    return "".join([piece.text if piece.kind == "prose" else code(piece.text) for piece in pieces])


def wrap(text: str) -> str:
    """Wrap each paragraph of `text`."""
    return paragraphs(
        *[textwrap.fill(one, 120, break_long_words=False, break_on_hyphens=False) for one in text.split("\n\n")]
    )


def paragraphs(*texts: str) -> str:
    """Join the texts that are not empty with blank lines."""
    return "\n\n".join(filter(None, texts))


def default_of(parameter: ParamSpec) -> str:
    """Return a parameter's default value as a user would type it."""
    value = parameter.default
    if isinstance(value, bool):
        return code("yes" if value else "no")
    if isinstance(value, int | float) and parameter.unit == "s":
        return code(format_duration(round(value * swarmscope.SECOND)))
    return code(value if isinstance(value, str) else json.dumps(value))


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


def api_reference() -> str:
    """Return the docstrings of the main functions, and a summary of every other exported name."""
    bodies = {name: function_reference(name) for name in FUNCTIONS}
    rows = defaultdict(list)
    for name in swarmscope.__all__:
        if name not in FUNCTIONS:
            section, summary = API_VALUES.get(name) or summarize(getattr(swarmscope, name))
            rows[section].append((code(name), summary))
    for section in sorted(rows):
        bodies[section] = table(("Name", "Summary"), rows[section])
    return sections(bodies)


def function_reference(name: str) -> str:
    """Return the signature, without annotations, and the docstring of the API function `name`."""
    function = getattr(swarmscope, name)
    parameters = [one.replace(annotation=one.empty) for one in inspect.signature(function).parameters.values()]
    signature = textwrap.fill(f"{name}{inspect.Signature(parameters)}", 110, subsequent_indent="    ")
    return f"```text\n{signature}\n```\n\n{inspect.getdoc(function)}"


def summarize(value: Any) -> tuple[str, str]:
    """Return the section of an exported object and the first paragraph of its docstring."""
    module = getattr(value, "__module__", "")
    section = next(section for prefix, section in API_SECTIONS.items() if module.startswith(prefix))
    return section, inspect.cleandoc(value.__doc__).split("\n\n")[0].rstrip(":")


def generated_pages() -> dict[Path, str]:
    """Return the up-to-date text of each page that has a reference section."""
    references = {DOCS / "cli.md": cli_reference(), DOCS / "python-api.md": api_reference()}
    references[DOCS / "charts.md"] = charts_reference()
    references[DOCS / "network.md"] = network_reference()
    references |= {DOCS / "scenarios" / f"{name}.md": scenario_reference(name) for name in names()}
    pages = {}
    for path, reference in references.items():
        introduction = path.read_text(encoding="utf-8").partition(MARKER)[0]
        pages[path] = f"{introduction}{MARKER}\n\n{reference}\n"
    for name in names():
        path = DOCS / "scenarios" / f"{name}.md"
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
