"""Status glyphs. Each is one cell wide and can be recognized without its colour."""

from engine.base.tone import Health, Tone

HEALTH: dict[Health, str] = {
    Health.UP: "●",
    Health.SLOW: "◐",
    Health.FROZEN: "◐",
    Health.CRASHED: "✕",
    Health.FAILED: "✗",
    Health.BYZANTINE: "☠",
    Health.STARTING: "◌",
    Health.DRAINING: "▽",
}

HEALTH_TONE: dict[Health, Tone] = {
    Health.UP: "plain",
    Health.SLOW: "warn",
    Health.FROZEN: "warn",
    Health.CRASHED: "bad",
    Health.FAILED: "bad",
    Health.BYZANTINE: "bad",
    Health.STARTING: "dim",
    Health.DRAINING: "dim",
}

_CATEGORY_TONES: tuple[Tone, ...] = ("blue", "violet", "rose")

NODE: dict[Tone, str] = {"plain": "●", "good": "◉", "bad": "■", "warn": "◈", "accent": "◆", "dim": "○"}
NODE |= dict.fromkeys(_CATEGORY_TONES, "●")
"""The glyph of a running agent in a grid or a graph, by tone."""

MEMBER: dict[Tone, str] = {"plain": "•", "good": "●", "bad": "■", "warn": "▲", "accent": "◆", "dim": "·"}
MEMBER |= dict.fromkeys(_CATEGORY_TONES, "•")
"""The smaller glyph of a running agent inside a cluster, by tone."""

SHADES = "·░▒▓█"
"""Shades for a fraction, from exactly 0 to exactly 1."""

TONE: dict[Tone, str] = {"plain": " ", "good": "✓", "bad": "✗", "warn": "!", "accent": "▸", "dim": " "}
TONE |= dict.fromkeys(_CATEGORY_TONES, " ")
"""The prefix of a sentence, so that its tone does not depend on colour alone."""

EVENT: dict[str, str] = {
    "deliver": "→",
    "lost": "✶",
    "drop": "✶",
    "dropped": "✶",
    "cut": "╱",
    "timer": "◷",
    "start": "◌",
    "join": "◌",
    "leave": "▽",
    "crash": "✕",
    "restart": "●",
    "freeze": "◐",
    "thaw": "●",
    "failed": "✗",
    "broken": "✗",
    "byzantine": "☠",
    "partition": "╎",
    "heal": "○",
    "command": "›",
    "note": "·",
}

EVENT_TONE: dict[str, Tone] = {
    "lost": "bad",
    "drop": "bad",
    "crash": "bad",
    "failed": "bad",
    "broken": "bad",
    "byzantine": "bad",
    "partition": "warn",
    "freeze": "warn",
    "command": "accent",
    "timer": "dim",
}

UNKNOWN = "·"
"""The glyph of an event kind that is not in `EVENT`."""
LOST = "✕"
PAST_DROP = "∅"
"""Marks a message that was dropped by a fault that has ended."""
DOT = "•"
PARTITION = "╎"
CURSOR = "▸"
YES = "✓"
NO = "✗"
DIFFERS = "≠"
EQUAL = "="
PLAY = "▶"
PAUSE = "‖"
WAITING = "◌"
FINISHED = "■"
DURABLE = "◆"
ELLIPSIS = "…"
OMITTED = "⋯"
OPEN = "▾"
CLOSED = "▸"
PROGRESS_DONE = "▓"
PROGRESS_REMAINING = "░"
BAR_FILLED = "▇"
BAR_EMPTY = "▁"
CROWN = "♛"
VOTE = "●"
NO_DATA = "·"
SUSPECT = "?"
THEORY_LINE = "┈┈"
SELF_SENT = "↻"
ARROW = ("▶", "◀")
"""The arrowheads of a delivered message, pointing right and left."""
ARROW_MOVING = ("▹", "◃")
ARROW_HELD = ("▷", "◁")
POSITION = "▌"
PAST = "━"
FUTURE = "─"
COMMAND = "›"


def member(health: Health, tone: Tone) -> str:
    """Return the glyph of an agent inside a cluster: its tone while it is up, otherwise its health."""
    return MEMBER[tone] if health == Health.UP else HEALTH[health]


def shade(share: float) -> str:
    """Return the shade for a `share` from 0 to 1. Only 0 is `·`, and only 1 is `█`."""
    if share <= 0:
        return SHADES[0]
    if share >= 1:
        return SHADES[4]
    return SHADES[1 + min(2, int(share * 3))]


def event_glyph(kind: str) -> str:
    """Return the glyph of an event kind in the log."""
    return EVENT.get(kind, UNKNOWN)
