"""The reference of JSON output, from the functions that build it.

A section has the function's docstring without its first paragraph, which addresses the caller. Its `Keys:` section
must describe every key of a dict that the function returns literally.
"""

import ast
import inspect
import pkgutil
import textwrap
from typing import Any

from docstrings import docstring_of, section_entries, to_markdown
from formatting import generated_page, sections

BUILDERS = {
    "run": "app.base.reports.output:run_result_data",
    "Finding": "engine.analysis.findings:Finding",
    "Evidence": "engine.runtime.observers.evidence:Evidence.as_data",
    "Evidence of a search": "engine.runtime.observers.evidence:SearchEvidence.as_data",
    "check": "app.entry.commandline.check.report:check_result_data",
    "Check of a definition": "app.entry.commandline.check_definition:_as_data",
    "hunt": "app.runs.hunts.runner:BaseHunt.as_data",
    "Explanation": "app.runs.hunts.report:explanation_data",
    "Exhaustive search": "app.runs.hunts.exhaustive:ExhaustiveHunt.coverage_data",
    "odds": "app.entry.commandline.odds:_result_data",
    "sweep": "app.runs.sweeps.report:SweepReport.as_data",
    "Point of a sweep": "app.runs.sweeps.report:_point_data",
    "Comparison in a sweep": "app.runs.sweeps.report:_comparison_data",
    "analyze": "app.entry.commandline.analyze:_result_data",
    "Cost of a run": "app.runs.control_run.cost:_total",
    "Cost of a fault": "app.runs.control_run.report:_period_data",
    "Recovery from a fault": "app.runs.control_run.report:_recovery_data",
    "bench": "app.entry.commandline.bench:measure",
    "node": "app.runs.real_programs.node.report:result_data",
    "Search of real nodes": "app.entry.commandline.node_hunt:ClusterHuntCommand.confirm",
    "watch": "app.runs.real_programs.watch.coverage:coverage_data",
    "watch redis": "scenarios.real_programs.redis_streams.views:result_tables",
    "watch otlp": "scenarios.real_programs.otlp.views:result_tables",
    "list": "app.base.reports.scenario_list:scenario_list_data",
    "describe": "app.base.reports.output:scenario_description_data",
    "protocols": "app.entry.commandline.protocols:_entries",
}
"""The function or class that builds each JSON object, by the heading of its section."""

INTRODUCTION = """\
`--json` prints a subcommand's result to standard output. Warnings go to standard error. Times and durations are in
seconds. A number that is not finite is null."""


def json_page() -> str:
    """Return the text of the page."""
    bodies = {heading: _output_reference(pkgutil.resolve_name(name)) for heading, name in BUILDERS.items()}
    return generated_page("JSON output", INTRODUCTION, sections(bodies))


def _output_reference(builder: Any) -> str:
    docstring = docstring_of(builder)
    described = {key for names in section_entries(docstring, "Keys") for key in names.split(", ")}
    if missing := [key for key in _literal_keys(builder) if key not in described]:
        raise ValueError(f"add {', '.join(missing)} to the `Keys:` section of {builder.__qualname__}")
    return to_markdown(docstring.partition("\n\n")[2])


def _literal_keys(function: Any) -> list[str]:
    nodes = ast.walk(ast.parse(textwrap.dedent(inspect.getsource(function))))
    dicts = [node.value for node in nodes if isinstance(node, ast.Return) and isinstance(node.value, ast.Dict)]
    return [str(key.value) for one in dicts for key in one.keys if isinstance(key, ast.Constant)]
