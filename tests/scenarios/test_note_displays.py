"""No note of any scenario shows a raw field: microseconds without a unit, or a name that only the code uses."""

import inspect
import re
from collections import Counter
from itertools import takewhile

import pytest

from engine.declarations.describe import kind_of_type
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.labels import note_display_of
from engine.declarations.notes import Note, agent_id_fields
from engine.runtime.execution.conditions import note_classes
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.messages.log import log_line
from engine.views.note_summaries import note_fields, shown_fields
from scenarios.launch import launch_side
from scenarios.registry import find, names
from tests.support.demos import demo
from tests.support.variants import Variant, stages, variants

INTERNAL_NAMES = re.compile(r".*_.*|many|of|at|what|why|how|other|letters?|born|told|made|turn|lasts|waited|took|times")
TIME_NAMES = re.compile(r".*_at|.*(wait|latency|duration|lateness|silence).*|since|lasts|born|made|age|micros|length")
NOT_TIMES = {"waiting"}
LARGE_NUMBER = re.compile(r"(?<![\w.,])\d{2,3}(,\d{3})+(?![\w.,])|(?<![\w.,])\d(,\d{3}){2,}(?![\w.,])")
LARGE_COUNTS = {"amount", "result", "oldDifficulty", "newDifficulty"}
PYTHON_SYNTAX = re.compile(r"\b(True|False|None)\b|\bb['\"]|\w\(\w+=|<[\w.]+ object|\{'|\('|\['|,\)")
RECORD = re.compile(r"\([a-z_]+ ")  # one without a format, as in `(nonce 4, value 7)`


def raw_declarations(kind):
    """Return the fields of the note class `kind` that have an internal name, or that hold a time without a format."""
    display = note_display_of(kind)
    declared = {field.path: field for field in display.fields}
    types = {name: hint for base in kind.__mro__ for name, hint in inspect.get_annotations(base).items()}
    raw = []
    for name in set(kind.__struct_fields__) - display.hidden:
        field = declared.get(name) or Field(name, "")
        is_time = types[name] in (int, "int") and TIME_NAMES.fullmatch(name) and name not in NOT_TIMES
        if INTERNAL_NAMES.fullmatch(field.label) or (is_time and not field.format):
            raw.append(name)
    return sorted(raw)


def raw_values(note, formatter):
    """Return the shown fields of `note` that look raw, or that only borrow the format of an agent's attribute."""
    raw = []
    for text in note_fields(note, formatter):
        label, _, value = text.partition("=")
        is_large = LARGE_NUMBER.search(value) and label not in LARGE_COUNTS
        if is_large or PYTHON_SYNTAX.search(value) or RECORD.match(value):
            raw.append(text)
    for field in shown_fields(note, formatter):
        is_borrowed = field.format and not field.meaning and field.label not in agent_id_fields(type(note))
        if is_borrowed and not isinstance(field.value_in(note), str):
            raw.append(field.label)
    return raw


def assert_notes_are_readable(sim, first_event):
    for note in takewhile(lambda note: note.index >= first_event, reversed(sim.trace.notes)):
        if isinstance(note.data, Note):
            assert raw_values(note.data, ValueFormatter.for_agent(sim, note.agent, is_strict=True)) == [], note
        else:
            summary = log_line(sim, sim.trace.describe_note(note)).summary
            assert not PYTHON_SYNTAX.search(summary) and not re.search(r"=\d{5}", summary), note


@pytest.mark.parametrize("name", names())
def test_every_note_class_has_plain_labels_and_a_unit_for_each_time(name):
    kind = find(name)
    for side in range(len(kind.side_labels)):
        classes = note_classes(launch_side(kind, kind.presets["demo"], 1, side))
        assert {one.__name__: raw for one in classes if (raw := raw_declarations(one))} == {}
        kinds = {kind_of_type(one) for one in classes}
        labels = Counter([label for one in classes if (label := note_display_of(one).label) != kind_of_type(one)])
        assert [label for label, count in labels.items() if count > 1 or label in kinds] == []


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_the_notes_of_the_demo_are_readable(name):
    variant = Variant(find(name).presets["demo"], ("clock {agent} +2s", "crash {agent}"))
    for sim, first_event in stages(name, variant, events=150):
        assert_notes_are_readable(sim, first_event)


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_the_notes_of_every_variant_are_readable_under_faults(name):
    for variant in variants(name):
        for sim, first_event in stages(name, variant, events=120):
            assert_notes_are_readable(sim, first_event)


class Served(Note):
    wait: int
    is_good: bool
    route: tuple[int, int]


class ServedWithUnits(Served):
    display = NoteDisplay(
        Field("queueTime", "the time in the queue", "wait", "duration"),
        Field("succeeded", "it has a result", "is_good"),
        hidden=["route"],
    )


def test_the_checks_find_raw_fields():
    formatter = ValueFormatter(["a"])
    assert raw_declarations(Served) == ["is_good", "wait"]
    assert raw_values(Served(2_811_677, True, (1, 2)), formatter) == ["wait=2,811,677"]
    declared = ServedWithUnits(2_811_677, True, (1, 2))
    assert raw_declarations(ServedWithUnits) == raw_values(declared, formatter) == []
    assert note_fields(declared, formatter) == ("queueTime=2.81s", "succeeded=yes")


def test_the_log_labels_a_note_and_the_trace_keeps_its_names():
    sim = demo("scaling")
    sim.run(until=9)
    event = sim.trace.describe_note(next(note for note in reversed(sim.trace.notes) if note.kind == "done"))
    line = log_line(sim, event)
    text = " ".join([line.summary, *line.fields])
    assert re.fullmatch(r"task-done task=\d+ worker=w-\d arrivedAt=\S+s queueTime=\S+s serviceTime=\S+s", text)
    assert re.fullmatch(r"task=\d+ worker=\d since=\d+ wait=\d+ service=\d+", event.summary)


@pytest.mark.parametrize("name", ["grows", "scale-up"])
def test_a_condition_names_a_note_by_its_kind_or_its_label(name):
    sim = demo("scaling")
    sim.apply(f"stop when {name}")
    sim.finish(until=200)
    assert [note.time for note in sim.trace.notes if note.kind == "grows"] == [sim.now]
