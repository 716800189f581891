"""The network view of the Messages pane, drawn without the application."""

import re
from itertools import takewhile
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkNode, NetworkView
from engine.base.viewdata.passages import DeliveryFaults, Passage
from engine.runtime.topology.topology import make_topology
from engine.views.frame_inputs import FrameInputs
from engine.views.placement.layout import make_layout
from engine.views.placement.partition_layout import partitioned_layout
from tests.support.views import traffic_of
from widgets.messages.flow.diagram import FlowDiagram
from widgets.messages.traffic.composition import Composition
from widgets.messages.traffic.playback import Playback

PANE_SIZES = {(120, 40): (35, 9), (80, 24): (26, 6), (200, 55): (68, 13)}
"""The smallest size of the view in the default layout, for each size of the terminal."""
ZOOMED = FrameInputs(is_zoomed=True)
MS = 1_000
DEFAULT_SPEED = object()  # None is max speed
_RIGHTWARD = re.compile("├ (?P<label>[^─●]+) (?P<track>[─●]+)(?P<mark>[^─●]*)▶│")
_LEFTWARD = re.compile("│◀(?P<mark>[^─●]*)(?P<track>[─●]+) (?P<label>[^─●]+) ┤")
_ROW = re.compile(
    r"((?P<roles>\S.*? → .+?)  +)?(?P<label>.+?) +(?P<history>(new *)?[·×▁-▇]*)"
    r" +(?P<amount>[\d.]+(k?/[sh])?|stopped)( +(?P<share>\S+ (lost|held)))?"
)


def message(number, source, target, kind="inv", *, at=0, took=10, fate="arrived", cause=None):
    index = 0 if fate == "moving" else 100 + number
    return Passage(
        at * MS, (at + took) * MS, source, target, kind, fate, index, number if cause is None else cause, number
    )


def broadcast(first, source, targets, kind="inv", **options):
    options = {"cause": first, **options}
    return [message(first + at, source, target, kind, **options) for at, target in enumerate(targets)]


def network(*messages, agents=8, now=1_000, down=(), sides=None, changed_at=0, **fields):
    layout = make_layout(make_topology("mesh", agents, 1), 1)
    names = [f"miner-{agent + 1}" for agent in range(agents)]
    nodes = [NetworkNode(at, name, Health.CRASHED if at in down else Health.UP) for at, name in enumerate(names)]
    return NetworkView(
        partitioned_layout(layout, sides, 2) if sides else layout,
        tuple(nodes),
        names,
        now * MS,
        moving=tuple(one for one in messages if not one.index),
        founders=agents,
        **traffic_of(messages, agents),
        faults=DeliveryFaults(changed_at * MS, changed_at * MS or NEVER, down=frozenset(down)),
        **fields,
    )


def texts(lines):
    return ["".join(text for text, _ in line).rstrip() for line in lines]


def drawn_lines(view, size, *, is_paused=False, speed=DEFAULT_SPEED):
    """Return the text of the zoomed view with its trails, by default while it plays at the scenario's speed."""
    playback = Playback(view.default_speed if speed is DEFAULT_SPEED else speed, not is_paused)
    return texts(Composition(view, *size).lines(view, None, playback))


def still_lines(view, size, *, selected=None, is_paused=True):
    """Return the text of the zoomed view without animations, which has no trails and no picture."""
    playback = Playback(view.default_speed, not is_paused, lists_selected=selected is not None)
    return texts(Composition(view, *size, is_still=True).lines(view, selected, playback))


def diagram_lines(view, size, *, is_paused=True, selected=None):
    """Return the text of the default view, by default while the run is paused."""
    playback = Playback(view.default_speed, not is_paused, lists_selected=selected is not None)
    return texts(FlowDiagram(*size).lines(view, selected, playback))


class ArrowText(NamedTuple):
    senders: str  # as the heading names them
    receivers: str
    label: str
    mark: str
    dots: int


def arrow_rows(lines):
    """Return the parts of each arrow among the drawn `lines` of a diagram."""
    rows, heading = [], []
    for line, following in zip(lines, [*lines[1:], ""], strict=True):
        if match := _RIGHTWARD.fullmatch(line) or _LEFTWARD.fullmatch(line):
            ends = heading if line.startswith("├") else heading[::-1]
            rows.append(ArrowText(*ends, match["label"], match["mark"].strip(), match["track"].count("●")))
        elif following.startswith(("├", "│")):
            heading = re.split("  +", line)
    return rows


def below_arrows(lines):
    """Return the lines of a diagram after its last arrow."""
    return lines[max(y for y, line in enumerate(lines) if line.startswith(("├", "│"))) + 1 :]


class RowText(NamedTuple):
    roles: tuple[str, ...]  # the senders and the receivers, if the table names them
    label: str
    history: str
    amount: str
    share: str


def table_rows(lines):
    """Return the parts of each row of the table among drawn `lines`, including the total and the others."""
    rows = []
    for line in takewhile(lambda line: not line.startswith("─"), lines):
        if match := _ROW.fullmatch(line):
            roles = match["roles"].split(" → ") if match["roles"] else ()
            rows.append(RowText(tuple(roles), match["label"], match["history"], match["amount"], match["share"] or ""))
        elif line.split() != ["delivered", "sent"]:
            break
    return rows


def lane_rows(lines):
    """Return the rows of single lanes."""
    return [row for row in table_rows(lines) if not re.search(r"^total$|\d+ other", row.label)]


def loss_sentence(lines):
    """Return the sentence about lost or held messages, or an empty string."""
    return next((line for line in lines if re.match(r"(all|<?\d+%|\d+ of \d+) .*(lost|held)", line)), "")


def ended_messages(view):
    """Return the messages of all lanes that were delivered, dropped or held."""
    return [message for lane in view.lanes for message in lane.ended]
