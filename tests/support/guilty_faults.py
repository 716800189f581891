"""Builds runs with one guilty and one innocent fault, in which the cause of a warning follows from the construction.

The guilty fault caused a warning if the run with only that fault has one like it, and if no run without that fault has
a warning of its kind in that time, whatever the draws. A line is routine if the run without faults has lines of its
kind, and if it is not a warning or the only fault is harmless.
"""

from collections import Counter
from dataclasses import dataclass, field
from random import Random
from time import perf_counter, process_time

from app.runs.cause_search.event_search import EventSearch
from app.runs.questions.searches import search_for_line
from app.runs.rewinding.history import History, run_safely
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, SECOND
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.events import KIND, NOBODY, SOURCE, TARGET, Kind
from engine.tools.explanation.shared.trace_queries import named_agents
from engine.views.events import event_line
from scenarios.launch import launch_sides
from scenarios.pow.protocol.chain import short_id
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find

GUILTY_KINDS = ("link loss", "agent loss", "heavy loss", "latency", "partition", "crash", "freeze")
DRAWS = 3
RARE_FORKS = {"latency": 0.02}  # in the demo of pow, a fork proves no fault
LINES_PER_RUN = 3


def demo_with(name, seed, script, params=None, *, record=False):
    kind = find(name)
    sim = launch_sides(kind, with_preset(kind, DEMO, params or {}), seed, record=record)[1]
    for line in script:
        sim.apply(line)
    return sim


def history_of(name, seed, script, until, params=None, *, is_typed=False):
    """Return the history of a demo that has run `script` up to `until` seconds.

    With `is_typed`, each command is given as on the screen, so it follows the other events of its time.
    """
    history = History(demo_with(name, seed, [] if is_typed else script, params, record=True), perf_counter)
    for timed in sorted([parse(line, {}) for line in script if is_typed], key=lambda timed: timed.at):
        _advance(history, timed.at)
        history.apply(ScheduledCommand(timed.command))
    _advance(history, round(until * SECOND))
    return history


def _advance(history, until):
    while history.advance(until, 2_048):
        history.take_checkpoint()


def lines_of(sim, since=0):
    """Return the scenario's notes that have a line in Events, from `since` seconds on, each with that line."""
    notes = [note for note in sim.trace.notes if note.kind not in ENGINE_NOTE_KINDS and note.time > since * SECOND]
    return [(note, line) for note in notes if (line := event_line(sim, sim.trace.describe_note(note)))]


def warnings_of(sim, since=0):
    return [(note, line) for note, line in lines_of(sim, since) if line.tone in ("warn", "bad")]


def finished_search(history, note, line):
    """Return the search of the dialog for `note` once it has ended, or None."""
    search = search_for_line(history, note.index, note.serial)
    for _ in search.steps() if search else ():
        pass
    return search


def causes_of(history, note, line):
    """Return the faults that the dialog would name for `note`."""
    search = finished_search(history, note, line)
    return search.causes if search else []


def script_with_repair(script, evidence, repair):
    """Return `script`, in which a user has repaired or left out the fault as the sentence about `evidence` says."""
    start = evidence.fault.first_span.start
    if evidence.repaired_at > start.time:
        return [*script, f"at {evidence.repaired_at / SECOND}s {repair}"]
    timed = [(parse(line, {}), line) for line in script]
    kept = [line for one, line in timed if (one.at, one.command) != (start.time, start.command)]
    assert len(kept) == len(script) - 1
    return kept


def has_outcome(sim, note, since):
    """Return whether any agent of `sim` has had the outcome of `note` from `since` (µs) on, by its notes or state.

    Only the names and ids in the note count, and neither its numbers nor its author. The first announcement of a task
    is not a warning, though.
    """
    if note.kind == "reorg":  # Events folds the reorgs of several miners into one line
        reorgs = [reorg for miner in sim.agents for reorg in miner.reorgs if reorg.time >= since]
        return any((short_id(one.left), short_id(one.joined)) == (note.data.left, note.data.joined) for one in reorgs)
    names = {field: value for field, value in note.data.items() if isinstance(value, str)}
    return any(
        all(other.data.get(field) == value for field, value in names.items())
        and named_agents(sim, other) == named_agents(sim, note)
        for other, _ in warnings_of(sim, since / SECOND)
        if other.kind == note.kind
    )


@dataclass
class Score:
    counts: Counter = field(default_factory=Counter)
    mistakes: list = field(default_factory=list)
    cpu_seconds: list = field(default_factory=list)

    def add(self, outcome, description):
        self.counts[outcome] += 1
        if outcome not in ("guilty", "routine", "true claim"):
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
        self.params = RARE_FORKS if name == "pow" and seed % 3 else {}
        self.random = random = Random(f"{name} {seed} {kind}")
        second = find(name).default_speed  # of watching
        self.until = 30 * second
        self.plain = self.run([])
        first_agents = len(demo_with(name, seed, [], self.params).names)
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
            "latency": (f"latency {max(15 * latency, second):.3f}s", "latency default"),
            "partition": (f"partition {sender} | *", "heal"),
            "crash": (f"crash {sender}", f"restart {sender}"),
            "freeze": (f"freeze {sender}", f"thaw {sender}"),
        }[kind]
        self.repair = repair
        self.start = start = round(random.randint(10, 20) / 2 * second, 3)  # timers often expire then too
        self.guilty = [f"at {start:.3f}s {fault}"]
        if is_repaired:
            self.guilty.append(f"at {start + random.uniform(5, 12) * second:.3f}s {repair}")
        harmless = ["duplicate 10%", "reorder 5%"] + ([] if kind == "latency" else [f"latency {latency:.3f}s"])
        other = [f"crash {bystander}", f"loss 10% {bystander} - {receiver}", f"slow {bystander} 1.5x"]
        self.harmless = [f"at {random.uniform(3, 12) * second:.3f}s {random.choice(harmless)}"]
        innocent_start = round(random.uniform(3, 12) * second, 3) + 0.0005  # never the time of the guilty fault
        self.innocent = [f"at {innocent_start:.4f}s {random.choice([*other, random.choice(harmless)])}"]

    def run(self, script, until=None):
        sim = demo_with(self.name, self.seed, script, self.params)
        run_safely(sim, until or round(self.until * SECOND), NEVER)
        return sim

    def history(self, script):
        return history_of(self.name, self.seed, script, self.until, self.params, is_typed=self.is_typed)

    @property
    def is_typed(self):
        return self.seed % 4 < 2

    def sample(self, lines):
        return self.random.sample(lines, min(LINES_PER_RUN, len(lines)))

    def add_to(self, score):
        """Ask why about some warnings that the guilty fault caused, and about some routine lines."""
        both = self.history([*self.guilty, *self.innocent])
        for note, line in self.sample(self._caused_warnings(both.sim)):
            began = process_time()
            search = finished_search(both, note, line)
            causes = search.causes if search else []
            score.cpu_seconds.append(process_time() - began)
            is_guilty = [fault.start_time for fault in causes] == [round(self.start * SECOND)]
            score.add("guilty" if is_guilty else "innocent" if causes else "unknown", self._describe(both, line))
            if is_guilty and isinstance(search, EventSearch) and search.repair_evidence and not self.is_typed:
                self._add_claim(score, search.repair_evidence, note, self._describe(both, line))
        usual = {(note.kind, line.tone) for note, line in lines_of(self.plain)}
        lines = [pair for pair in lines_of(both.sim, self.start) if pair[1].tone not in ("warn", "bad")]
        self._add_routine(score, both, lines, usual)
        harmless = self.history(self.harmless)
        lines = warnings_of(harmless.sim, self.start) or lines_of(harmless.sim, self.start)
        self._add_routine(score, harmless, lines, usual)

    def _add_claim(self, score, evidence, note, description):
        """Test the sentence about the replay in a plain run. Commands after the present are unknown to the search."""
        script = [line for line in (*self.guilty, *self.innocent) if parse(line, {}).at <= self.until * SECOND]
        repaired = self.run(script_with_repair(script, evidence, self.repair), evidence.until)
        score.add("false claim" if has_outcome(repaired, note, evidence.repaired_at) else "true claim", description)

    def _caused_warnings(self, both):
        alone = self.run(self.guilty)
        caused = {(note.kind, named_agents(alone, note)) for note, _ in warnings_of(alone, self.start)}
        found = [
            pair for pair in warnings_of(both, self.start) if (pair[0].kind, named_agents(both, pair[0])) in caused
        ]
        for draw in range(DRAWS if found else 0):
            without = self.run([*self.innocent, f"at 0s reseed {draw}"] if draw else self.innocent)
            possible = {note.kind for sim in (without, self.plain) for note, _ in warnings_of(sim, self.start)}
            found = [(note, line) for note, line in found if note.kind not in possible]
        return found

    def _add_routine(self, score, history, lines, usual):
        for note, line in self.sample([(note, line) for note, line in lines if (note.kind, line.tone) in usual]):
            score.add("routine blamed" if causes_of(history, note, line) else "routine", self._describe(history, line))

    def _describe(self, history, line):
        script = "; ".join(history.sim.commands)
        return f"{self.name} {self.params}, seed {self.seed}, {script}: {line.time / SECOND:.3f}s {line.text}"


def score_of(names, seeds):
    """Try each kind of guilty fault in each demo with each seed. Half of the faults are repaired."""
    score = Score()
    for name in names:
        for seed in seeds:
            for position, kind in enumerate(GUILTY_KINDS):
                Trial(name, 100 * seed + position, kind, is_repaired=(seed + position) % 2).add_to(score)
    return score
