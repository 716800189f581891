"""Frames that show several runs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from operator import attrgetter

from msgspec.structs import replace

from engine.history.causes import Find, last_of
from engine.simulation import Simulation
from engine.views.framing import PARTS, Framer
from engine.views.headline import headline
from engine.views.panes import AgentsView, Column, Frame, Headline, Inspection, MetricView, NarrationLine, StatusView
from engine.views.stage import Chain, Ledgers, SpaceTime, StageView, Words
from engine.views.tone import Health
from scenarios.sides import SideBySide

STATE = 13  # columns for what an agent does in another run


class RunsFramer(Framer):
    """Frames of several runs, which `labels` tells apart: agents and story of all, network and log of the first."""

    def __init__(self, labels: tuple[str, ...], first: Simulation, *others: Simulation) -> None:
        super().__init__(first)
        self.labels = self.names = labels
        """What each run is called, and in short, where it stands before each line."""
        self.others = [Framer(sim) for sim in others]
        self.sims = (first, *others)

    def frame(self, parts: Collection[str] = PARTS, *, about: str = "", chosen: str = "") -> Frame:
        """The parts asked for; the stage is the first one."""
        frame = super().frame([part for part in parts if part not in ("metrics", "narration")], chosen=chosen)
        return replace(
            frame,
            metrics=self.figures() if "metrics" in parts else None,
            narration=self.narration() if "narration" in parts else None,
        )

    def status(self, about: str = "") -> StatusView:
        """Where all are, and what all promise."""
        each = [super().status(), *[other.status() for other in self.others]]
        broken = [f"{label}: {name}" for label, one in zip(self.labels, each, strict=True) for name in one.broken]
        return replace(
            each[0],
            events=sum(one.events for one in each),
            holding=sum(one.holding for one in each),
            broken=tuple(broken),
            waiting=tuple([name for one in each for name in one.waiting]),
            over="",
        )

    def agents(self) -> AgentsView:
        """The agents of the first run, with what the others say of those of the same name."""
        crowds = self.crowds()
        named = [{row.name: row for row in crowd.rows} for crowd in crowds]
        rows = []
        for row in crowds[0].rows:
            same = [one.get(row.name) or replace(row, state="", cells=("", "")) for one in named]
            health = next((one.health for one in same if one.health != Health.UP), Health.UP)  # whatever befalls any
            cells = (*[one.state for one in same[1:]], *[cell for one in same for cell in one.cells[:2]])
            rows.append(replace(row, health=health, cells=cells))
        columns = [Column(name, f"{name} state", width=STATE) for name in self.names[1:]]
        columns += [
            replace(column, key=f"{name} {column.key}", title=f"{name} {column.title}")
            for name, crowd in zip(self.names, crowds, strict=True)
            for column in crowd.columns[:2]
        ]
        return AgentsView(tuple(columns), tuple(rows))

    def crowds(self) -> tuple[AgentsView, ...]:
        """The agents of each."""
        return super().agents(), *[other.agents() for other in self.others]

    def _namesakes(self, agent: int) -> Iterator[tuple[int, Framer, int]]:
        """The other runs, with their places, that have an agent of the same name; and its id there."""
        for at, other in enumerate(self.others, 1):
            counterpart = other.sim.ids.get(self.sim.names[agent])
            if counterpart is not None and counterpart in other.sim.present():
                yield at, other, counterpart

    def fact(self, agent: int, most: int | None = 3) -> str:
        """What an agent is doing in the first run, and those of the same name in the others."""
        each = None if most is None else 1
        facts = [
            f"{self.names[at]}: {other.fact(counterpart, each)}" for at, other, counterpart in self._namesakes(agent)
        ]
        if not facts:
            return super().fact(agent, most)
        return " · ".join([f"{self.names[0]}: {super().fact(agent, each)}", *facts])

    def inspect(self, agent: int) -> Inspection:
        """An agent of the first run."""
        return replace(super().inspect(agent), run=self.labels[0])

    def counterpart(self, agent: int, which: int = 0) -> Inspection | None:
        """The one of the same name in one of the other runs."""
        found = list(self._namesakes(agent)) if agent in self.sim.present() else []
        if which >= len(found):
            return None
        at, other, counterpart = found[which]
        return replace(other.inspect(counterpart), run=self.labels[at])

    def stages(self, chosen: Sequence[str], *, whole: bool = False) -> tuple[StageView, ...]:
        """All stages: what there is to be compared, and what is to be said of what is selected; or the `whole`."""
        views = [one.stage(key) for one, key in zip((self, *self.others), chosen, strict=True)]
        return tuple(map(_named, views, self.headings) if whole else map(_shortened, views, self.headings, chosen))

    def trace_back(self, key: str, index: int, find: Find) -> None:
        """The same in all; of the other runs, what led to the agent of that name."""
        super().trace_back(key, index, find)
        for other in self.others:
            other.causes, counterpart = (), other.sim.ids.get(key)
            if counterpart is not None and self.causes:
                other.trace_back(key, last_of(other.sim.trace, counterpart), other.sim.trace.event)

    def forget_causes(self) -> None:
        """In all of them."""
        for one in (self, *self.others):
            one.causes = ()

    @property
    def headings(self) -> tuple[str, ...]:
        """What stands above the stages."""
        return self.labels

    def headline(self) -> Headline:
        """What is decisive in any of them, and in which."""
        # News of a side that is slow by itself would flash by.
        speed = max(sim.scenario.default_speed for sim in self.sims) if self.is_playing else 0
        told = [
            (label, headline(sim, story[-1] if story else None, is_playing=self.is_playing, speed=speed))
            for label, sim, story in zip(self.labels, self.sims, self.stories(), strict=True)
        ]
        label, found = max(told, key=lambda item: item[1].rank)
        if all(one.texts == found.texts for _, one in told):
            return found
        return replace(found, texts=tuple([_labelled(label, text) for text in found.texts]))

    def figures(self) -> tuple[MetricView, ...]:
        """The figures of all."""
        raise NotImplementedError

    def stories(self) -> tuple[tuple[NarrationLine, ...], ...]:
        """The story of each."""
        return super().narration(), *[other.narration() for other in self.others]

    def narration(self) -> tuple[NarrationLine, ...]:
        """All stories as one, each line preceded by whose it is; what happened in several is said once."""
        told: dict[tuple[int, str], tuple[NarrationLine, dict[str, None]]] = {}
        for label, story in zip(self.labels, self.stories(), strict=True):
            for line in story:
                told.setdefault((line.time, line.text), (line, {}))[1][label] = None
        lines = [
            line if len(whose) == len(self.labels) else replace(line, text=f"{', '.join(whose)}: {line.text}")
            for line, whose in told.values()
        ]
        return tuple(sorted(lines, key=attrgetter("time")))


class SidesFramer(RunsFramer):
    """Frames of a scenario that is several runs, with the figures that it wants to be compared."""

    def __init__(self, whole: SideBySide, *runs: Simulation) -> None:
        super().__init__(whole.labels, *runs)
        self._whole = whole
        self._sides = whole.sides()

    def status(self, about: str = "") -> StatusView:
        """Where all are, and what all promise, under the name of the whole."""
        return replace(super().status(), scenario=self._whole.name, title=self._whole.title)

    def headline(self) -> Headline:
        """How they do against one another, unless one of them has something more decisive to tell."""
        return max([*self._whole.compare(self.sims), super().headline()], key=lambda headline: headline.rank)

    def figures(self) -> tuple[MetricView, ...]:
        """What is shown of each side; they take turns, so that each has a place among the first."""
        shown = [
            (at, replace(view, name=f"{side.label} {view.name}", label=f"{side.label}: {view.label}"))
            for side, sim in zip(self._sides, self.sims, strict=True)
            for at, view in enumerate([one for one in sim.scenario.metric_views(sim) if one.name in side.figures])
        ]
        return tuple([view for _, view in sorted(shown, key=lambda entry: entry[0])])


def _labelled(label: str, text: str) -> str:
    """What is said of one of them, and of which, unless it says so itself."""
    return text if text.startswith(f"{label} ") else f"{label}: {text}"


def _named(view: StageView, label: str) -> StageView:
    """All of a stage; but where ledgers are compared, the chains that they are made of come next on all sides."""
    parts = view.parts
    if parts and isinstance(parts[0], Ledgers):
        others = [part for part in parts if not isinstance(part, Chain | Ledgers | SpaceTime)]
        parts = (*[part for part in parts if isinstance(part, Chain | Ledgers)], *others)
    return StageView(f"{label}: {view.title}", parts)


def _shortened(view: StageView, label: str, chosen: str) -> StageView:
    """What there is to be compared, or else the first part, and the words on what is selected."""
    parts = tuple([part for part in view.parts if isinstance(part, Chain | Ledgers)]) or view.parts[:1]
    if chosen and isinstance(view.parts[-1], Words):
        parts = (*parts, view.parts[-1])
    return replace(view, title=f"{label}: {view.title}", parts=parts, wide=True)
