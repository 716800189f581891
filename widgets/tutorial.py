"""The tutorial panel: a column beside the run, or a strip below it on a narrow terminal."""

from typing import NamedTuple

from engine.base.viewdata.tutorial import Choice, KeyHint, TutorialView
from widgets.kit.clickable import clickable
from widgets.kit.drawing import Drawing
from widgets.kit.frame import BOX
from widgets.kit.glyphs import NO, OMITTED, YES
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line, cells, clean, first_fitting, fit, fit_line, line_cells, wrap

PANEL_WIDTH = 36
STRIP_HEIGHT = 8
COMPACT_HEIGHT = 5
RULE = "━"
PAST_STEP, CURRENT_STEP, LATER_STEP = "●", "◉", "○"
STEP_LINK = "─"
FOOTER_KEY_STYLE = "accent!/accent~3"
STEP_KEY_STYLE = "accent!/reverse"
VERDICT_MARKS = {"right": (YES, "good"), "wrong": (NO, "bad"), "": ("", "plain")}
ANSWER_HINT = "Press a number to answer."
Block = list[Line]


class TutorialPane(Drawing):
    """Draws a `TutorialView` as a column, or as a strip if the pane is only a few rows high."""

    DEFAULT_CSS = "TutorialPane { background: $panel; }"

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._view: TutorialView | None = None
        self._footer_keys: tuple[KeyHint, ...] = ()
        self._lines: list[Line] | None = None

    def show(self, view: TutorialView, footer_keys: tuple[KeyHint, ...]) -> None:
        """Draw `view`, with the tutorial's own keys in the footer."""
        if (view, footer_keys) != (self._view, self._footer_keys):
            self._view = view
            self._footer_keys = footer_keys
            self._lines = None
            self.refresh()

    def clear_cache(self) -> None:
        """Drop the cached lines."""
        self._lines = None

    def draw_line(self, y: int) -> LeanStrip:
        width, height = self.size
        if self._view is None:
            return self.strip([], width)
        if self._lines is None:
            layout = lay_out_panel if height > STRIP_HEIGHT else lay_out_strip
            self._lines = layout(self._view, self._footer_keys, width, height)
        return self.strip(self._lines[y] if y < len(self._lines) else [], width)


def lay_out_panel(view: TutorialView, footer_keys: tuple[KeyHint, ...], width: int, height: int) -> list[Line]:
    """Lay out `view` as a column in a box, with the present step first and the earlier results below it, newest first.

    If it is too long, earlier results are dropped first, then later steps.
    """
    inner, rows = width - 4, height - 2
    header = _paragraph(view.title, "title!", inner)
    if view.is_step_complete:
        current = [*_intro_lines(view, inner), *_question_lines(view, inner), *_main_text(view, inner)]
    else:
        current = [*_main_text(view, inner), *_question_lines(view, inner), *_progress_bar(view, inner)]
    if view.notice:
        current.append(_paragraph(view.notice, "warn", inner))
    footer = _wrap_key_hints(footer_keys, inner + 2, FOOTER_KEY_STYLE)

    free_rows = rows - sum(len(block) + 1 for block in (header, *current, footer))
    results = _earlier_result_lines(view, inner, free_rows - 1)
    free_rows -= len(results) + bool(results)

    body = _join_with_blank_lines([header, *current, results])
    bottom = [*_later_step_lines(view, inner, free_rows), *footer]
    gap: Block = [[]] * max(0, rows - len(body) - len(bottom))
    left, right = (f"{BOX.left} ", "accent"), (f" {BOX.right}", "accent")
    lines = [[left, *fit_line(line, inner), right] for line in [*body, *gap, *bottom][:rows]]
    return [_top_of_box(view, width), *lines, BOX.bottom(width, "accent")]


def _top_of_box(view: TutorialView, width: int) -> Line:
    """Return the first line of the panel's box, with the steps, and their count if it fits."""
    start: Line = [(f"{BOX.top_left} ", "accent"), *_step_track(view), (" ", "plain")]
    end: Line = [(f" {_step_counter(view)} ", "dim"), (BOX.dash, "accent")]
    if line_cells(start) + line_cells(end) >= width:
        end = []
    dashes = BOX.dash * (width - 1 - line_cells(start) - line_cells(end))
    return [*fit_line([*start, (dashes, "accent"), *end], width - 1), (BOX.top_right, "accent")]


def _earlier_result_lines(view: TutorialView, width: int, rows: int) -> Block:
    """List the results of the latest steps that fit into `rows` lines, newest first."""
    results = [_wrap_after_mark(YES, "good", text, "dim", width) for text in reversed(view.earlier_results)]
    while results and 1 + sum(map(len, results)) > rows:
        results.pop()
    return [[("Earlier steps", "faint")], *_join_blocks(results)] if results else []


def _later_step_lines(view: TutorialView, width: int, rows: int) -> Block:
    """List the later steps in at most `rows` lines, followed by a blank line."""
    if not view.later_goals or rows <= 2:
        return []
    lines = [_wrap_after_mark(LATER_STEP, "faint", goal, "dim", width)[0] for goal in view.later_goals]
    if len(lines) > rows - 2:
        lines[rows - 3 :] = [[(f"{OMITTED} {len(lines) - rows + 3} more", "dim")]]
    return [[("Next steps", "faint")], *lines, []]


class _Columns(NamedTuple):
    left_width: int
    left: Block
    right: Block


def lay_out_strip(view: TutorialView, footer_keys: tuple[KeyHint, ...], width: int, height: int) -> list[Line]:
    """Lay out `view` in a few rows: the text on the left, the question or the progress bar on the right.

    Below `STRIP_HEIGHT` rows, the footer keys move into the title row.
    """
    is_compact = height < STRIP_HEIGHT
    footer = _key_hints(footer_keys, FOOTER_KEY_STYLE)
    trailer: Line = footer if is_compact else [(_step_counter(view), "dim")]
    header: Line = [(" ", "plain"), *_step_track(view), (" ", "plain")]
    title_width = max(0, width - 1 - line_cells(header) - line_cells(trailer))
    titles = [(view.notice, "warn!")] if view.notice else []
    titles += [(clean(view.title), "title!"), (_step_counter(view), "title!")]
    title, style = first_fitting([[title] for title in titles], title_width, [("", "plain")])[0]
    header += [(fit(title, title_width), style), *trailer]

    rows = height - 1 if is_compact else height - 3
    left_width, left, right = _split_columns(view, width, rows)
    body: Block = []
    for row in range(rows):
        left_line = left[row] if row < len(left) else []
        right_line = right[row] if row < len(right) else []
        padding = " " * (left_width + 2 - line_cells(left_line))
        body.append([(" ", "plain"), *left_line, (padding, "plain"), *right_line])
    if is_compact:
        return [header, *body]
    return [[(RULE * width, "accent")], header, *body, [(" ", "plain"), *footer]]


def _split_columns(view: TutorialView, width: int, rows: int) -> _Columns:
    """Split the strip into two columns. A question gets the share of the width that lets both fit in `rows`."""
    if not view.question or view.problem:
        bar = _join_blocks(_progress_bar(view, width // 3))
        left_width = width - width // 3 - 4 if bar else width - 3
        lead_in = _join_blocks(_intro_lines(view, left_width))
        text = _compact_text(view, left_width, rows)
        return _Columns(left_width, lead_in + text if len(lead_in + text) <= rows else text, bar)
    min_right = width // 3
    if _is_unanswered(view):  # The answers must not be truncated.
        min_right = min(max(cells(choice.text) for choice in view.choices) + 5, width * 2 // 3)
    candidates = []
    for share in (width // 2 - 3, min_right, width * 2 // 5, width * 3 // 5):
        right_width = max(min_right, share)
        left_width = width - right_width - 4
        left = _compact_text(view, left_width, rows)
        candidates.append(_Columns(left_width, left, _compact_question(view, right_width, rows)))
    best = min(candidates, key=lambda columns: max(rows, len(columns.left), len(columns.right)))
    if _is_unanswered(view) and len(best.right) > rows:  # Showing every answer matters more than the instruction.
        left = [
            *_paragraph(view.question, "accent!", best.left_width),
            *_paragraph(view.text, "title", best.left_width),
        ]
        return _Columns(best.left_width, left, best.right[-len(view.choices) :])
    return best


def _compact_text(view: TutorialView, width: int, rows: int) -> Block:
    """Return the step's text and keys. If they exceed `rows`, the keys share the last line of the text."""
    lines = _join_blocks(_main_text(view, width))
    if len(lines) > rows and view.keys and line_cells(lines[-2]) + 2 + line_cells(lines[-1]) <= width:
        lines[-2:] = [[*lines[-2], ("  ", "plain"), *lines[-1]]]
    return lines


def _compact_question(view: TutorialView, width: int, rows: int) -> Block:
    """Return the question with its hint or progress bar, shortened if it exceeds `rows`."""
    question, *extras = [*_question_lines(view, width), *_progress_bar(view, width)]
    lines = [*question, *_join_blocks(extras)]
    if len(lines) <= rows:
        return lines
    if _is_unanswered(view):
        return question
    answers = [
        _answer_line(number, choice, width)
        for number, choice in enumerate(view.choices, 1)
        if choice.is_chosen or choice.verdict == "right"
    ]
    return [*answers, *_join_blocks(extras)]


def _intro_lines(view: TutorialView, width: int) -> list[Block]:
    """Return the text above the main text: the instruction of a completed step, or the last result at the end."""
    if view.is_finished:
        return [_wrap_after_mark(YES, "good", text, "dim", width) for text in view.earlier_results[-1:]]
    return [_paragraph(view.instruction, "plain", width)] if view.instruction else []


def _main_text(view: TutorialView, width: int) -> list[Block]:
    """Return the step's instruction, explanation or problem, and its keys."""
    if view.is_finished:
        blocks = [_paragraph("Tutorial complete.", "good!", width)]
        if view.keys:
            blocks.append(_wrap_key_hints(view.keys, width + 2, STEP_KEY_STYLE))
        return [*blocks, _paragraph(view.next_suggestion, "plain", width)] if view.next_suggestion else blocks
    if view.problem:
        text = _wrap_after_mark(NO, "bad!", view.problem, "title", width)
    elif view.is_step_complete:
        text = _wrap_after_mark(YES, "good!", view.text, "title", width)
    else:
        text = _paragraph(view.text, "title", width)
    return [text, _wrap_key_hints(view.keys, width + 2, STEP_KEY_STYLE)] if view.keys else [text]


def _question_lines(view: TutorialView, width: int) -> list[Block]:
    if not view.question or view.problem:
        return []
    answers = [_answer_line(number, choice, width) for number, choice in enumerate(view.choices, 1)]
    hint = [_paragraph(ANSWER_HINT, "dim", width)] if _is_unanswered(view) else []
    return [[*_paragraph(view.question, "accent!", width), *answers], *hint]


def _is_unanswered(view: TutorialView) -> bool:
    return bool(view.question) and not view.is_step_complete and not any(choice.is_chosen for choice in view.choices)


def _answer_line(number: int, choice: Choice, width: int) -> Line:
    mark, style = VERDICT_MARKS[choice.verdict]
    has_room = cells(choice.text) + cells(mark) + 10 <= width
    you = " you " if choice.is_chosen and has_room else ""
    key_style = "chosen!/reverse" if choice.is_chosen else FOOTER_KEY_STYLE
    text_style = "chosen" if choice.is_chosen and not choice.verdict else style
    text = fit(clean(choice.text), width - 5 - cells(you + mark))
    line = [(f" {number} ", key_style), (" ", "plain"), (text, text_style), (you, "chosen"), (mark, style)]
    return clickable(str(number), line)


def _progress_bar(view: TutorialView, width: int) -> list[Block]:
    """Return the step's goal and how much of its condition is met."""
    if not view.target or view.is_step_complete or _is_unanswered(view):
        return []
    if view.target > 1:
        amount = f" {view.progress:,.0f} of {view.target:,.0f}"
    else:
        amount = f" {view.progress:.0%}" if view.progress else " not yet"
    length = max(4, width - cells(amount))
    filled = round(length * min(1.0, view.progress / view.target))
    goal: Line = [("◌ ", "accent"), (clean(view.goal), "dim")]
    bar: Line = [("█" * filled, "accent"), ("░" * (length - filled), "faint"), (amount, "plain")]
    return [[goal, bar]]


def _step_counter(view: TutorialView) -> str:
    return f"{view.number} of {view.step_count}"


def _step_track(view: TutorialView) -> Line:
    """Return one glyph per step, joined by lines."""
    current = view.number - 1 + view.is_finished
    track: Line = []
    for index in range(view.step_count):
        if index < current:
            track += [(PAST_STEP, "good"), (STEP_LINK, "good")]
        elif index == current:
            track += [(CURRENT_STEP, "accent"), (STEP_LINK, "faint")]
        else:
            track += [(LATER_STEP, "faint"), (STEP_LINK, "faint")]
    return track[:-1]


def _paragraph(text: str, style: str, width: int) -> Block:
    return [[(line, style)] for line in wrap(clean(text), width)]


def _wrap_after_mark(mark: str, mark_style: str, text: str, style: str, width: int) -> Block:
    """Wrap `text` with a hanging indent after `mark`."""
    lines = wrap(clean(text), width - 2)
    return [[("  " if index else f"{mark} ", mark_style), (line, style)] for index, line in enumerate(lines)]


def _key_hints(keys: tuple[KeyHint, ...], style: str) -> Line:
    return [span for key, label in keys for span in clickable(key, [(f" {key} ", style), (f" {label}  ", "plain")])]


def _wrap_key_hints(keys: tuple[KeyHint, ...], width: int, style: str) -> Block:
    """Lay out `keys` on as many lines of `width` cells as they need, counting the spaces after each label."""
    lines: Block = [[]]
    for hint in keys:
        spans = _key_hints((hint,), style)
        if lines[-1] and line_cells(lines[-1]) + line_cells(spans) > width:
            lines.append([])
        lines[-1] += spans
    return lines


def _join_blocks(blocks: list[Block]) -> Block:
    return [line for block in blocks for line in block]


def _join_with_blank_lines(blocks: list[Block]) -> Block:
    """Join the non-empty `blocks` with a blank line between them."""
    lines: Block = []
    for block in filter(None, blocks):
        lines += [[]] * bool(lines) + block
    return lines
