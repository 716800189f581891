"""Place the rows and the columns of a phase diagram. They depend on its size, and not on its messages or votes."""

from itertools import accumulate, pairwise
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.main_view.phase_diagram import PhaseColumn, PhaseDiagram
from widgets.kit.text import cells

MAX_SQUARES = 5  # more votes are counted in digits
_MAX_LANE_STEP = 4
_MIN_ROLE_CELLS = len("crashed")
_SIGN_CELLS = len(" ♛✕ ")
_MIN_NAME_CELLS = len("c-1")
_MIN_LOG_CELLS = 24
_MAX_TIMER_CELLS_WITHOUT_WORDS = 6
_FIXED_ROWS = 2  # the heading, and the titles of the phases


class Detail(NamedTuple):
    """How much a diagram shows. `pitch` is the cells for each sender's arrows, and `title` selects their wording."""

    pitch: int
    has_roles: bool
    has_words: bool
    title: int = 0


_DETAILS = (
    Detail(4, has_roles=True, has_words=True),
    Detail(3, has_roles=True, has_words=True),
    Detail(2, has_roles=True, has_words=True),
    Detail(2, has_roles=True, has_words=False),
    Detail(2, has_roles=False, has_words=False),
    Detail(2, has_roles=False, has_words=False, title=1),
    Detail(2, has_roles=False, has_words=False, title=2),
)


class Columns(NamedTuple):
    """The `detail` that fits, the width of the lanes' names, and the left edge and the width of each phase."""

    detail: Detail
    gutter: int
    lefts: list[int]
    widths: list[int]


class Rows(NamedTuple):
    """The row of each lane by its agent, of each wall of a partition, and of each optional line that fits."""

    titles: int
    rules: int | None
    lanes: dict[int, int]
    walls: list[int]
    times: int | None
    footer: int | None


def title_of(phase: PhaseColumn, detail: Detail) -> str:
    """Return the heading of `phase` at this `detail`."""
    return phase.titles[min(detail.title, len(phase.titles) - 1)]


def arrows_width(phase: PhaseColumn, detail: Detail) -> int:
    """Return the cells that the arrows of `phase` take. A phase of timers or logs has none."""
    has_arrows = not phase.has_logs and not phase.is_wait
    return max(1, len(phase.senders)) * detail.pitch if has_arrows else 0


def _phase_width(phase: PhaseColumn, detail: Detail) -> int:
    votes = 0 if not phase.need else phase.need if phase.need <= MAX_SQUARES else len(f"{phase.need}/{phase.need}")
    if phase.has_logs:
        states = _MIN_LOG_CELLS
    elif detail.has_words:
        states = (votes and votes + 1) + phase.word_width + 1
    else:
        signs = votes + bool(phase.word_width) * phase.sign_width
        states = max(signs, _MAX_TIMER_CELLS_WITHOUT_WORDS) if phase.is_wait else signs
    rule = cells(phase.rules[-1]) if phase.rules and detail.has_words else 0
    return max(cells(title_of(phase, detail)) + 2 * detail.has_words, rule, arrows_width(phase, detail) + states)


def _gutter(diagram: PhaseDiagram, detail: Detail) -> int:
    names = max(_MIN_NAME_CELLS, *[cells(lane.name) for lane in diagram.lanes])
    if not detail.has_roles:
        return names + _SIGN_CELLS - 1
    label = max(names + _MIN_ROLE_CELLS, *[cells(lane.name + lane.role) for lane in diagram.lanes])
    return label + len(" ♛ ") if any(lane.leads for lane in diagram.lanes) else label + 2


def min_width(diagram: PhaseDiagram, detail: Detail = _DETAILS[-1]) -> int:
    """Return the cells that `diagram` needs at this `detail`."""
    return _gutter(diagram, detail) + sum([_phase_width(phase, detail) + 1 for phase in diagram.phases]) - 1


def narrowed(diagram: PhaseDiagram, width: int) -> PhaseDiagram:
    """Return `diagram` with a column of its `latest` marks in place of all marks, if that helps it to fit `width`."""
    if not diagram.latest or min_width(diagram) <= width:
        return diagram
    phases = [
        replace(one, states=tuple([replace(s, sign="") for s in one.states]), sign_width=0) for one in diagram.phases
    ]
    longest = max([cells(state.sign) for state in diagram.latest])
    latest = PhaseColumn(("STATE",), states=diagram.latest, word_width=longest + 1, is_wait=True, sign_width=longest)
    return min(diagram, replace(diagram, phases=(*phases, latest)), key=min_width)


def plan_columns(diagram: PhaseDiagram, width: int) -> Columns:
    """Return the columns with the most detail that fits. The spare cells go to the logs, or else to all phases."""
    detail = next((one for one in _DETAILS if min_width(diagram, one) <= width), _DETAILS[-1])
    spare = max(0, width - min_width(diagram, detail))
    widths = [_phase_width(phase, detail) for phase in diagram.phases]
    if diagram.phases[-1].has_logs:
        widths[-1] += spare
    else:
        widths = [one + (spare + index) // len(widths) for index, one in enumerate(widths)]
    gutter = _gutter(diagram, detail)
    return Columns(detail, gutter, list(accumulate([one + 1 for one in widths[:-1]], initial=gutter)), widths)


def _wall_count(diagram: PhaseDiagram) -> int:
    return sum([upper.side != lower.side for upper, lower in pairwise(diagram.lanes)])


def min_height(diagram: PhaseDiagram) -> int:
    """Return the rows that `diagram` needs."""
    return _FIXED_ROWS + len(diagram.lanes) + _wall_count(diagram)


def plan_rows(diagram: PhaseDiagram, height: int) -> Rows:
    """Return the rows. Spare ones go to the footer, the rules, the times, the gaps between lanes, and to margins."""
    spare = height - min_height(diagram)
    has_footer, has_rules, has_times = spare >= 1, spare >= 2, spare >= 3
    room = height - _FIXED_ROWS - has_footer - has_rules - has_times - 1
    walls_below = [upper.side != lower.side for upper, lower in pairwise(diagram.lanes)]
    step = max(1, min(_MAX_LANE_STEP, room // max(1, len(walls_below))))
    gaps = [max(step, 1 + has_wall) for has_wall in walls_below]
    margins = room - sum(gaps)
    titles = 1 + (margins >= 2)
    ys = list(accumulate(gaps, initial=titles + 1 + has_rules + (margins >= 3)))
    return Rows(
        titles=titles,
        rules=titles + 1 if has_rules else None,
        lanes={lane.id: y for lane, y in zip(diagram.lanes, ys, strict=True)},
        walls=[y + (gap + 1) // 2 for y, gap, has_wall in zip(ys, gaps, walls_below, strict=False) if has_wall],
        times=ys[-1] + 1 if has_times else None,
        footer=height - 1 if has_footer else None,
    )
