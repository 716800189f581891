"""Turns the messages and notes of an item into the columns of a phase diagram."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, get_args

from engine.base.duration import NEVER
from engine.base.errors import ScenarioError
from engine.base.printable import clean
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Countdown
from engine.base.viewdata.main_view.phase_diagram import LaneState, PhaseColumn
from engine.declarations.describe import kind_of, kind_of_type
from engine.declarations.items import about_of
from engine.declarations.labels import fold_name, label_of
from engine.declarations.notes import fill_placeholders
from engine.runtime.events import CAUSE, NUMBER, SENT, TARGET
from engine.runtime.trace.trace import Noted
from engine.views.messages.traffic import kinds_of
from engine.views.parts.countdowns import timer_countdown
from engine.views.phases.elements import durations, quorum_rules
from engine.views.phases.items import ItemIndex, TracedItem
from engine.views.phases.traffic import Sent, arrows

if TYPE_CHECKING:
    from engine.simulation import Simulation

Mark = str | tuple[str, Tone]

MIN_WORD_CELLS = 10  # room for a timer
SHORT_TITLE_CELLS = 8


class ItemProgress:
    """The messages of an item's latest round by their kind, and the latest mark of each agent in each column."""

    def __init__(
        self, sim: Simulation, item: TracedItem, index: ItemIndex, marks: Mapping[Any, Any], more: Sequence[Noted[Any]]
    ) -> None:
        self.sent: dict[str, list[Sent]] = {}
        self.start = item.start
        messages = [one for copies in item.links.values() for one in copies]
        messages += [one for other, one in index.in_flight if other is item]
        self._read(type(sim.scenario).phases, sorted(messages, key=lambda one: (one.time, one.event[CAUSE])))
        self.by_agent: defaultdict[int, list[tuple[str, Sent]]] = defaultdict(list)
        for kind, one in [(kind, one) for kind, sent in self.sent.items() for one in sent]:
            for agent in (one.source, one.event[TARGET]):
                self.by_agent[agent].append((kind, one))
        self.marks: dict[tuple[str, int], tuple[str, Tone]] = {}
        self.latest: dict[int, LaneState] = {}
        notes = [one for one in item.notes if one.time >= self.start]
        notes += [one for one in more if not (about_of(one.data) and self.by_agent[one.agent])]  # one item to a lane
        for noted in sorted(notes, key=lambda one: one.serial):
            if type(noted.data) in marks:
                word, tone = _mark_of(sim, noted, marks[type(noted.data)])
                if word:
                    self.marks[self._column_of(noted) or type(sim.scenario).phases[0], noted.agent] = word, tone
                    self.latest[noted.agent] = LaneState(noted.agent, word, word, tone)

    def _read(self, phases: Sequence[str], messages: Sequence[Sent]) -> None:
        """A message that differs from the previous one on its link is no retry. It restarts the later phases."""
        latest: dict[tuple[str, int, int], Any] = {}
        for one in messages:
            kind = kind_of(one.message)
            link = kind, one.source, one.event[TARGET]
            if latest.get(link, one.message) != one.message:
                self.sent[kind] = [old for old in self.sent[kind] if (kind, old.source, old.event[TARGET]) != link]
                later = phases[phases.index(kind) + 1 :] if kind in phases else ()
                self.sent = {other: sent for other, sent in self.sent.items() if other not in later}
                latest = {other: message for other, message in latest.items() if other[0] not in later}
                self.start = one.time if kind == phases[0] else self.start
            latest[link] = one.message
            self.sent.setdefault(kind, []).append(one)

    def _column_of(self, noted: Noted[Any]) -> str:
        """Return the kind of the message that led to the note, or else of the one sent with it, or else before it."""
        ranks = [
            (one.position == noted.index, one.event[CAUSE] == noted.index, one.time, -one.event[NUMBER], kind)
            for kind, one in self.by_agent[noted.agent]
            if one.time <= noted.time
        ]
        begun = [kind for kind, sent in self.sent.items() if sent[0].time <= noted.time]
        return max(ranks)[-1] if ranks else begun[-1] if begun else next(iter(self.sent), "")  # an agent without any


def _mark_of(sim: Simulation, noted: Noted[Any], declared: Any) -> tuple[str, Tone]:
    mark = declared(noted.data) if callable(declared) else declared
    text, tone = mark if isinstance(mark, tuple) and len(mark) == 2 else (mark, noted.data.get_tone())
    subject = f"the mark of {type(noted.data).__name__} in phase_diagram"
    if not isinstance(text, str) or tone not in get_args(Tone):
        raise ScenarioError(f'{subject} must be a text, or a text and a tone such as "good", not {mark!r}')
    if callable(declared):  # its text is no template, because it may quote the note
        return clean(text), tone
    try:
        return clean(fill_placeholders(text, noted.data, sim.name_of(noted.agent), sim.name_of, {})), tone
    except (AttributeError, LookupError, ValueError) as error:
        raise ScenarioError(f"{subject} has a wrong placeholder: {error}") from error


def phase_columns(
    sim: Simulation, items: Sequence[ItemProgress], needs: Mapping[Any, Any], rules: Mapping[Any, str]
) -> tuple[PhaseColumn, ...]:
    """Return the columns of the first of the `items`. They have room for the senders and the marks of all."""
    shown, styles = items[0], {one.kind: one for one in kinds_of(sim)}
    starts: dict[str, int] = defaultdict(lambda: NEVER, {kind: sent[0].time for kind, sent in shown.sent.items()})
    kinds = list(type(sim.scenario).phases)
    for kind in shown.sent:  # any other kind goes after the phases that began before it
        if kind not in kinds and not (kind in styles and styles[kind].quiet):
            before = [place for place, one in enumerate(kinds, 1) if starts[one] <= starts[kind]]
            kinds.insert(max(before, default=0), kind)
    votes = {kind_of_type(kind): _tally(kind, need, shown) for kind, need in needs.items()}
    texts = {kind_of_type(kind): clean(str(rule)) for kind, rule in rules.items()}
    roles = sim.lifecycle.roles
    known = {kind: [one for item in items for one in item.sent.get(kind, ())] for kind in kinds}
    receivers = {kind: {roles[one.event[TARGET]] for one in sent} for kind, sent in known.items()}
    timers = dict(filter(None, [_timer(sim, agent, shown, receivers, votes) for agent in sim.present()]))
    columns = []
    for kind, time in zip(kinds, durations([*[starts[one] for one in kinds], NEVER]), strict=True):
        senders = sorted({one.source for one in known[kind]})
        label = label_of(known[kind][0].message) if known[kind] else kind
        title = clean(kind if fold_name(label) == fold_name(kind) else label).upper()
        tone = styles[kind].tone if kind in styles else "plain"
        need, have = votes.get(kind, (0, {}))
        voting_roles = {roles[one] for one in senders}
        voters = sum([roles[one] in voting_roles for one in sim.present()])
        needed = quorum_rules(need, voters)[voters < need :] if need else ()
        words = [word for item in items for (column, _), (word, _) in item.marks.items() if column == kind]
        longest = max(map(len, words), default=0)
        columns.append(
            PhaseColumn(
                (title, f"{title[:4]}…{title[-3:]}") if len(title) > SHORT_TITLE_CELLS else (title,),
                tone if kind in shown.sent else "dim",  # a phase that is only awaited has not begun
                (texts[kind], *needed, "") if kind in texts else needed,
                tuple(senders),
                arrows(shown.sent.get(kind, ())),
                tuple(_states(sim, kind, shown, need, have, timers)),
                need,
                max(MIN_WORD_CELLS, longest + 1),
                time or None,
                sign_width=longest + 1,
            )
        )
    return tuple(columns)


def _tally(kind: type, declared: Any, item: ItemProgress) -> tuple[int, dict[int, int]]:
    """Return the votes that a receiver needs, and those that each receiver has."""
    need, counts = declared if isinstance(declared, tuple) and len(declared) == 2 else (declared, lambda message: True)
    if type(need) is not int or need < 1 or not callable(counts):
        raise ScenarioError(f"needs in phase_diagram must give {kind.__name__} a number from 1 up, not {declared!r}")
    voters: dict[int, set[int]] = {}
    for one in item.sent.get(kind_of_type(kind), ()):
        senders = voters.setdefault(one.event[TARGET], set())
        if one.has_arrived and counts(one.message):
            senders.add(one.source)
    return need, {agent: min(need, len(senders)) for agent, senders in voters.items()}


def _states(
    sim: Simulation, kind: str, item: ItemProgress, need: int, have: Mapping[int, int], timers: Mapping[Any, Countdown]
) -> Iterator[LaneState]:
    for agent in sim.present():
        word, tone = item.marks.get((kind, agent), ("", "good"))
        if not word and (timer := timers.get((kind, agent))):
            tone = "warn" if sim.fault_log.spans.active() else "dim"
            yield LaneState(agent, tone=tone, have=have.get(agent, 0) if need else None, timer=timer)
        elif word or agent in have:
            word = word or ("✓" if have[agent] == need else "")
            yield LaneState(agent, word, word and f" {word}", tone, have.get(agent))


def _timer(
    sim: Simulation, agent: int, item: ItemProgress, receivers: Mapping[str, set[str]], votes: Mapping[str, Any]
) -> tuple[tuple[str, int], Countdown] | None:
    """Return the phase that `agent` waits for, and the latest timer that it set while it handled the item.

    `receivers` has the roles to which each kind of message is known to go.
    """
    phases, own = type(sim.scenario).phases, item.by_agent[agent]
    causes = {one.event[CAUSE] if one.source == agent else one.position for _, one in own}
    timers = {name: event[SENT] for name, event in sim.agents[agent].ctx.timers.items() if event[CAUSE] in causes}
    begun = [phases.index(kind) for kind, one in own if kind in phases and (one.source == agent or one.has_arrived)]
    if not (timers and begun and sim.is_up(agent)):
        return None
    for place, kind in list(enumerate(phases))[max(begun) :]:
        need, have = votes.get(kind, (int(place > max(begun)), {}))
        if have.get(agent, 0) < need and (not receivers[kind] or sim.lifecycle.roles[agent] in receivers[kind]):
            timer = timer_countdown(sim.agents[agent], max(timers, key=timers.__getitem__))
            return ((kind, agent), timer) if timer else None
    return None
