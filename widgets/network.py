"""The network drawing: agents where their layout puts them, and links while messages use them.

What stands still is drawn once: names, agents, the links of a sparse topology, the gaps that a partition tears. Over it
each frame puts the ways that messages have just gone, ever fainter, and the messages themselves; only lines that differ
from the last frame are drawn anew.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import compress, pairwise
from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.geometry import Size
from textual.message import Message
from textual.reactive import reactive

from engine.views.panes import Layout, MovingMessage, NetworkNode, NetworkView
from engine.views.passages import Passage
from engine.views.tone import Health
from widgets.kit import glyphs
from widgets.kit.canvas import BRAILLE, DOT_BITS
from widgets.kit.drawing import Drawing
from widgets.kit.motion import STOPS, distance, nearest_towards, progress
from widgets.kit.placing import Placing, Spot, candidates, name_text, place, shortened
from widgets.kit.strips import LeanStrip, Piece
from widgets.kit.text import cells, clean, fit
from widgets.kit.viewport import LIT
from widgets.traffic.waves import waves
from widgets.traffic.ways import HIDDEN, Dot, Way, Ways

_SPARSE = 2  # links an agent, up to which they are drawn also while nothing uses them
_TRAIL = 0.16  # of its way is each piece of the trail behind a message
_TRAILS, _SHORT = 100, 3  # with more messages on their way the trail of each is so many cells long
_GLOWING = 24  # ways that still glow in a crowd, where more would only be a haze
_NAMED_IN_COLOUR = 12  # with more agents only their marks have colours of their own
_COUNTED = 12  # with more agents in a circle their count stands in its centre
_NUMBERED = (0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8)  # parts of a way at which its number may stand, the best first
_EMPTY = NetworkView(
    layout=Layout(version=-1, positions={}, edges=(), edges_total=0),
    nodes=(),
    moving=(),
    moving_total=0,
    kinds=(),
    cuts=(),
    now=0,
)


class NetworkPane(Drawing, can_focus=True):
    """Draws a NetworkView. Keys: arrows choose an agent, enter inspects it. Mouse: agents, links, messages."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "choose('up')", "Up", show=False, id="network.up", tooltip="The nearest agent above"),
        Binding("down", "choose('down')", "Down", show=False, id="network.down", tooltip="The nearest agent below"),
        Binding("left", "choose('left')", "Left", show=False, id="network.left", tooltip="The nearest agent left"),
        Binding("right", "choose('right')", "Right", show=False, id="network.right", tooltip="The nearest agent right"),
        Binding("enter", "inspect", "Inspect", show=False, id="network.inspect", tooltip="Inspect the chosen agent"),
    ]

    class AgentClicked(Message):
        """An agent was clicked."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class Selected(Message):
        """Another agent was chosen, by a click or an arrow key."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class Inspect(Message):
        """Enter or a double click on an agent."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class LinkClicked(Message):
        """A link was clicked; `a` is the smaller id."""

        def __init__(self, a: int, b: int) -> None:
            super().__init__()
            self.a = a
            self.b = b

    class MessageClicked(Message):
        """A moving message was clicked."""

        def __init__(self, number: int) -> None:
            super().__init__()
            self.number = number

    selected: reactive[int | None] = reactive(None, repaint=False)
    """The id of the highlighted agent."""

    def __init__(self, *, name: str | None = None, id: str | None = None, classes: str | None = None) -> None:
        super().__init__(name=name, id=id, classes=classes)
        self._view = _EMPTY
        self._by_id: dict[int, NetworkNode] = {}
        self._stale = True
        self._forget_drawing()

    def _forget_drawing(self) -> None:
        self._placing = Placing({}, {}, (), {}, False)
        self._ways = Ways(self._view.layout, {}, (0, 0), (), ())
        # Cell by cell, row after row, and one more that is not shown:
        self._room = Size()
        self._texts: list[str] = []  # what stands still: characters,
        self._dots = bytearray()  # dots under them,
        self._ground: list[int] = []  # and the inks of both; 0 where nothing is
        self._covered: set[int] = set()  # where they stand: messages pass behind
        self._characters: list[str] = []  # the frame
        self._colours: list[int] = []
        self._side_of: dict[int, int] = {}
        self._said: dict[Spot, str] = {}  # counts, by where they stand
        self._strips: dict[int, LeanStrip] = {}
        self._names: dict[int, str] = {}  # of inks, by number
        self._tints: dict[tuple[int, int], int] = {}  # inks on the ground of a wave
        self._grounds: set[int] = set()  # inks that are seen on blanks
        self._fading: dict[str, tuple[int, ...]] = {}
        self._drawn_for: tuple[Spot, int, int, int | None] | None = None

    # the caller's side

    def show(self, view: NetworkView) -> None:
        """Draw this view; only lines that differ from the last one are drawn anew."""
        old, self._view = self._view, view
        changed: list[NetworkNode] = []
        if view.nodes is not old.nodes:
            self._stale = self._stale or len(view.nodes) != len(old.nodes)
            for new, before in zip(view.nodes, old.nodes, strict=False):
                if new != before:
                    changed.append(new)
                    self._by_id[new.id] = new
                    self._stale = self._stale or _relabelled(new, before)
        if self._stale or not self._is_drawn():
            self._stale = True
            self.refresh()
            return
        self._draw_agents([node.id for node in changed])
        if changed and self.selected is not None:
            self._draw_agent(self.selected)
        dirty = self._draw_frame()
        for y in dirty:
            self._strips.pop(y, None)
        self.refresh_lines(dirty)

    def watch_selected(self) -> None:
        """Highlight the chosen agent and its links."""
        self._stale = True
        self.refresh()

    # what stands still

    def forget(self) -> None:
        """A new size or theme."""
        self._stale = True

    def _on_resize(self, event: events.Resize) -> None:
        if self._is_drawn():  # Textual paints a pane that comes into sight, and only then tells it its size
            event.prevent_default()

    def draw_line(self, y: int) -> LeanStrip:
        """A row of the drawing."""
        if self._stale:
            self._draw_all()
        strip = self._strips.get(y)
        if strip is None:
            strip = self._strips[y] = self._line(y)
        return strip

    def _is_drawn(self) -> bool:
        layout = self._view.layout
        return self._drawn_for == (self.size, layout.version, len(layout.positions), self.selected)

    def _draw_all(self) -> None:
        """Everything from the layout up."""
        self._forget_drawing()
        self._stale = False
        width, height = self._room = self.size
        view, layout = self._view, self._view.layout
        self._by_id = {node.id: node for node in view.nodes}
        if self.selected is not None and self.selected not in self._by_id and self._by_id:
            self.set_reactive(NetworkPane.selected, None)
        self._drawn_for = (self.size, layout.version, len(layout.positions), self.selected)
        self._side_of = {agent: number for number, side in enumerate(layout.sides) for agent in side.members}
        size = width * height
        self._texts, self._dots, self._ground = [" "] * (size + 1), bytearray(size + 1), [0] * (size + 1)
        if not size:
            return
        below = int(height > 4 and bool(view.cuts or (layout.sides and view.news)))
        self._placing = placing = place(layout, view.nodes, width, height - below)
        if self.selected in placing.spots and self.selected not in placing.names:
            self._name_chosen(self.selected, width, height - below)
        gaps = self._draw_gaps(height)
        for x, y, text in placing.heads:
            self._write(x, y, text, "title")
        self._draw_agents(placing.spots)
        if self.selected is not None:  # over the others, where there is no room for its name
            self._draw_agent(self.selected)
        if view.cuts and not layout.sides and below:
            words = clean(f" {glyphs.CUT} cut  {'   '.join(view.cuts)}")
            brief = f" {glyphs.CUT} some links are cut"
            self._write(0, height - 1, fit(words if cells(words) <= width else brief, width), "warn")
        self._draw_counts()
        self._ways = Ways(layout, placing.spots, (width, height), self._covered, gaps)
        self._draw_links()
        self._draw_frame()

    def _name_chosen(self, agent: int, width: int, height: int) -> None:
        """The chosen agent has its name even where there was no room for it."""
        spot = self._placing.spots[agent]
        node = next((one for one in shortened(self._view.nodes) if one.id == agent), None)
        places = candidates(name_text(node), spot, width, height) if node else []
        if places:
            taken = set(self._placing.spots.values())
            self._placing.names[agent] = min(
                places, key=lambda at: sum((at[0] + n, at[1]) in taken for n in range(cells(at[2])))
            )

    def _draw_gaps(self, height: int) -> set[int]:
        """What a partition has torn is hatched; returns the columns."""
        columns: set[int] = set()
        for gap in self._placing.gaps:
            for x in gap:
                columns.add(x)
                for y in range(height):
                    if (x + y) % 2:
                        self._write(x, y, "╱", "bad~3")
            self._write(gap[len(gap) // 2] - 2, 0, " cut ", "bad!/turned")
        return columns

    def _draw_links(self) -> None:
        """Links that are few enough to be there always; those of the chosen agent are told apart."""
        if not self._has_links():
            return
        plain, chosen = self._number("faint"), self._number("chosen~2")
        for a, b in self._view.layout.edges:
            way = self._ways.find(a, b)
            if way is not None and self._side_of.get(a) == self._side_of.get(b):
                ink = chosen if self.selected in (a, b) else plain
                _trace(self._dots, self._ground, way, 0, len(way.cells), ink, 1)

    def _has_links(self) -> bool:
        """Whether links say something about who stands where: where all are linked with all they do not."""
        layout = self._view.layout
        agents, links = len(layout.positions), len(layout.edges)
        return 0 < links <= _SPARSE * agents and (agents < 4 or 2 * links < agents * (agents - 1))

    def _write(self, x: int, y: int, text: str, ink: str) -> None:
        width, height = self._room
        number = self._number(ink)
        if 0 <= y < height:
            for character in text:
                if 0 <= x < width:
                    self._texts[y * width + x] = character
                    self._ground[y * width + x] = number
                    self._covered.add(y * width + x)
                x += 1

    def _number(self, ink: str) -> int:
        number = self.ink(ink)
        self._names.setdefault(number, ink)
        if "/" in ink:
            self._grounds.add(number)
        return number

    def _draw_agents(self, agents: Iterable[int]) -> None:
        """Agents and their names; of those who share a cell, which may be hundreds, one is drawn for all."""
        crowds, spots, drawn = self._placing.crowds, self._placing.spots, set[Spot]()
        for agent in agents:
            spot = spots.get(agent)
            if spot in crowds and agent not in self._placing.names:
                if spot in drawn:
                    continue
                drawn.add(spot)
            self._draw_agent(agent)

    def _draw_agent(self, agent: int) -> None:
        """An agent and its name."""
        if agent not in self._placing.spots:
            return
        name = self._placing.names.get(agent)
        if name is not None:
            self._write_name(*name, agent)
        x, y = self._placing.spots[agent]
        crowd = self._placing.crowds.get((x, y))
        node = self._by_id.get(agent)
        if crowd is not None:
            is_chosen = self.selected in crowd  # a full block, turned, would be a hole
            glyph, ink = (glyphs.NODE["plain"], "chosen!/turned") if is_chosen else self._crowd_mark(crowd)
            self._write(x, y, glyph, ink)
        elif node is not None and agent == self.selected:
            if not self._placing.gathered:
                for beside, edge in ((x - 1, "▐"), (x + 1, "▌")):
                    if (beside, y) not in self._placing.spots.values():  # it may be the one that is down
                        self._write(beside, y, edge, "chosen")
            self._write(x, y, self._mark_of(node), "chosen!/turned")
        elif node is not None and self._placing.gathered:
            is_plain = node.health == Health.UP and node.tone == "plain"
            self._write(x, y, glyphs.member(node.health, node.tone), "plain" if is_plain else _ink_of(node))
        elif node is not None:
            self._write(x, y, self._mark_of(node), _ink_of(node))

    def _mark_of(self, node: NetworkNode) -> str:
        """A full circle for whoever has what everybody is to have, an empty one for the others."""
        has_it = self._view.news is not None and node.tone == "accent" and node.health == Health.UP
        return glyphs.NODE["plain"] if has_it else glyphs.node(node.health, node.tone)

    def _write_name(self, x: int, y: int, text: str, agent: int) -> None:
        node = self._by_id.get(agent)
        if cells(text) != len(text):  # wide characters would shift the cells after them
            text = "".join(c if cells(c) == 1 else "?" * cells(c) for c in text)
        if agent == self.selected:
            ink = "chosen!"
        elif node is not None and node.tone == "dim" and node.health == Health.UP:
            ink = "dim"
        else:
            ink = f"@{agent}" if len(self._by_id) <= _NAMED_IN_COLOUR else "plain"
        self._write(x, y, text, ink)
        mark = clean(node.label)[:2] if node is not None else ""
        if mark and text.lstrip().startswith(f"{mark} "):
            self._write(x + text.index(mark), y, mark, "accent!")

    def _crowd_mark(self, crowd: tuple[int, ...]) -> tuple[str, str]:
        """A cell that stands for several agents: a shade for the share that is not dim, or what is wrong with most."""
        tones: dict[str, int] = {}
        for agent in crowd:
            node = self._by_id.get(agent)
            if node is None:
                tone = "dim"
            elif node.health != Health.UP:
                tone = node.health.value
            else:
                tone = node.tone
            tones[tone] = tones.get(tone, 0) + 1
        lit = {tone: number for tone, number in tones.items() if tone != "dim"}
        if not lit:
            return glyphs.shade(0), "dim"
        most = max(lit, key=lambda tone: (lit[tone], tone))
        for health in Health:
            if health.value == most and health != Health.UP:
                return glyphs.HEALTH[health], glyphs.HEALTH_TONE[health]
        return glyphs.shade(sum(lit.values()) / len(crowd)), most

    def _draw_counts(self) -> None:
        """How many have what everybody is to have: on each side of a partition below it, else in the centre."""
        news, layout = self._view.news, self._view.layout
        width, height = self.size
        if news is None or height < 6 or not (layout.sides or layout.is_round):
            return
        out = {node.id for node in self._view.nodes if node.health in (Health.CRASHED, Health.FAILED)}
        if layout.sides:  # who is down is on no side, as in the headline
            counts = [len((side.members - out) & news.tellers.keys()) for side in layout.sides]
            # Each count takes as much room as any other.
            sizes = [str(len(side.members - out)).ljust(len(str(len(side.members)))) for side in layout.sides]
            texts = [f"{have:>{len(size)}} of {size}" for have, size in zip(counts, sizes, strict=True)]
            longer = [f"{text} {clean(news.words)}" for text in texts]
            is_roomy = sum(map(cells, longer)) + 6 * len(longer) <= width
            for side, have, text in zip(layout.sides, counts, longer if is_roomy else texts, strict=True):
                self._say(round(side.centre[0] * (width - 1)), height - 1, text, bool(have))
        elif layout.is_round and len(layout.positions) > _COUNTED and width >= 36:
            up, size = layout.positions.keys() - out, len(str(len(layout.positions)))
            have, everybody = len(up & news.tellers.keys()), len(up)
            self._say(width // 2, height // 2 - 1, f" {have:>{size}} of {everybody:<{size}} ", bool(have))
            self._say(width // 2, height // 2, f" {clean(news.words)} ", False)

    def _say(self, middle: int, y: int, text: str, is_lit: bool) -> None:
        spot = max(0, min(self.size.width - cells(text), middle - cells(text) // 2)), y
        if self._said.get(spot) != text:
            self._said[spot] = text
            self._write(*spot, text, "title!" if is_lit else "dim")

    # what moves

    def _draw_frame(self) -> list[int]:
        """Put everything where it is now; returns the rows that look different."""
        width, height = self.size
        size = width * height
        view = self._view
        if not view.in_a_hurry:
            self._draw_counts()
        dots, colours = bytearray(self._dots), self._ground.copy()
        heads: list[tuple[int, str, int]] = []
        if self._placing.spots:
            self._draw_tree(dots, colours)
            for passage in view.ended[-_GLOWING:] if self._placing.gathered else view.ended:
                self._draw_ended(passage, dots, colours, heads)
            self._draw_moving(dots, colours, heads)
            self._draw_causes(dots, colours, heads)
        waving = waves(view, self._ways, self._placing.spots, height) if not self._placing.gathered else []
        for wave in waving:
            for dot, following in pairwise(wave.front):
                self._draw_front(dots, colours, dot, following)
        characters = self._texts.copy()
        for at in compress(range(size), dots):
            characters[at] = BRAILLE[dots[at]]
        for at, glyph, ink in heads:
            if at != HIDDEN:
                characters[at], colours[at] = glyph, ink
        for wave in waving:
            for y, start, end, faint in wave.spans:
                for at in range(y * width + max(0, start), y * width + min(width, end)):
                    colours[at] = self._tinted(colours[at], faint)
        old, before = self._characters, self._colours
        self._characters, self._colours = characters, colours
        if len(old) != size + 1:
            return list(range(height))
        return [
            y
            for y, at in enumerate(range(0, size, width))
            if characters[at : at + width] != old[at : at + width]
            or colours[at : at + width] != before[at : at + width]
        ]

    def _draw_tree(self, dots: bytearray, colours: list[int]) -> None:
        """The links by which agents got what everybody is to have."""
        news = self._view.news
        if news is not None and not self._placing.gathered:
            ink, side_of = self._inks_of("accent")[4], self._side_of
            for agent, teller in news.tellers.items():
                way = self._ways.find(teller, agent)
                if way is not None and side_of.get(teller) == side_of.get(agent):
                    _trace(dots, colours, way, 0, len(way.cells), ink, 1)

    def _inks_of(self, tone: str) -> tuple[int, ...]:
        """A tone's inks, ever fainter."""
        if tone not in self._fading:
            self._fading[tone] = tuple([self._number(f"{tone}~{level}" if level else tone) for level in range(5)])
        return self._fading[tone]

    def _draw_ended(self, one: Passage, dots: bytearray, colours: list[int], heads: list[tuple[int, str, int]]) -> None:
        """The way of a message that has just come, or was stopped: it fades towards its end."""
        way = self._ways.find(one.source, one.target)
        if way is None:
            return
        view = self._view
        age = (view.now - one.due) / max(1, view.glow)
        level = min(4, 1 + int(3.2 * age))
        if one.fate in ("lost", "cut"):
            inks = self._inks_of("bad")
            _trace(dots, colours, way, 0, way.stop, inks[level], 1 + (age > 0.5))
            heads.append((way.cells[way.stop], glyphs.LOST, inks[level]))
            return
        is_new = view.news is None or view.news.tellers.get(one.target) == one.source
        tone = view.tones.get(one.kind, "accent") if is_new else "dim"
        inks = self._inks_of("bad" if one.fate == "dropped" else tone)
        start = int(0.9 * age * len(way.cells))
        _trace(dots, colours, way, start, len(way.cells), inks[level], (age > 0.4) + (not is_new))

    def _draw_moving(self, dots: bytearray, colours: list[int], heads: list[tuple[int, str, int]]) -> None:
        """Messages on their way, with trails that fade behind them; where there are many, only with short ones."""
        view, find, inks_of = self._view, self._ways.find, self._inks_of
        now, tones, few = view.now, view.tones, len(view.moving) <= _TRAILS
        whole, broken = self._number("title!"), self._number("bad!")
        short = 0 if self._placing.gathered else _SHORT
        faded: dict[str, int] = {}
        for one in view.moving:
            if not (few or short or one.lost):  # in a crowd hardly any way is taken twice
                heads.append((self._ways.cell(one.source, one.target, progress(one, now)), one.letter, whole))
                continue
            way = find(one.source, one.target)
            if way is None:
                continue
            at, is_stopped = _reached(one, way, now)
            tone = "bad" if one.lost else tones.get(one.kind, "accent")
            if few:
                inks, piece = inks_of(tone), int(_TRAIL * len(way.cells)) + 1
                for number in range(4):
                    end = at - piece * number
                    if end > 0:
                        start = end - piece if end > piece else 0
                        _trace(dots, colours, way, start, end, inks[number], number - (number > 0))
            elif short:
                ink = faded.get(tone) or faded.setdefault(tone, inks_of(tone)[1])
                places, every = way.cells, way.dots[0]
                for number in range(at - short if at > short else 0, at):
                    cell = places[number]
                    dots[cell] |= every[number]
                    colours[cell] = ink
            heads.append((way.cells[at], glyphs.LOST, broken) if is_stopped else (way.cells[at], one.letter, whole))

    def _draw_causes(self, dots: bytearray, colours: list[int], heads: list[tuple[int, str, int]]) -> None:
        """The ways of what led to what is selected, each with its number."""
        lit, chosen = self._number(LIT), self._number("chosen!")
        taken: set[int] = set()
        for number, cause in enumerate(self._view.causes, 1):
            ways = [self._ways.find(*link) for link in pairwise(cause.way)]
            for way in ways:
                if way is not None:
                    _trace(dots, colours, way, 0, len(way.cells), chosen, 0)
            place = next(
                (at for at in self._places_on(ways[0] if ways else None, cause.way[0]) if at not in taken), None
            )
            if place is not None:
                taken.update((place - 1, place, place + 1))  # 1 beside 2 would be read as 12
                heads.append((place, str(number), lit))

    def _places_on(self, way: Way | None, agent: int) -> list[int]:
        """Cells at which a number can stand on a way, the best first; beside the agent where there is no way."""
        if way is not None:
            places = [way.cells[int(part * (len(way.cells) - 1))] for part in _NUMBERED]
        else:
            x, y = self._placing.spots.get(agent, (0, -2))
            width, height = self.size
            places = [row * width + x for row in (y + 1, y - 1) if 0 <= row < height]
        return [at for at in places if at != HIDDEN and at not in self._covered]

    def _draw_front(self, dots: bytearray, colours: list[int], start: Dot, end: Dot) -> None:
        """A piece of the line up to which a wave has come."""
        width, ink = self.size.width, self._number("accent")
        (x, y), across, down = start, end[0] - start[0], end[1] - start[1]
        steps = int(max(abs(across), abs(down)) / 2) + 1
        for step in range(steps):
            column, row = int(x + across * step / steps), int(y + down * step / steps)
            at = (row >> 2) * width + (column >> 1)
            if at not in self._covered:
                dots[at] |= DOT_BITS[row & 3][column & 1]
                colours[at] = ink

    def _tinted(self, ink: int, faint: int) -> int:
        """An ink on the ground of a wave."""
        found = self._tints.get((ink, faint))
        if found is None:
            name = self._names.get(ink, "plain")
            found = ink if "turned" in name else self._number(f"{name.partition('/')[0]}/accent~{faint}")
            self._tints[ink, faint] = found
        return found

    def _line(self, y: int) -> LeanStrip:
        """A row as pieces in one ink each; blanks go with what is beside them."""
        width = self._room.width
        plain, grounds = self.ink("plain"), self._grounds
        start, end = y * width, (y + 1) * width
        text = "".join(self._characters[start:end])
        if len(text) != width:
            return self.blank(width)
        pieces: list[Piece] = []
        begun, current, on_ground = 0, 0, False
        for x, ink in enumerate(self._colours[start:end]):
            if ink == current or not (ink or on_ground):
                continue
            was_on_ground, on_ground = on_ground, ink in grounds
            if current or was_on_ground or on_ground:
                if x > begun:
                    pieces.append((text[begun:x], current or plain))
                begun = x
            current = ink
        pieces.append((text[begun:], current or plain))
        return LeanStrip(pieces, width, self.inks)

    # keys and mouse

    def action_choose(self, direction: str) -> None:
        """Choose the nearest agent in a direction; the first one when none is chosen."""
        spots = self._placing.spots
        if not spots:
            return
        chosen = self.selected
        if chosen is None or chosen not in spots:
            self._choose(min(spots))
            return
        found = nearest_towards(spots, chosen, direction)
        if found is not None:
            self._choose(found)

    def is_showing(self, agent: int) -> bool:
        """Whether an agent is drawn."""
        return agent in self._by_id

    def step(self, by: int) -> bool:
        """Choose the next agent drawn, by its number, or the one before; whether there is any."""
        agents = sorted(self._by_id)
        if agents:
            at = agents.index(self.selected) + by if self.selected in self._by_id else 0
            self._choose(agents[at % len(agents)])
        return bool(agents)

    def _choose(self, agent: int) -> None:
        if agent != self.selected:
            self.selected = agent
            self.post_message(self.Selected(agent))

    def action_inspect(self) -> None:
        """Ask for the chosen agent to be inspected."""
        if self.selected is not None:
            self.post_message(self.Inspect(self.selected))

    def on_click(self, event: events.Click) -> None:
        """Tell what was clicked: a message, an agent, a link; agents win over messages."""
        if event.button != 1:
            return
        spot = (event.x, event.y)
        agent = self.agent_at(spot)
        if agent is not None:
            event.stop()
            self._choose(agent)
            self.post_message(self.Inspect(agent) if event.chain == 2 else self.AgentClicked(agent))
            return
        message = self.message_at(spot)
        if message is not None:
            event.stop()
            self.post_message(self.MessageClicked(message))
            return
        link = self.link_at(spot)
        if link is not None:
            event.stop()
            self.post_message(self.LinkClicked(*link))

    def agent_at(self, spot: Spot) -> int | None:
        """The agent that stands, or whose name stands, in a cell."""
        placing = self._placing
        for agent, at in placing.spots.items():
            if at == spot:
                return self.selected if self.selected in placing.crowds.get(spot, ()) else agent
        for agent, (x, y, text) in placing.names.items():
            if y == spot[1] and x <= spot[0] < x + cells(text):
                return agent
        return None

    def message_at(self, spot: Spot) -> int | None:
        """The number of the newest message drawn in a cell, or right beside it."""
        width = self.size.width
        for message in reversed(self._view.moving):
            way = self._ways.find(message.source, message.target)
            if way is not None:
                y, x = divmod(way.cells[_reached(message, way, self._view.now)[0]], width)
                if abs(x - spot[0]) <= 1 and abs(y - spot[1]) <= 1:
                    return message.number
        return None

    def link_at(self, spot: Spot) -> tuple[int, int] | None:
        """The ends of the nearest link drawn through a cell."""
        view, spots = self._view, self._placing.spots
        cell = spot[1] * self.size.width + spot[0]
        used = [(one.source, one.target) for one in view.ended] + [(one.source, one.target) for one in view.moving]
        for a, b in reversed(used):
            way = self._ways.find(a, b)
            if way is not None and cell in way.cells:
                return min(a, b), max(a, b)
        best: tuple[float, tuple[int, int]] | None = None
        for a, b in view.layout.edges if self._has_links() else ():
            if a in spots and b in spots:
                away = distance(spot, spots[a], spots[b])
                if away <= 0.75 and (best is None or away < best[0]):
                    best = (away, (min(a, b), max(a, b)))
        return best[1] if best else None


def _reached(one: MovingMessage, way: Way, now: int) -> tuple[int, bool]:
    """The number of the cell of its way that a message is in, and whether it has been stopped there."""
    part = progress(one, now)
    if one.lost:
        return int(part / STOPS * way.stop), part >= STOPS
    return int(part * (len(way.cells) - 1) + 0.5), False


def _trace(dots: bytearray, colours: list[int], way: Way, start: int, end: int, ink: int, thin: int) -> None:
    """A part of a way; `thin` is how many dots are left out after each: none, one or two."""
    for at, bits in zip(way.cells[start:end], way.dots[thin][start:end], strict=True):
        if bits:
            dots[at] |= bits
            colours[at] = ink


def _relabelled(new: NetworkNode, old: NetworkNode) -> bool:
    """Whether another agent, or another text, stands there, so that names are to be placed anew."""
    return new.id != old.id or new.label != old.label or new.name != old.name


def _ink_of(node: NetworkNode) -> str:
    if node.health != Health.UP:
        return f"{glyphs.HEALTH_TONE[node.health]}!"
    if node.tone == "plain":
        return f"@{node.id}"
    return node.tone if node.tone == "dim" else f"{node.tone}!"
