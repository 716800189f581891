"""The options of an export, and their validation."""

import re
from pathlib import Path
from typing import NamedTuple

from app.runs.export.screen_view import ScreenView
from app.runs.recordings.format import split_branch_suffix
from app.runs.rewinding.branches import DigestMark
from engine.base.duration import format_duration
from engine.base.errors import SwarmscopeError

FORMATS = {
    "shiviz": ".log",
    "csv": ".csv",
    "png": ".png",
    "svg": ".svg",
    "cast": ".cast",
    "gif": ".gif",
    "jsonl": ".jsonl",
    "mermaid": ".mmd",
    "plantuml": ".puml",
    "perfetto": ".pftrace",
    "exercise": ".exercise",
}
"""The file suffix of each format."""

STILL_FORMATS = ("png", "svg")
ANIMATION_FORMATS = ("cast", "gif")
SCREEN_FORMATS = (*STILL_FORMATS, *ANIMATION_FORMATS)
DIAGRAM_FORMATS = ("mermaid", "plantuml")
SINGLE_RUN_FORMATS = {
    "shiviz": "a ShiViz log",
    "jsonl": "an event log",
    "mermaid": "a sequence diagram",
    "plantuml": "a sequence diagram",
    "perfetto": "a Perfetto trace",
    "exercise": "an exercise",
}
"""The formats that hold only one side of a side-by-side run, with their names in messages."""

ALL_BRANCHES = "all"
PANES = ("main", "agents", "messages", "metrics", "events")
PANE_NAMES = dict(zip(PANES, ("the main view", "Agents", "Messages", "Metrics", "Events"), strict=True))
ALL_PANES = "all"
MIN_SIZE = (60, 18)  # columns and rows
MAX_SIZE = (400, 200)
MAX_FRAMES = 6_000
MAX_ROWS = 100_000
MIN_SPEED = 1e-6
MAX_SPEED = 1e6
DEFAULT_FPS = 10
DEFAULT_SIZE = (120, 40)

_SCREEN_OPTIONS = frozenset({"pane", "view", "size", "speed", "theme", "screen"})
_STILL_OPTIONS = _SCREEN_OPTIONS | {"at"}
_ANIMATION_OPTIONS = _SCREEN_OPTIONS | {"since", "until", "fps"}
_DIAGRAM_OPTIONS = frozenset({"since", "until", "why", "events"})
_SUPPORTED_OPTIONS = {
    "shiviz": frozenset({"since", "until", "branches"}),
    "csv": frozenset({"since", "until", "every"}),
    "png": _STILL_OPTIONS,
    "svg": _STILL_OPTIONS,
    "cast": _ANIMATION_OPTIONS,
    "gif": _ANIMATION_OPTIONS,
    "jsonl": frozenset({"since", "until"}),
    "mermaid": _DIAGRAM_OPTIONS,
    "plantuml": _DIAGRAM_OPTIONS,
    "perfetto": frozenset({"since", "until"}),
    "exercise": frozenset({"until"}),
}
_IMAGE_SUFFIXES = (".png", ".svg", ".gif", ".jpg", ".jpeg", ".webp", ".pdf")  # Programs open a file by these.


class ExportError(SwarmscopeError):
    """An export has invalid options or cannot be written."""


class ExportRequest(NamedTuple):
    """The options of an export. Times are µs of virtual time, and None selects the format's default."""

    format: str
    out: str
    since: int | None = None
    until: int | None = None
    at: int | None = None
    every: int | None = None
    pane: str | None = None
    view: str | None = None
    size: tuple[int, int] | None = None
    fps: int | None = None
    speed: float | None = None
    branches: tuple[int, ...] | None = None
    why: str | None = None
    events: tuple[int, ...] | None = None  # the exact events of a causal trace that the screen shows
    theme: str | None = None
    screen: ScreenView | None = None  # what the live screen shows, if it has started the export

    def check(self, end: DigestMark) -> None:
        """Raise ExportError if an option does not fit the format or a run that ends at `end`."""
        self._check_suffix()
        supported = _SUPPORTED_OPTIONS[self.format]
        for field in self._fields[2:]:
            if getattr(self, field) is not None and field not in supported:
                raise ExportError(self._unsupported_message(field))
        for field in ("since", "until", "at"):
            moment = getattr(self, field)
            if moment is not None and moment > end.now:
                raise ExportError(
                    f"{_flag_name(field)} {format_duration(moment)} is past the end of the recording, which is at "
                    f"{format_duration(end.now)}"
                )
        since, until = self.time_span(end)
        if self.since is not None and since > until:
            raise ExportError("--from is later than --until; choose an earlier start time")
        if self.why is not None and self.since is not None:
            raise ExportError("--from does not apply to --why, because a trace has its own start; remove it")
        if self.view is not None and self.pane not in (None, ALL_PANES, "messages"):
            raise ExportError(f"--view applies to the Messages pane; remove it when using --pane {self.pane}")
        if self.every == 0:
            raise ExportError("--every must be greater than 0; use an interval such as --every 500ms")
        if self.every is not None and (rows := (until - since) // self.every + 1) > MAX_ROWS:
            raise ExportError(
                f"{rows:,} rows exceed the limit of {MAX_ROWS:,}; increase --every or shorten the time span"
            )
        if self.speed is not None and not MIN_SPEED <= self.speed <= MAX_SPEED:
            raise ExportError(
                f"an animation needs a speed of {MIN_SPEED:g} to {MAX_SPEED:,.0f} virtual seconds per second, "
                "such as --speed 4"
            )

    def _check_suffix(self) -> None:
        suffix, own = Path(self.out).suffix.lower(), FORMATS[self.format]
        if suffix != own and suffix in _IMAGE_SUFFIXES:
            other = f", or use --to {suffix[1:]}" if suffix in FORMATS.values() else ""
            raise ExportError(f"--to {self.format} cannot write a {suffix} file; end the name with {own}{other}")

    def _unsupported_message(self, field: str) -> str:
        formats = ", ".join(name for name, supported in _SUPPORTED_OPTIONS.items() if field in supported)
        is_time_span_of_still = self.format in STILL_FORMATS and field in ("since", "until")
        reason = ": a screenshot shows a single moment" if is_time_span_of_still else ""
        return f"{_flag_name(field)} does not apply to --to {self.format}{reason}; use it with {formats}"

    def time_span(self, end: DigestMark) -> tuple[int, int]:
        """Return the start and end time (µs) of the export, for a run that ends at `end`."""
        until = end.now if self.until is None else self.until
        return self.since or 0, until


def _flag_name(field: str) -> str:
    return "--from" if field == "since" else f"--{field}"


def parse_size(text: str) -> tuple[int, int]:
    """Parse a size such as `120x40` into columns and rows. Raises ExportError."""
    match = re.fullmatch(r"([0-9]{1,3})[x×]([0-9]{1,3})", text.strip())
    size = (int(match[1]), int(match[2])) if match else (0, 0)
    if not (MIN_SIZE[0] <= size[0] <= MAX_SIZE[0] and MIN_SIZE[1] <= size[1] <= MAX_SIZE[1]):
        smallest, largest = (f"{width}x{height}" for width, height in (MIN_SIZE, MAX_SIZE))
        raise ExportError(f"{text!r} is not a valid size; write COLUMNSxROWS, from {smallest} to {largest}")
    return size


def parse_branches(text: str, count: int) -> tuple[int, ...]:
    """Parse `all` or a list such as `1,3`, for a recording with `count` branches. Raises ExportError."""
    known = {str(number): number for number in range(1, count + 1)}
    names = list(known) if text.strip().lower() == ALL_BRANCHES else [name.strip() for name in text.split(",")]
    if not known.keys() >= set(names):
        existing = "only branch 1" if count == 1 else f"the branches 1 to {count}"
        raise ExportError(
            f"--branches {text[:40]} is invalid: the recording has {existing}; write all, or a list such as 1,2"
        )
    return tuple(known[name] for name in dict.fromkeys(names))


def parse_events(text: str) -> tuple[int, ...]:
    """Parse a list of event numbers such as `4,17`. Raises ExportError."""
    if not re.fullmatch(r"[0-9]{1,18}(,[0-9]{1,18})*", text):
        raise ExportError(f"--events {text[:40]} is invalid; write a list of event numbers such as 4,17")
    return tuple(map(int, text.split(",")))


def default_output_path(file: str, format_name: str) -> str:
    """Return the default output path: the recording's name, its branch number unless that is 1, and the format's
    suffix.
    """
    name, number = split_branch_suffix(file)
    path = Path(name)
    stem = path.stem if number == 1 else f"{path.stem}-{number}"
    return str(path.with_name(stem + FORMATS[format_name]))


def view_with(focus: str | None, agent: str | None, metric: str | None) -> ScreenView | None:
    """Return the view with the focus on one of `PANES`, and a selected agent and metric. Return None without any."""
    if not (focus or agent or metric):
        return None
    number = PANES.index(focus) + 1 if focus else 0
    place = (number, number, False) if number else None
    return ScreenView(place, wants_summary=False if metric else None, agent=agent or "", metric=metric or "")
