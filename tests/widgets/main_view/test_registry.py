"""The registry of the kinds of part."""

from engine.base.viewdata import main_view
from widgets.main_view.registry import RENDERERS


def test_every_kind_of_part_has_a_renderer_and_is_exported() -> None:
    kinds = set(main_view.MainViewPart.__subclasses__())
    assert {kind for kind in RENDERERS if kind.__base__ not in kinds} == kinds  # the others are private subclasses
    assert {kind.__name__ for kind in kinds} <= set(main_view.__all__)
