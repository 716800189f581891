"""Builds the main view with a phase diagram from a scenario's `phases`, messages and notes."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from engine.base.duration import NEVER, brief_duration, format_moment
from engine.base.errors import ScenarioError
from engine.base.viewdata.main_view import MainViewPart, PhaseCell, PhaseGrid, PhaseRow, StageView
from engine.base.viewdata.main_view.phase_diagram import DiagramSubject, GridWithDiagram, PhaseDiagram
from engine.declarations.messages import Message
from engine.declarations.notes import Note
from engine.runtime.stories.normal_case import DeclaredStory
from engine.runtime.stories.response_story import ResponseStory, items_of
from engine.views.messages.traffic import spacetime
from engine.views.phases.columns import ItemProgress, Mark, phase_columns
from engine.views.phases.elements import diagram_lanes, followed_item
from engine.views.phases.items import WHOLE_RUN, ItemIndex, TracedItem, item_index

if TYPE_CHECKING:
    from engine.simulation import Simulation

EARLIER_ITEMS = 6  # the columns have room for what these items needed, so that they rarely move


def phase_diagram(
    sim: Simulation,
    title: str,
    selected: str = "",
    *,
    needs: Mapping[type[Message], int | tuple[int, Callable[[Any], bool]]] | None = None,
    rules: Mapping[type[Message], str] | None = None,
    marks: Mapping[type[Note], Mark | Callable[[Any], Mark]] | None = None,
    zoomed_parts: Sequence[MainViewPart] = (),
) -> StageView:
    """Return a main view with the messages of one item: a lane for each agent, and a column for each of the `phases`.

    The item is the one that `selected` names, or else that of the present story, or else a recent one. Messages and
    notes name their item in `about`. If none does, the diagram shows the latest round of the run.

    `needs` maps a class of messages to the number of senders that a receiver needs, or to that number and a function
    that returns whether a message counts. `rules` maps one to a few words below its heading. `marks` maps a class of
    notes to a word on its agent's lane: a template as in `event_text`, a template and a tone, or a function of the note
    that returns either. `zoomed_parts` go before the sequence diagram in the other view of the zoomed pane.
    """
    needs, rules, marks = needs or {}, rules or {}, marks or {}
    index = item_index(sim)
    index.update(sim)
    _check(sim, index, needs=(needs, Message), rules=(rules, Message), marks=(marks, Note))
    spans = sorted([(name, one.start, one.end) for name, one in index.items.items() if name], key=lambda one: one[1])
    story, notes = sim.fault_log.stories.current, sim.fault_log.stories.told_notes
    named = [name for note in reversed(notes) for name in items_of(sim, note)]
    told = story.item or next(iter(named), "") if isinstance(story, ResponseStory) else ""
    told = normal_case.item if isinstance(normal_case := sim.fault_log.normal_case.current, DeclaredStory) else told
    wanted = [next(iter(index.aliases.get(one, ())), one) for one in (selected, told)]
    recent = followed_item(sim, lambda time: [one for one in spans if one[2] > time]) or (WHOLE_RUN,)
    name = next((one for one in wanted if one and one in index.items), recent[0])
    item = index.items.get(name, TracedItem(0))
    earlier = [index.items[other] for other, start, _ in spans if start < item.start][-EARLIER_ITEMS:]
    end = next((start for _, start, _ in spans if start > item.start and start >= item.end), NEVER)
    unnamed = index.items[WHOLE_RUN].notes if name and WHOLE_RUN in index.items else ()
    others = [one for one in unnamed if item.start <= one.time < end]
    others += [] if name and name == wanted[0] != wanted[1] else notes
    progress = [ItemProgress(sim, one, index, marks, others if one is item else ()) for one in (item, *earlier)]
    roles = {one: _lane_word(sim, one) for one in sim.present()}
    facts = f"began at {format_moment(progress[0].start)}" if progress[0].sent else "no message yet"
    columns = phase_columns(sim, progress, needs, rules)
    latest = tuple([state for agent, state in progress[0].latest.items() if agent in roles])
    diagram = PhaseDiagram((_subject(sim, name),), (facts,), tuple(diagram_lanes(sim, roles)), columns, latest=latest)
    messages = spacetime(sim)
    parts = (GridWithDiagram.of(_matrix(name, diagram), diagram), messages)
    view = StageView(title, parts, zoomed_parts=(*zoomed_parts, messages), large_parts=parts)
    return view.following(name) if name and name == wanted[0] else view


def _check(sim: Simulation, index: ItemIndex, **arguments: tuple[Mapping[Any, Any], type]) -> None:
    phases = type(sim.scenario).phases
    if not phases:
        raise ScenarioError(
            'phase_diagram has no columns. Give the scenario its phases, as in phases = ("ask", "vote")'
        )
    for argument, (mapping, base) in arguments.items():
        for key in mapping:
            if not (isinstance(key, type) and issubclass(key, base)):
                raise ScenarioError(
                    f"a key of {argument} in phase_diagram must be a {base.__name__} class, not {key!r}"
                )
    if (unnamed := index.items.get(WHOLE_RUN)) and len(index.items) > 1:
        for name in [type(one[0].message).__name__ for (kind, _, _), one in unnamed.links.items() if kind in phases]:
            raise ScenarioError(f"phase_diagram does not know the item of {name}. Give its display an about")


def _lane_word(sim: Simulation, agent: int) -> str:
    """Return the title of `agent`, or else its state if that is short, or else its role. Its name may say enough."""
    scenario, instance, role = sim.scenario, sim.agents[agent], sim.lifecycle.roles[agent]
    row = scenario.agent_row(sim, instance)
    state = row.state if row and len(row.state) <= max(len(role), len("crashed")) else ""
    word = next((one.name for one in scenario.titles if one.holds(sim, instance)), state or role)
    return "" if role.startswith(sim.names[agent]) else word.ljust(len(role))  # or the columns would move


def _subject(sim: Simulation, name: str) -> DiagramSubject:
    """Return the item's name, with the first line of its details if the scenario has any."""
    details = sim.scenario.detail(sim, name) if name else None
    return DiagramSubject((*[f"{name}: {text}" for text, _ in (details.lines[:1] if details else ())], name), name)


def _matrix(name: str, diagram: PhaseDiagram) -> PhaseGrid:
    """Return what each agent has received, and its latest mark, for a pane that is too small for the `diagram`."""
    cells: dict[tuple[int, int], PhaseCell] = {}
    for place, phase in enumerate(diagram.phases):
        for passage in [arrow.passage for arrow in phase.arrows]:
            if passage.fate == "arrived" or (passage.target, place) not in cells:
                cells[passage.target, place] = PhaseCell(int(passage.fate == "arrived"), 1)
        cells |= {(one.lane, place): PhaseCell(one.have, phase.need) for one in phase.states if one.have is not None}
    marks = {one.lane: one for one in diagram.latest}
    timers = {one.lane: one.timer for phase in diagram.phases for one in phase.states if one.timer}
    rows = []
    for lane in diagram.lanes:
        row = tuple([cells.get((lane.id, place)) for place in range(len(diagram.phases))])
        word, tone = (marks[lane.id].word, marks[lane.id].tone) if lane.id in marks else ("", "plain")
        wait = f"timeout in {brief_duration(timers[lane.id].remaining)}" if lane.id in timers else ""
        rows.append(
            PhaseRow(lane.id, lane.name, lane.health, False, ", ".join(filter(None, (word, wait))), (row,), tone)
        )
    return PhaseGrid("received", tuple([phase.titles[0].lower() for phase in diagram.phases]), (name,), tuple(rows))
