"""Status glyphs."""

from engine.base.tone import Health
from widgets.kit import glyphs
from widgets.kit.glyphs import SHADES, shade
from widgets.kit.text import cells


def test_shades_distinguish_none_some_and_all() -> None:
    assert [shade(s) for s in (0, 0.01, 0.5, 0.99, 1)] == ["·", "░", "▒", "▓", "█"]
    assert len(set(SHADES)) == 5


def test_every_health_and_every_tone_has_a_glyph_one_cell_wide() -> None:
    assert set(glyphs.HEALTH) == set(Health)
    assert set(glyphs.HEALTH_TONE) == set(Health)
    drawn = {*glyphs.HEALTH.values(), *glyphs.NODE.values(), *glyphs.MEMBER.values(), *glyphs.EVENT.values()}
    assert all(cells(glyph) == 1 for glyph in drawn)
    for marks in (glyphs.NODE, glyphs.MEMBER):  # blue, violet and rose are categories and share one glyph
        assert len(set(marks.values())) == len(marks) - 3
