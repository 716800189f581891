"""The status line of the lecture layout: a headline in four lines, with its numbers in large digits."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import zip_longest

from engine.base.viewdata.panes import Headline
from widgets.kit.clickable import clickable
from widgets.kit.numerals import large_number
from widgets.kit.text import Line, cells, clean, clip, line_cells, wrap

BAR = "▌"
HEIGHT = 4
TEXT_ROWS = 3  # the first line of the banner holds only the key hint
MAX_LARGE_NUMBERS = 3  # per sentence
GAP = "  "
TEXT_INK = "title!"
SUFFIX_SEPARATOR = " · "
"""The text after this separator is right-aligned."""

NUMBER = re.compile(r"(?<![\w.,/-])\d{1,3}(?:,\d{3})*(?:\.\d+)?(?=(?:ms|s|%)?(?:[\s.,;:)]|$))")
"""A quantity. Does not match part of a name, such as a-07, or an all-digit block hash, such as 2285."""
FRACTION = re.compile(rf"{NUMBER.pattern} of {NUMBER.pattern}")
TIME_PREFIX = re.compile(rf"^(at [\d.,]+s){SUFFIX_SEPARATOR}(.*)")  # the banner moves this to the right end
PARTITION_SEPARATOR = "|"  # in a headline, between the sides of a partition
LARGE_PARTITION = ("  ╱", " ╱ ", "╱  ")

Block = tuple[tuple[str, ...], str]
"""Lines of equal width, and their ink."""


def compose_banner(headline: Headline, key: str, label: str, width: int) -> list[Line]:
    """Return the four lines of the banner, each `width` cells wide.

    Use the longest text of `headline` that fits with large numbers, or else plain text. `key` and `label` form the key
    hint in the first line.
    """
    is_quiet = not headline.rank
    background = "" if is_quiet else f"/{headline.tone}~3"
    tone = "accent" if is_quiet else headline.tone
    texts = [clean(text) for text in headline.texts]
    texts = [TIME_PREFIX.sub(rf"\2{SUFFIX_SEPARATOR}\1", text) for text in texts]
    room = width - 4
    layouts = (layout for text in texts for layout in _large_number_layouts(text, tone, room))
    rows = next(layouts, None) or _plain_rows(texts, room)
    key_hint = [(f" {key}", f"accent!{background}"), (f" {label} ", f"plain{background}")] if key else []
    key_hint = clickable(key, key_hint) if line_cells(key_hint) <= room else []
    bar = (" " if is_quiet else BAR, f"{tone}{background}")
    first: Line = [bar, (" " * (width - 1 - line_cells(key_hint)), f"plain{background}"), *key_hint]
    lines = [first]
    for row in rows:
        line = [bar, (" ", f"plain{background}"), *[(text, f"{ink}{background}") for text, ink in row]]
        lines.append([*line, (" " * (width - line_cells(line)), f"plain{background}")])
    return lines


def _plain_rows(texts: list[str], width: int) -> list[Line]:
    """Return the longest of `texts` that fits, without large numbers."""
    text = next((text for text in texts if len(wrap(text, width)) < TEXT_ROWS), clip(texts[-1], width))
    lines = wrap(text, width)
    return [[(line, "title!")] for line in (*lines, *[""] * (TEXT_ROWS - len(lines)))]


def _large_number_layouts(text: str, tone: str, width: int) -> Iterator[list[Line]]:
    """Yield the layouts of `text` that fit in `width` cells, from the most large numbers to the fewest."""
    main, _, suffix = text.partition(SUFFIX_SEPARATOR)
    right = _split_into_blocks(suffix, MAX_LARGE_NUMBERS, tone)
    for max_numbers in range(MAX_LARGE_NUMBERS, -1, -1):
        left = _split_into_blocks(main, max_numbers, tone)
        free = width - sum(cells(lines[0]) + len(GAP) for lines, _ in (*left, *right))
        if free >= 0 and any(ink != TEXT_INK for _, ink in (*left, *right)):
            yield [
                [*_join_block_row(left, y), (" " * free, "plain"), *_join_block_row(right, y)] for y in range(TEXT_ROWS)
            ]


def _split_into_blocks(text: str, max_numbers: int, tone: str) -> list[Block]:
    """Split `text` into alternating blocks of words and of large numbers, at most `max_numbers` of the latter."""
    blocks = []
    start = 0
    numbers = _key_numbers(text)[:max_numbers]
    if numbers and FRACTION.match(text, numbers[-1][0]):  # do not enlarge only half of "3 of 4"
        numbers.pop()
    for begin, end in [*numbers, (len(text), len(text))]:
        words = text[start:begin].strip(" .")
        if words := words.lstrip(", ") or words:
            blocks.append((LARGE_PARTITION, "bad!") if words == PARTITION_SEPARATOR else _text_block(words))
        if begin < end:
            blocks.append((large_number(text[begin:end]), f"{tone}!"))
        start = end
    return blocks


def _key_numbers(text: str) -> list[tuple[int, int]]:
    """Return the spans of the numbers to enlarge. Among many numbers, prefer a fraction such as `3 of 4`."""
    spans = [match.span() for match in NUMBER.finditer(text)]
    fraction = FRACTION.search(text)
    if fraction is not None and len(spans) > len(FRACTION.findall(text)) + 1:
        return [span for span in spans if fraction.start() <= span[0] < fraction.end()]
    return spans


def _join_block_row(blocks: list[Block], y: int) -> Line:
    return [piece for lines, ink in blocks for piece in ((lines[y], ink), (GAP, "plain"))]


def _text_block(text: str) -> Block:
    """Wrap `text` into the narrowest block of two lines. A prefix that ends in a colon gets an extra line."""
    claim, colon, rest = text.partition(": ")
    head = (claim + ":",) if colon and rest else ()
    rest = rest if head else text
    width = max([cells(word) for word in rest.split()] + [cells(rest) // 2, *map(cells, head)])
    while len(head) + len(wrap(rest, width)) > TEXT_ROWS - (not head):
        width += 1
    lines = (*head, *wrap(rest, width))
    widest = max(map(cells, lines))
    padded = [line + " " * (widest - cells(line)) for line, _ in zip_longest(lines, range(TEXT_ROWS), fillvalue="")]
    return tuple(padded), TEXT_INK
