"""The reference of JSON output, from the functions that build it.

A section has the function's docstring without its first paragraph, which addresses the caller. Its table has the
entries of the `Keys:` section, followed by any other key of a dict that the function returns literally.
"""

from __future__ import annotations

import ast
import inspect
import pkgutil
import textwrap
from typing import Any

from docstrings import docstring_of, entry_table, section_entries, to_markdown
from formatting import generated_page, paragraphs, sections

BUILDERS = {
    "run": "app.base.reports.output:run_result_data",
    "Evidence": "engine.runtime.observers.evidence:Evidence.as_data",
    "Evidence of a search": "engine.runtime.observers.evidence:SearchEvidence.as_data",
    "check": "app.entry.commandline.check:check_result_data",
    "hunt": "app.runs.hunts.runner:BaseHunt.as_data",
    "Explanation": "app.runs.hunts.report:explanation_data",
    "Exhaustive search": "app.runs.hunts.exhaustive:ExhaustiveHunt.coverage_data",
    "odds": "app.entry.commandline.odds:_result_data",
    "sweep": "app.runs.sweeps.report:SweepReport.as_data",
    "analyze": "app.entry.commandline.analyze:_result_data",
    "node": "app.runs.real_programs.node.report:result_data",
    "watch": "app.runs.real_programs.watch.coverage:coverage_data",
    "describe": "app.base.reports.output:scenario_description_data",
}
"""The function that builds each JSON object, by the heading of its section."""


def json_page() -> str:
    """Return the text of the page."""
    bodies = {heading: _output_reference(pkgutil.resolve_name(name)) for heading, name in BUILDERS.items()}
    introduction = "`--json` prints a subcommand's result to standard output. Warnings go to standard error."
    return generated_page("JSON output", introduction, sections(bodies))


def _output_reference(builder: Any) -> str:
    docstring = docstring_of(builder)
    entries = section_entries(docstring, "Keys")
    described = {key for names in entries for key in names.split(", ")}
    entries |= {key: "" for key in _literal_keys(builder) if key not in described}
    return paragraphs(to_markdown(docstring.partition("\n\n")[2], without="Keys"), entry_table("Keys", entries))


def _literal_keys(function: Any) -> list[str]:
    nodes = ast.walk(ast.parse(textwrap.dedent(inspect.getsource(function))))
    dicts = [node.value for node in nodes if isinstance(node, ast.Return) and isinstance(node.value, ast.Dict)]
    return [str(key.value) for one in dicts for key in one.keys if isinstance(key, ast.Constant)]
