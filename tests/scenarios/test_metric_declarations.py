"""A built-in scenario declares each metric once, with a label that fits, and names its meters by typed constants."""

import ast
import re

import pytest

from engine.declarations.decorators import Row, counter
from engine.declarations.metric_labels import declared_rows
from engine.declarations.scenario import Scenario
from scenarios.launch import launch_sides
from scenarios.registry import BUILT_IN, find, names
from tests.support.paths import ROOT

MAX_LABEL_LENGTH = 13
PACKAGES = sorted(path.parent.name for path in (ROOT / "scenarios").glob("*/__init__.py"))

METER_MEMBER = re.compile(r"(.*\.)?meters\.(?!tables|records)\w+(\.\w+)?")
NAME_POSITIONS = {"counter": slice(1), "percentile": slice(1), "Percentile": slice(1, None)}
NAME_KEYWORDS = {"metric": ("of",), "Work": ("delay", "spread_time")}


def classes_of(name):
    """Return the built-in scenario `name`, its sides, and all their bases and mixins."""
    sides = [type(sim.scenario) for sim in launch_sides(find(name), {}, 1)[1:]] if name in names() else []
    return {base for kind in (find(name), *sides) for base in kind.__mro__}


def row_names(kind):
    specs = [*getattr(kind, "metrics", ()), *[one for one in getattr(kind, "live_metrics", ()) if one.in_table]]
    return {spec.row_name for spec in specs}


@pytest.mark.parametrize("name", BUILT_IN)
def test_no_label_exceeds_13_characters(name):
    """A metric without a label appears under its name. A longer label needs a short one."""
    kinds = [kind for kind in classes_of(name) if issubclass(kind, Scenario) and "name" in vars(kind)]
    labels = {str(kind.metric_labels.get(row, row)) for kind in kinds for row in row_names(kind)}
    short = {row.label: row.short_label for kind in kinds for row in declared_rows(kind).values()}
    labels = {short.get(label) or label for label in labels}
    assert sorted(label for label in labels if len(label) > MAX_LABEL_LENGTH) == []


def labelled_apart(kind):
    """Return the metrics that `kind` labels in its `metric_labels`, although a row of their own would do.

    A new metric may be named there to put it before an inherited one.
    """
    labels = list(vars(kind).get("metric_labels", {}))
    inherited = {row for base in kind.__bases__ for row in getattr(base, "metric_labels", ())}
    start = max([index + 1 for index, row in enumerate(labels) if row in inherited], default=0)
    return [row for row in labels[start:] if row not in declared_rows(kind)]


@pytest.mark.parametrize("name", BUILT_IN)
def test_metric_labels_only_relabels_or_reorders_inherited_metrics(name):
    assert {kind.__name__: rows for kind in classes_of(name) if (rows := labelled_apart(kind))} == {}


def test_a_label_apart_from_its_declaration_is_recognized():
    class Base(Scenario):
        old = counter("old", "help", row=Row("old"))

    class Derived(Base):
        metric_labels = {"first": "first", "old": "relabelled", "apart": "apart"}  # noqa: RUF012
        first = counter("first", "help")
        apart = counter("apart", "help")
        own = counter("own", "help", row=Row("own"))

    assert (labelled_apart(Base), labelled_apart(Derived)) == ([], ["apart"])


def name_arguments(node, aliases):
    """Return the expressions in a call or a subscript that name a meter."""
    if isinstance(node, ast.Subscript):
        return [node.slice] if is_meter_member(node.value) else []
    if isinstance(node, ast.Compare):
        return [node.left] if is_meter_member(node.comparators[0]) else []
    if not isinstance(node, ast.Call):
        return []
    called = getattr(node.func, "attr", None) or getattr(node.func, "id", "")
    if is_meter_member(node.func) or (isinstance(node.func, ast.Name) and called in aliases):
        return node.args[:1]
    if called in ("of_counters", "mean_of"):
        return node.args
    keywords = [one.value for one in node.keywords if one.arg in NAME_KEYWORDS.get(called, ())]
    return [*node.args[NAME_POSITIONS.get(called, slice(0))], *keywords]


def is_meter_member(node):
    return isinstance(node, ast.Attribute) and METER_MEMBER.fullmatch(ast.unparse(node)) is not None


def is_literal(node):
    if isinstance(node, ast.IfExp):
        return is_literal(node.body) or is_literal(node.orelse)
    if isinstance(node, ast.Tuple | ast.List):
        return any(map(is_literal, node.elts))
    return isinstance(node, ast.JoinedStr) or (
        isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value != ""
    )


def literal_meter_names(source):
    """Return the lines of `source` that name a meter by a string, also through an alias such as `value`."""
    nodes = list(ast.walk(ast.parse(source)))
    aliases = {
        ast.unparse(one.targets[0]) for one in nodes if isinstance(one, ast.Assign) and is_meter_member(one.value)
    }
    return [name.lineno for node in nodes for name in name_arguments(node, aliases) if is_literal(name)]


@pytest.mark.integration
@pytest.mark.parametrize("package", PACKAGES)
def test_no_meter_is_named_by_a_string_literal(package):
    """A misspelt string reads as 0. Declare a `Count`, `Gauge`, `Rate` or `SampleSet` instead."""
    sources = {path: path.read_text(encoding="utf-8") for path in (ROOT / "scenarios" / package).rglob("*.py")}
    assert [f"{path}:{line}" for path, source in sources.items() for line in literal_meter_names(source)] == []


@pytest.mark.parametrize(
    ("source", "is_found"),
    [
        ('sim.meters.count("a")', True),
        ('meters.observe(f"a {b}", 1)', True),
        ('self.sim.meters.gauges.get("a", 0)', True),
        ('sim.meters.counters["a" if b else C.name]', True),
        ('"a" in sim.meters.distributions', True),
        ('value = sim.meters.value; value("a")', True),
        ('counter("a", "help")', True),
        ('percentile("a", 0.5, "help")', True),
        ('Percentile(0.5, A.name, "b")', True),
        ('Ratio.of_counters(A.name, "b")', True),
        ('metric(of="a")', True),
        ('Work("task", "done", 1, 0, delay="a")', True),
        ('Work("task", "done", 1, 0, delay=A.name)', False),
        ('counter(A, "help")', False),
        ('sim.meters.tables["a"]', False),
    ],
)
def test_a_string_that_names_a_meter_is_recognized(source, is_found):
    assert bool(literal_meter_names(source)) == is_found
