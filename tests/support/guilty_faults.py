"""Builds runs with one guilty and one innocent fault, in which the cause of a warning follows from the construction.

The guilty fault caused a warning if the run with only that fault has one like it, and if no run without that fault has
a note of its kind, whatever the draws. A line is routine if the run without faults has lines of its kind, and if it is
no warning or the only fault is harmless.
"""

from collections import Counter
from dataclasses import dataclass, field
from random import Random
from time import perf_counter, process_time

from app.runs.rewinding.cause_search import search_for
from app.runs.rewinding.history import History
from engine.base.duration import NEVER, SECOND
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.events import KIND, NOBODY, SOURCE, TARGET, Kind
from engine.tools.explanation.missing import named_agents
from engine.views.events import event_line
from scenarios.launch import launch_sides
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find

GUILTY_KINDS = ("link loss", "agent loss", "heavy loss", "latency", "partition", "crash", "freeze")
DRAWS = 4
LINES_PER_RUN = 3


def history_of(name, seed, script, until, params=None):
    """Return the history of a demo that has run `script` up to `until` seconds."""
    kind = find(name)
    sim = launch_sides(kind, with_preset(kind, DEMO, params or {}), seed)[1]
    for line in script:
        sim.apply(line)
    history = History(sim, perf_counter)
    while history.advance(round(until * SECOND), 2_048):
        history.take_checkpoint()
    return history


def lines_of(sim):
    """Return the scenario's notes that have a line in Events, each with that line."""
    notes = [note for note in sim.trace.notes if note.kind not in ENGINE_NOTE_KINDS]
    return [(note, line) for note in notes if (line := event_line(sim, sim.trace.describe_note(note)))]


def cause_of(history, note, line):
    """Return the cause that the dialog would name for `note`, or None."""
    search = search_for(history, note.index, line.text)
    if search is None:
        return None
    for _ in search.steps():
        pass
    return search.cause


@dataclass
class Score:
    counts: Counter = field(default_factory=Counter)
    mistakes: list = field(default_factory=list)
    cpu_seconds: list = field(default_factory=list)

    def add(self, outcome, description):
        self.counts[outcome] += 1
        if outcome not in ("guilty", "routine"):
            self.mistakes.append(f"{outcome}: {description}")

    @property
    def warnings(self):
        return self.counts["guilty"] + self.counts["innocent"] + self.counts["unknown"]

    @property
    def routine_lines(self):
        return self.counts["routine"] + self.counts["routine blamed"]


class Trial:
    """A demo with a guilty fault of the given kind, and an innocent one. `seed` also chooses the agents and times."""

    def __init__(self, name, seed, kind, *, is_repaired):
        self.name, self.seed = name, seed
        self.random = random = Random(f"{name} {seed} {kind}")
        second = find(name).default_speed  # of watching
        self.until = 30 * second
        self.plain = history_of(name, seed, [], self.until).sim
        first_agents = len(history_of(name, seed, [], 0).sim.names)
        events = [event for event in self.plain.trace.ring if event[KIND] <= Kind.ENVELOPE]
        links = [(one[SOURCE], one[TARGET]) for one in events if one[SOURCE] not in (one[TARGET], NOBODY)]
        links = [link for link in links if max(link) < first_agents]
        sender, receiver = (self.plain.names[agent] for agent in random.choice(links))
        bystander = random.choice([one for one in self.plain.names[:first_agents] if one not in (sender, receiver)])
        latency, usual_loss = self.plain.params.latency, f"{100 * self.plain.params.loss:g}%"
        fault, repair = {
            "link loss": (f"loss 100% {sender} > {receiver}", f"loss {usual_loss} {sender} > {receiver}"),
            "agent loss": (f"loss 100% * - {sender}", f"loss {usual_loss} * - {sender}"),
            "heavy loss": (f"loss 80% {sender} - {receiver}", f"loss {usual_loss} {sender} - {receiver}"),
            "latency": (f"latency {15 * latency:.3f}s", "latency default"),
            "partition": (f"partition {sender} | *", "heal"),
            "crash": (f"crash {sender}", f"restart {sender}"),
            "freeze": (f"freeze {sender}", f"thaw {sender}"),
        }[kind]
        start = random.uniform(5, 10) * second
        self.guilty = [f"at {start:.3f}s {fault}"]
        if is_repaired:
            self.guilty.append(f"at {start + random.uniform(5, 12) * second:.3f}s {repair}")
        harmless = ["duplicate 10%", "reorder 5%"] + ([] if kind == "latency" else [f"latency {latency:.3f}s"])
        other = [f"crash {bystander}", f"loss 10% {bystander} - {receiver}", f"slow {bystander} 1.5x"]
        self.harmless = [f"at {random.uniform(3, 12) * second:.3f}s {random.choice(harmless)}"]
        self.innocent = [f"at {random.uniform(3, 12) * second:.3f}s {random.choice([*other, random.choice(harmless)])}"]

    def run(self, script):
        return history_of(self.name, self.seed, script, self.until)

    def sample(self, lines):
        return self.random.sample(lines, min(LINES_PER_RUN, len(lines)))

    def add_to(self, score):
        """Ask why about some warnings that the guilty fault caused, and about some routine lines."""
        both = self.run([*self.guilty, *self.innocent])
        usual = {note.kind for note in self.plain.trace.notes}
        without = [self.run([*self.innocent, f"at 0s reseed {draw}"]).sim for draw in range(1, DRAWS)]
        possible = usual | {note.kind for sim in [self.run(self.innocent).sim, *without] for note in sim.trace.notes}
        alone = self.run(self.guilty).sim
        caused = {(note.kind, named_agents(alone, note)) for note in alone.trace.notes if note.kind not in possible}
        lines = lines_of(both.sim)
        warnings = [pair for pair in lines if pair[1].tone in ("warn", "bad")]
        for note, line in self.sample([one for one in warnings if self._key(both, one[0]) in caused]):
            began = process_time()
            cause = cause_of(both, note, line)
            score.cpu_seconds.append(process_time() - began)
            is_guilty = cause and self.guilty[0].startswith(f"at {cause.fault[0].start.time / SECOND:.3f}s")
            outcome = "guilty" if is_guilty else "innocent" if cause else "unknown"
            score.add(outcome, self._describe([*self.guilty, *self.innocent], line))
        self._add_routine(score, both, [one for one in lines if one not in warnings and one[0].kind in usual])
        harmless = self.run(self.harmless)
        routine = [one for one in lines_of(harmless.sim) if one[0].kind in usual]
        self._add_routine(score, harmless, [one for one in routine if one[1].tone in ("warn", "bad")] or routine)

    def _add_routine(self, score, history, lines):
        first_fault = history.sim.fault_log.spans.between(0, NEVER)[:1]
        for note, line in self.sample([one for one in lines if all(one[0].time > f.start.time for f in first_fault)]):
            outcome = "routine blamed" if cause_of(history, note, line) else "routine"
            score.add(outcome, self._describe(history.sim.commands, line))

    def _key(self, history, note):
        return note.kind, named_agents(history.sim, note)

    def _describe(self, script, line):
        return f"{self.name}, seed {self.seed}, {'; '.join(script)}: {line.time / SECOND:.3f}s {line.text}"


def score_of(names, seeds):
    """Try each kind of guilty fault in each demo with each seed. Half of the faults are repaired."""
    score = Score()
    for name in names:
        for seed in seeds:
            for position, kind in enumerate(GUILTY_KINDS):
                Trial(name, 100 * seed + position, kind, is_repaired=(seed + position) % 2).add_to(score)
    return score
