"""Compares measured values with published ones, and collects the results in a table.

A test collects samples from independent runs and calls `agree(request, subject, rows)`. A mean agrees if it is within 4
standard errors of the expected value, plus half a unit of the last published digit. The standard error is estimated
from the samples, so more trials make the test stricter.

An inconclusive row also fails: one whose bound exceeds a quarter of the expected value (or of 1 if that is 0, as for a
distance or a correlation), or that observed no event although some were expected. Add trials, or explain in `exempt`
why the row is sufficient.

The table is printed at the end of a run. PYTEST_DONT_REWRITE, because test modules import this before pytest does.
"""

import math
import re
import statistics
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import astuple, dataclass
from decimal import Decimal
from itertools import groupby
from pathlib import Path
from typing import Any, NamedTuple

import pytest

STANDARD_ERRORS = 4.0
TELLING = 0.25  # the largest allowed bound, as a share of the expected value
PROPERTY = "fidelity"
HOLDS, DIFFERS = "holds", "DIFFERS"
NO_BOUND = "±0"
MAX_QUANTITY_COLUMNS = 7
_PRINTED = pytest.StashKey[bool]()


@dataclass(frozen=True)
class Row:
    """A compared quantity: its expected and measured values, and the allowed difference."""

    figure: str
    expected: float
    measured: float
    bound: float
    trials: int
    exempt: str = ""
    """The reason why a wide bound is acceptable."""

    @property
    def holds(self) -> bool:
        """Whether the measured value is within the bound."""
        return abs(self.measured - self.expected) <= self.bound

    @property
    def weakness(self) -> str:
        """The reason why the row is inconclusive, or an empty string."""
        if self.exempt:
            return ""
        if self.measured == 0 != self.expected:
            return f"not one event was seen in {self.trials} trials"
        if self.bound > TELLING * (abs(self.expected) or 1.0):
            return f"the bound of {self.bound:.2g} over {self.trials} trials is more than a quarter of the figure"
        return ""


def mean(
    figure: str, samples: Sequence[float], expected: float | str, *, least_sd: float = 0.0, exempt: str = ""
) -> Row:
    """Compare the mean of `samples` with `expected`: an exact number, or a rounded published string such as `.18`.

    `least_sd` is a lower bound on the standard deviation, for events so rare that the samples may contain none.
    """
    trials = len(samples)
    error = max(statistics.stdev(samples), least_sd) / math.sqrt(trials)
    bound = STANDARD_ERRORS * error + rounding(expected)
    return Row(figure, float(expected), statistics.fmean(samples), bound, trials, exempt)


def deviation(figure: str, samples: Sequence[float], expected: float | str, *, exempt: str = "") -> Row:
    """Compare the standard deviation of `samples` with `expected`, using the standard error of their variance."""
    centre, trials = statistics.fmean(samples), len(samples)
    squares = [(sample - centre) ** 2 for sample in samples]
    measured = math.sqrt(statistics.fmean(squares) * trials / (trials - 1))
    of_variance = statistics.stdev(squares) / math.sqrt(trials)
    bound = STANDARD_ERRORS * of_variance / (measured + float(expected)) + rounding(expected)
    return Row(figure, float(expected), measured, bound, trials, exempt)


def rounding(published: float | str) -> float:
    """Return half a unit of the last digit of a published string, or 0 for an exact number."""
    if not isinstance(published, str):
        return 0.0
    exponent = Decimal(published).as_tuple().exponent
    assert isinstance(exponent, int), f"{published} is not a figure"
    return 0.5 * 10.0**exponent


def agree(request: pytest.FixtureRequest, subject: str, rows: Sequence[Row], *, source: str = "") -> None:
    """Fail if a row disagrees or is inconclusive.

    Rows of a test marked `fidelity` are added to the table with `source`, by default the test module's `SOURCE`.
    """
    source = source or getattr(request.module, "SOURCE", "")
    plugins, here = request.config.pluginmanager, sys.modules[__name__]
    if not plugins.is_registered(here):
        plugins.register(here)
    if request.node.get_closest_marker("fidelity"):
        for row in rows:
            request.node.user_properties.append((PROPERTY, (source, subject, *astuple(row))))
    wrong = [f"{subject}: {_words(row)}" for row in rows if not row.holds]
    wrong += [f"{subject}: {row.figure} is too weak to tell: {row.weakness}" for row in rows if row.weakness]
    assert not wrong, "\n".join(wrong)


def _words(row: Row) -> str:
    return (
        f"{row.figure} should be {row.expected:.6g}, and is {row.measured:.6g} over {row.trials} trials, "
        f"further than {row.bound:.2g}"
    )


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Print the table of all comparisons, and write it to the file that `--fidelity-page` names."""
    stash = terminalreporter.config.stash
    reports = [*terminalreporter.stats.get("passed", []), *terminalreporter.stats.get("failed", [])]
    by_scenario: dict[str, list[Any]] = {}
    for report in reports:
        if values := [value for name, value in report.user_properties if name == PROPERTY]:
            scenario = Path(report.fspath).relative_to("tests/scenarios").parts[0]
            by_scenario.setdefault(scenario, []).extend(values)
    found = [value for values in by_scenario.values() for value in values]
    if not found or stash.get(_PRINTED, False):
        return
    stash[_PRINTED] = True
    terminalreporter.section("agreement with published figures")
    for line in table(found):
        terminalreporter.write_line(line)
    page = terminalreporter.config.getoption("--fidelity-page")
    if page:
        Path(page).write_text(
            markdown({name: _lines(values) for name, values in by_scenario.items()}), encoding="utf-8"
        )


class Line(NamedTuple):
    """A comparison as it is printed."""

    source: str
    setup: str
    quantity: str
    published: str
    measured: str
    bound: str
    trials: str
    verdict: str

    @property
    def holds(self) -> bool:
        """Whether the measured value is within the bound."""
        return self.verdict == HOLDS

    @property
    def result(self) -> str:
        """The comparison as the page shows it. An exact result is a single number."""
        if self.holds and self.bound == NO_BOUND:
            return self.measured
        return f"{self.measured} ({self.published} {self.bound})" + ("" if self.holds else f" **{DIFFERS}**")


def _lines(found: Sequence[Sequence[Any]]) -> list[Line]:
    """Return the cells of each row, sorted by source and subject."""
    lines = []
    for source, subject, *figures in sorted(found, key=lambda value: (str(value[0]), _in_order(str(value[1])))):
        row = Row(*figures)
        numbers = (f"{row.expected:.5g}", f"{row.measured:.5g}", f"±{row.bound:.2g}", f"{row.trials:,}")
        lines.append(Line(source, subject, row.figure, *numbers, HOLDS if row.holds else DIFFERS))
    return lines


def _in_order(text: str) -> list[tuple[int, str]]:
    """Return a natural sort key, so that 2 comes before 10."""
    return [(int(part), "") if part.isdigit() else (-1, part) for part in re.split(r"(\d+)", text) if part]


def table(found: Sequence[Sequence[Any]]) -> list[str]:
    """Return one table line for each (source, subject, figure, expected, measured, bound, trials)."""
    lines = [Line._fields, *_lines(found)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    return [
        "  ".join(
            cell.rjust(width) if 2 < at < 7 else cell.ljust(width) for at, (cell, width) in enumerate(fits)
        ).rstrip()
        for fits in (list(zip(line, widths, strict=True)) for line in lines)
    ]


PAGE = """\
# Agreement with published results

`make fidelity` runs every setup below and generates this page.

A result such as 0.1766 (0.18 ±0.017) gives the measured value, and then the published value and the bound. The
*published* value is the one in the source, or the result of its formula. A single number is an exact result: the
measured value equals the published one. For a yes-or-no quantity, 1 means yes. An empty result was not compared, and a
row without a setup continues the setup above it.

A measured mean agrees if it is within four standard errors of the published value, plus half a unit of the source's
last printed digit; a test that uses another bound says why. A result that disagrees is marked DIFFERS. A result is
inconclusive if its bound exceeds a quarter of the value, or if it observed no event.

The `finality` comparison and the committee mode of `hybrid` have no published values to compare with.

"""


def markdown(lines_by_scenario: Mapping[str, Sequence[Line]]) -> str:
    """Return the text of docs/evidence/fidelity.md: a summary, and then the results of each scenario by source."""
    summary, sections = [], []
    for name, lines in sorted(lines_by_scenario.items()):
        by_source = {source: list(group) for source, group in groupby(lines, key=lambda line: line.source)}
        holding = sum(line.holds for line in lines)
        summary.append((f"[{name}](#{name})", f"{holding} of {len(lines)}", "; ".join(by_source)))
        sections.append(f"## {name}\n")
        for source, results in by_source.items():
            sections.append(f"### {source}\n")
            sections.extend(_source_tables(results))
    return PAGE + "\n".join([_markdown_table(("scenario", "agree", "sources"), "|---|---:|---|", summary), *sections])


def _source_tables(lines: Sequence[Line]) -> Iterator[str]:
    """Yield a table for each set of quantities that several setups measure, and then one with all other results."""
    setups: dict[tuple[str, str], dict[str, Line]] = {}
    for line in lines:
        setups.setdefault((line.setup, line.trials), {})[line.quantity] = line
    by_columns: dict[tuple[str, ...], list[dict[str, Line]]] = {}
    for results in setups.values():
        columns = max([tuple(other) for other in setups.values() if results.keys() <= other.keys()], key=len)
        by_columns.setdefault(columns, []).append(results)
    others = list(lines)
    for columns, rows in by_columns.items():
        if len(rows) > 1 and len(columns) <= MAX_QUANTITY_COLUMNS:
            yield _table_by_setup(columns, rows)
            for results in rows:
                for line in results.values():
                    others.remove(line)
    if others:
        yield _table_by_quantity(others)


def _table_by_setup(quantities: Sequence[str], setups: Sequence[Mapping[str, Line]]) -> str:
    """Return a table with a column for each quantity, and a row for each setup."""
    rows = []
    for results in setups:
        first = next(iter(results.values()))
        cells = [results[quantity].result if quantity in results else "" for quantity in quantities]
        rows.append((first.setup, *cells, first.trials))
    return _markdown_table(("setup", *quantities, "trials"), "|---|" + "---|" * len(quantities) + "---:|", rows)


def _table_by_quantity(lines: Sequence[Line]) -> str:
    """Return a table with a row for each quantity. Only the first row of a setup names it."""
    rows = [
        ("" if number else setup, line.quantity, line.result, line.trials)
        for setup, group in groupby(lines, key=lambda line: line.setup)
        for number, line in enumerate(group)
    ]
    return _markdown_table(("setup", "quantity", "result", "trials"), "|---|---|---|---:|", rows)


def _markdown_table(heads: Sequence[str], rule: str, lines: Sequence[Sequence[str]]) -> str:
    rows = [f"| {' | '.join(cell.replace('|', '/') for cell in line)} |" for line in (heads, *lines)]
    return "\n".join([rows[0], rule, *rows[1:], ""])
