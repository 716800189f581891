"""The scenarios that give reasons, and the form that every reason must have."""

import re

from scenarios.registry import names
from tests.support.paths import ROOT
from widgets.kit.text import wrap

EXPLAINED = [name for name in names() if (ROOT / "scenarios" / name / "commentary" / "why").is_dir()]
DIALOG_CELLS = 76  # at 80×24
MAX_POINT_ROWS = 4
MAX_ROWS = 10  # of all points, which leaves the title, the cause and a part of the list their rows


def assert_is_readable(asked, place):
    context = f"{place}: {asked}"
    rows = [len(wrap(point, DIALOG_CELLS)) for point in asked.points]
    assert not asked.has_failed, context
    assert len(rows) <= 3 and max(rows, default=0) <= MAX_POINT_ROWS and sum(rows) <= MAX_ROWS, context
    assert all(point.endswith((".", ".”")) for point in asked.points), context
    assert not re.search(r"chance|unknown|None|  | [.,]|\.\.|−\d", asked.text), context
