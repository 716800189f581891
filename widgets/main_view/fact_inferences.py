"""Draw a knowledge graph in brief: a small graph for each of its newest inferences and contradictions.

    a2 ─can─▶ weld ─subclass─▶ join       bike ┬─at─▶ bay-1
    ╰┄┄┄┄┄┄┄┄┄┄┄┄┄can┄┄┄┄┄┄┄┄┄┄▲ ★ 6/6         ╰─at─▶ store ✗

The first line of an inference is the path of premises from its subject to its object. The inferred edge is below it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from engine.base.viewdata.main_view import FactGraph, GraphFact, Words
from widgets.kit.glyphs import NO, OMITTED
from widgets.kit.text import Line, append_fitting, cells, clean, clip_line, fit_line, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.fact_paths import NEW_INK, NEW_MARK

_MAX_SUMMARY_LINES = 3
_MAX_CONTRADICTIONS = 2
_GAP = 4  # columns between two graphs
_GRAPH_ROWS = 2


class _SmallGraph(NamedTuple):
    """Two lines, of which the second has the edge of `fact`."""

    fact: GraphFact
    lines: tuple[Line, Line]

    @property
    def width(self) -> int:
        return max(map(line_cells, self.lines))


def draw(part: FactGraph, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the summary, and as many graphs as fit. They scroll to the selected one."""
    summary = _summary_lines(part.summary, width) if part.summary else []
    lines = [_title(part, width), *summary][: max(1, height - 5)]
    rows = _wrap(list(_graphs(part, width)), width)
    room = height - len(lines)
    is_spaced = room >= len(rows) * (_GRAPH_ROWS + 1)
    count = len(rows) if room >= len(rows) * _GRAPH_ROWS else max(1, (room - 1) // _GRAPH_ROWS)
    focus = next((y for y, row in enumerate(rows) if any(one.fact.key == viewport.selected for one in row)), 0)
    first = max(0, min(focus - count // 2, len(rows) - count))
    shown = rows[first : first + count]
    items = []
    for row in shown:
        lines += [[]] * is_spaced
        upper: Line = []
        lower: Line = []
        for graph in row:
            items.append(Hotspot(len(lines) + 1, line_cells(lower), min(width, graph.width), graph.fact.key))
            upper += fit_line(graph.lines[0], graph.width + _GAP)
            lower += fit_line(graph.lines[1], graph.width + _GAP)
        lines += [upper, lower]
    if not rows:
        lines.append([("no inferences yet", "dim")])
    elif hidden := sum(map(len, rows)) - sum(map(len, shown)):
        lines.append([(f"{OMITTED} {hidden:,} more", "dim")])
    return Picture([clip_line(line, width) for line in lines[:height]], [item for item in items if item.y < height])


def _title(part: FactGraph, width: int) -> Line:
    legend: list[Line] = [
        [("  ┄▲", "accent"), (" inferred", "dim")],
        [(f"  {NEW_MARK}", NEW_INK), (" new", "dim")],
        [(f"  {NO}", "bad"), (" overruled", "dim")],
        [(f"  1/{part.agents:,}", "plain"), (" known to 1 agent", "dim")],
    ]
    return append_fitting([(clean(part.title), "title!")], legend, width)


def _summary_lines(summary: Words, width: int) -> list[Line]:
    """Put the lines of `summary` one after another behind its title, and count those that do not fit."""
    lines: list[Line] = [[(f"{clean(summary.title)}:", "plain")]]
    for index, (text, tone) in enumerate(summary.lines):
        entry: Line = [(f"  {clean(text)}", tone)]
        is_last_line = len(lines) == _MAX_SUMMARY_LINES
        more = f"  {OMITTED} {len(summary.lines) - index} more"
        if line_cells(lines[-1] + entry) + is_last_line * len(more) <= width:
            lines[-1] += entry
        elif is_last_line:
            lines[-1].append((more, "dim"))
            break
        else:
            lines.append(entry)
    return lines


def _wrap(graphs: Sequence[_SmallGraph], width: int) -> list[list[_SmallGraph]]:
    """Put `graphs` into rows of at most `width` cells, in their order."""
    rows: list[list[_SmallGraph]] = []
    x = width
    for graph in graphs:
        if x + graph.width > width:
            rows.append([])
            x = 0
        rows[-1].append(graph)
        x += graph.width + _GAP
    return rows


def _graphs(part: FactGraph, width: int) -> Iterator[_SmallGraph]:
    """Yield the graphs of the inferences and of the latest contradictions, newest first."""
    by_text = {fact.text: fact for fact in part.facts}
    losers = [fact for fact in part.facts if fact.status == "overruled"][:_MAX_CONTRADICTIONS]
    for fact in part.facts:
        if fact.is_inferred:
            premises = [by_text[text] for text in fact.premises if text in by_text]
            yield _inference(fact, premises, part.agents, width)
        elif fact in losers:
            yield _contradiction(part, fact)


def _inference(fact: GraphFact, premises: Sequence[GraphFact], agents: int, width: int) -> _SmallGraph:
    """Draw the inferred edge below its path. If no path exists or fits, draw it below the text of its premises."""
    ink = NEW_INK if fact.status == "new" else "accent"
    marks: Line = [
        (f" {NEW_MARK}" if fact.status == "new" else "  ", NEW_INK),
        (f" {len(fact.holders):,}/{agents:,}", "dim" if len(fact.holders) == agents else "warn"),
    ]
    if path := _path(fact.subject, fact.object, premises):
        label, span = clean(fact.relation), line_cells(path) - cells(clean(fact.object)) - 1
        before, after = (span - cells(label)) // 2, (span - cells(label) + 1) // 2
        graph = _SmallGraph(fact, (path, [(f"╰{'┄' * before}{label}{'┄' * after}▲", ink), *marks]))
        if before > 0 and graph.width <= width:
            return graph
    edge = [_node(fact.subject), (f" ┄{clean(fact.relation)}┄▶ ", ink), _node(fact.object), *marks]
    return _SmallGraph(fact, ([(clean(" + ".join(fact.premises)), "dim")], edge))


def _path(start: str, end: str, edges: Sequence[GraphFact]) -> Line:
    """Return a path from `start` to `end` along or against some of `edges`, or an empty line if there is none."""
    for edge in edges:
        if start not in (edge.subject, edge.object):
            continue
        stroke = "┄" if edge.is_inferred else "─"
        arrow = f"{stroke}{clean(edge.relation)}{stroke}"
        arrow, node = (f" {arrow}▶ ", edge.object) if edge.subject == start else (f" ◀{arrow} ", edge.subject)
        rest = [_node(end)] if node == end else _path(node, end, [other for other in edges if other is not edge])
        if rest:
            return [_node(start), (arrow, "plain"), *rest]
    return []


def _contradiction(part: FactGraph, loser: GraphFact) -> _SmallGraph:
    """Draw the edge that is overruled below the one that has won."""
    rivals = (one for one in part.facts if (one.subject, one.relation) == (loser.subject, loser.relation))
    winner = next((one for one in rivals if one.status == "stated"), None)
    subject, arrow = _node(loser.subject), f"─{clean(loser.relation)}─▶ "
    lost = (f"{arrow}{clean(loser.object)} {NO}", "bad")
    if winner is None:
        return _SmallGraph(loser, ([], [subject, (" ", "plain"), lost]))
    upper = [subject, (f" ┬{arrow}", "plain"), _node(winner.object)]
    return _SmallGraph(loser, (upper, [(f"{' ' * cells(subject[0])} ╰", "bad"), lost]))


def _node(term: str) -> tuple[str, str]:
    return clean(term), "plain!"
