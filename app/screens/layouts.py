"""Which panes are to be seen, and how large: a table of presets by the size of the terminal."""

from __future__ import annotations

from typing import Literal, NamedTuple

from engine.views.stage import StageHeight

AGENTS, MESSAGES, STAGE, METRICS, STORY = range(1, 6)
ROOMY, TALL = 160, 45  # columns from which all panes stand side by side, and rows from which some share a column
LEAST_COLUMN = 116  # columns from which a tall stage has a column of panes beside it
LEAST_BESIDE = 76  # columns in which a small terminal shows network and stage beside one another
LEAST_THREE = 100  # columns in which three panes can be read beside one another; a tour may leave fewer
COMPARED = 56  # the share of the metrics in their row, where they are those of two runs

SizeClass = Literal["small", "medium", "broad", "large"]
"""One pane at a time; agents and messages in one place; all panes in rows; all panes, some above others."""

Part = tuple[int, "int | Division"]
"""A share of the length that is divided, and what has it: a pane, or parts that lie across."""
Division = tuple[Part, ...]
"""Parts of the screen from top to bottom, their parts from left to right, and so on in turn."""


class Preset(NamedTuple):
    """A way to look at a run. `first` gets the focus; `gives_way` is the pane whose place one takes that is not among
    those shown when somebody goes to it."""

    about: str
    first: int = STAGE
    gives_way: int = MESSAGES
    has_banner: bool = False


PRESETS = {
    "overview": Preset("every pane that fits"),
    "hero": Preset("the stage alone, and the story below it", gives_way=STAGE),
    "messages": Preset("who tells whom", MESSAGES, AGENTS),
    "figures": Preset("all figures, and the stage below them", METRICS, STAGE),
    "lecture": Preset("a headline to be read from afar, and few panes", has_banner=True),
}
OVERVIEW = next(iter(PRESETS))

_AGENTS_AND_STORY: Division = ((50, AGENTS), (50, STORY))
_THREE_BELOW: Division = ((34, MESSAGES), (32, METRICS), (34, STORY))
_ALL_BELOW: Division = ((22, AGENTS), (25, MESSAGES), (31, METRICS), (22, STORY))
_HERO: Division = ((99, STAGE), (1, STORY))  # the story has as little as a pane can have
_MESSAGES: Division = ((1, ((68, MESSAGES), (32, _AGENTS_AND_STORY))),)
_FIGURES: Division = ((60, METRICS), (40, ((62, STAGE), (38, STORY))))
_TWO_BELOW: Division = ((56, STAGE), (44, ((46, MESSAGES), (54, ((56, METRICS), (44, STORY))))))
_LECTURE: Division = ((73, STAGE), (27, ((46, MESSAGES), (54, STORY))))
_LECTURE_BESIDE: Division = ((82, ((44, MESSAGES), (56, STAGE))), (18, STORY))

_ACROSS: dict[tuple[str, SizeClass], Division] = {
    ("overview", "medium"): ((70, STAGE), (30, _THREE_BELOW)),
    ("overview", "broad"): ((68, STAGE), (32, _ALL_BELOW)),
    ("overview", "large"): ((65, STAGE), (35, _ALL_BELOW)),
    ("hero", "medium"): _HERO,
    ("messages", "medium"): _MESSAGES,
    ("messages", "large"): ((1, ((58, MESSAGES), (42, ((50, STAGE), (50, ((42, AGENTS), (58, STORY))))))),),
    ("figures", "medium"): _FIGURES,
    ("lecture", "medium"): _LECTURE,
}
"""For a stage that wants the whole width. What a size does not have, the next smaller one has."""

_BESIDE: dict[tuple[str, SizeClass], Division] = {
    **_ACROSS,
    ("overview", "medium"): ((70, ((44, MESSAGES), (56, STAGE))), (30, ((58, METRICS), (42, STORY)))),
    ("overview", "broad"): ((70, ((17, AGENTS), (37, MESSAGES), (46, STAGE))), (30, ((64, METRICS), (36, STORY)))),
    ("overview", "large"): (
        (1, ((20, ((64, AGENTS), (36, STORY))), (35, MESSAGES), (45, ((62, STAGE), (38, METRICS))))),
    ),
    ("lecture", "medium"): _LECTURE_BESIDE,
}
"""For one that does not."""

_LOW: dict[tuple[str, SizeClass], Division] = {
    **_ACROSS,
    ("overview", "medium"): ((62, STAGE), (38, _THREE_BELOW)),
    ("overview", "large"): ((50, STAGE), (50, ((26, _AGENTS_AND_STORY), (32, MESSAGES), (42, METRICS)))),
}
"""For one that has no use for many lines."""

_HIGH: dict[tuple[str, SizeClass], Division] = {
    **_ACROSS,
    ("overview", "medium"): ((75, STAGE), (25, _THREE_BELOW)),
    ("overview", "broad"): ((75, STAGE), (25, _ALL_BELOW)),
    ("overview", "large"): ((70, STAGE), (30, _ALL_BELOW)),
}
"""For one that is the clearer the more lines it has, and needs the whole width as well."""

_TALL: dict[tuple[str, SizeClass], Division] = {
    **_ACROSS,
    ("overview", "medium"): ((1, ((67, STAGE), (33, ((36, MESSAGES), (36, METRICS), (28, STORY))))),),
}
"""For one that has a line for each of many agents."""


def size_class(width: int, height: int, *, small: bool) -> SizeClass:
    """The class of a terminal of this size; `small` is whether panes stand one at a time."""
    if small:
        return "small"
    return "medium" if width < ROOMY else "broad" if height < TALL else "large"


def plan(
    preset: str, size: SizeClass, width: int, *, wide: bool, current: int, guest: int, lines: StageHeight = "usual"
) -> Division:
    """Which panes are shown, and where. `current` is the pane that has the focus, `wide` whether the stage wants the
    whole width, `lines` how much of the height it can use, and `guest` the pane that was gone to last of
    those for which there is no place."""
    if size == "small":
        if preset == "hero" and current != STORY:
            return ((99, current), (1, STORY))
        if preset == OVERVIEW and not wide and width >= LEAST_BESIDE and current in (MESSAGES, STAGE):
            return ((1, ((44, MESSAGES), (56, STAGE))),)
        return ((1, current),)
    across = {"low": _LOW, "usual": _ACROSS, "high": _HIGH, "tall": _TALL if width >= LEAST_COLUMN else _ACROSS}[lines]
    table = across if wide else _BESIDE
    found = table.get((preset, size)) or table.get((preset, "broad")) or table[preset, "medium"]
    if preset == OVERVIEW and wide and width < LEAST_THREE:
        found = _TWO_BELOW
    return found if guest in panes(found) else _instead(found, PRESETS[preset].gives_way, guest)


def widened(division: Division) -> Division:
    """The same with room for a table of two runs' figures, where the metrics stand in a row below the stage."""
    below = division[-1][1]
    if division[0][1] != STAGE or isinstance(below, int):
        return division
    return (
        *division[:-1],
        (division[-1][0], tuple([(COMPARED if part == METRICS else share, part) for share, part in below])),
    )


def panes(division: Division) -> list[int]:
    """The numbers of the panes in it."""
    return [number for _, part in division for number in ([part] if isinstance(part, int) else panes(part))]


def path_to(division: Division, pane: int) -> str:
    """Which part of the division has the pane, which part of that one, and so on; a digit each."""
    for at, (_, part) in enumerate(division):
        if part == pane:
            return str(at)
        if not isinstance(part, int) and (rest := path_to(part, pane)):
            return f"{at}{rest}"
    return ""


def _instead(division: Division, pane: int, other: int) -> Division:
    """The same with another pane in the place of one."""
    return tuple(
        [
            (share, (other if part == pane else part) if isinstance(part, int) else _instead(part, pane, other))
            for share, part in division
        ]
    )
