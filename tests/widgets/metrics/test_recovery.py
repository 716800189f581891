"""The colours and the labels of the chart of a fault."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.recovery import RecoveryView
from tests.support.traffic import texts
from widgets.metrics.recovery import draw_recovery

BEHIND = RecoveryView(
    start=0,
    sentences=("4 tasks behind",),
    tone="plain",
    titles=("tasks completed",),
    unit="tasks",
    own=(0, 2, 4),
    normal=(0, 4, 8),
    normal_label="no fault",
    is_backlog=False,
    fault_times=((0, 1),),
    fault_labels=("crash",),
    end_label="now",
    undated_end_label="now",
)
BACKLOG = replace(BEHIND, own=BEHIND.normal, normal=BEHIND.own, is_backlog=True)


@pytest.mark.parametrize("view", [BEHIND, BACKLOG])
def test_this_run_has_one_colour_and_only_a_gap_has_the_other(view):
    pieces = [piece for line in draw_recovery(view, 40, 9) for piece in line]
    assert {ink.partition("~")[0] for text, ink in pieces if "█" in text} == {"accent"}
    assert any("warn" in ink for _, ink in pieces) == (view is BEHIND)


@pytest.mark.parametrize(("height", "label"), [(6, "+4 tasks"), (7, "+4 this run")])
def test_a_chart_without_a_title_has_the_noun_beside_its_value(height, label):
    assert any(line.endswith(label) for line in texts(draw_recovery(BEHIND, 22, height)))
