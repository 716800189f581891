"""Draw the rules of an election side by side, each as a chart with a bar for every candidate."""

from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import Election, RuleRow
from widgets.kit.glyphs import CURSOR, OMITTED
from widgets.kit.text import Line, cells, clean, clip, clip_lines, fit, wrap
from widgets.kit.viewport import Hotspot, Picture

MIN_WIDTH = 23
_MAX_NAME_WIDTH = 14
_MAX_BAR_WIDTH = 40
_BAR = "▆"
WINS = " wins"


def draw_rule(part: Election, rule: RuleRow, width: int, height: int) -> Picture:
    """Draw the name of `rule`, how it counts, and the bars of the best candidates that fit."""
    name = clean(rule.name)
    heading: Line = [(f"{CURSOR} {name}", "accent!") if rule.is_binding else (name, "title!")]
    heading.append((f"  {clean(rule.note)}", "dim"))
    about_height = max([len(wrap(clean(other.about), width)) for other in part.rules])  # so that the bars line up
    about_height = max(0, min(about_height, height - 1 - min(len(part.candidates), 4)))
    about = clip_lines(wrap(clean(rule.about), width), about_height, width) if about_height else ()
    lines: list[Line] = [heading, *[[(text, "dim")] for text in (*about, *[""] * (about_height - len(about)))]]
    room = height - len(lines)
    ranked = sorted(range(len(part.candidates)), key=lambda index: (index != rule.winner, -rule.scores[index]))
    shown = sorted(ranked if len(ranked) <= room else ranked[: max(1, room - 1)])
    gap: list[Line] = [[]] * (room >= 3 * len(shown))
    lines += [line for index in shown for line in (*gap, _bar(part, rule, index, width))]
    if len(shown) < len(ranked):
        lines.append([(f"{OMITTED} {len(ranked) - len(shown)} more", "dim")])
    return Picture(lines[:height], [Hotspot(0, 2 * rule.is_binding, cells(name), rule.name)])


def _bar(part: Election, rule: RuleRow, index: int, width: int) -> Line:
    """Draw a candidate's name, bar and score. Once the count is final, name the winner."""
    names = [clip(clean(name), _MAX_NAME_WIDTH) for name in part.candidates]
    if 3 * max(map(cells, names)) > width:
        names = [clean(mark) for mark in part.marks]
    name_width = max(map(cells, names))
    score_width = max([len(format_decimal(score)) for score in rule.scores])
    room = min(_MAX_BAR_WIDTH, width - name_width - score_width - len(f"  {WINS}"))
    score = rule.scores[index]
    length = max(round(room * score / (max(rule.full, *rule.scores) or 1)), score > 0)
    is_winner = index == rule.winner
    return [
        (f"{fit(names[index], name_width)} ", f"@{index}!"),
        (_BAR * length + " " * bool(length), f"@{index}"),
        (format_decimal(score), "title!" if is_winner else "plain"),
        (WINS if is_winner and part.is_final else "", "warn!"),
    ]
