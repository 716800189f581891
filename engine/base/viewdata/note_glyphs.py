"""The glyphs that mark the engine's own notes on the timeline and on charts."""

from engine.base.tone import Tone

GLYPHS: dict[str, tuple[str, Tone]] = {
    "crash": ("✕", "bad"),
    "restart": ("●", "good"),
    "freeze": ("◐", "warn"),
    "thaw": ("●", "good"),
    "join": ("◌", "accent"),
    "leave": ("▽", "plain"),
    "failed": ("✗", "bad"),
    "standstill": ("✗", "bad"),
    "byzantine": ("☠", "bad"),
    "slowed": ("◐", "warn"),
    "clock": ("◷", "warn"),
    "partition": ("✂", "warn"),
    "heal": ("○", "good"),
    "link": ("≈", "accent"),
    "broken": ("✗", "bad"),
    "command-warning": ("!", "warn"),
}
"""The glyph and tone of each engine note. `refused` is not a key event, because it changes nothing."""
