"""Each sample in docs/reference/views.md draws the picture that follows it."""

import re

import pytest

from engine.base.viewdata.main_view import MainViewPart, SpaceTime
from tests.support.paths import ROOT
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw

WIDTH = 72
HEIGHTS = range(2, 13)
PAGE = (ROOT / "docs" / "reference" / "views.md").read_text(encoding="utf-8")
SAMPLES = {
    match["kind"]: match
    for match in re.finditer(
        r"^```python\n(?P<code>[^`]*^part = (?P<kind>\w+)[^`]*)```\n\n```text\n(?P<picture>[^`]*)```$",
        PAGE,
        re.MULTILINE,
    )
}


@pytest.mark.parametrize("kind", SAMPLES)
def test_a_sample_draws_its_picture_at_some_height(kind):
    names = {}
    exec(SAMPLES[kind]["code"], names)
    pictures = ["\n".join(text_lines(draw(names["part"], WIDTH, height, DEFAULT_VIEWPORT))) for height in HEIGHTS]
    assert SAMPLES[kind]["picture"].rstrip() in [picture.rstrip() for picture in pictures]


def test_every_kind_of_part_has_a_sample():
    """The sample of `SpaceTime` needs a run, so it is part of a scenario, which test_docs.py runs."""
    assert set(SAMPLES) == {kind.__name__ for kind in MainViewPart.__subclasses__() if kind is not SpaceTime}
