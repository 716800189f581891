"""The drawn cells of the Metrics pane against the run, under random faults, repairs and rewinds."""

import math
import re
from collections import Counter, defaultdict
from itertools import count, repeat

import pytest

from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.declarations.recent import MeanLatency, Percentile, Ratio
from engine.declarations.work import work_of
from engine.simulation import Simulation
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.queries import cluster as pow_cluster
from scenarios.scaling.queries.cluster import waiting_arrivals
from tests.support.app import NARROW, WIDE, open_live_screen
from tests.support.random_faults import demo_screen, faulty_run, play_until, read
from tests.support.scenarios import NAMES, SINGLE

FLAGSHIPS = ("gossip", "auction", "pow", "pbft", "scaling")
OTHERS = tuple(name for name in NAMES if name not in FLAGSHIPS)
RATES = {"messaging": "delivered", "paxos": "decided", "raft": "answered", "streams": "consumed"}


class Replay:
    """Repeats a run without sampling and windows. It keeps every note, and every value that the meters receive."""

    def __init__(self, run):
        self.sim = sim = Simulation(type(run.scenario)(run.params), run.seed)
        for command in run.commands:
            sim.schedule(command)
        self.notes, self.values, self.ticks = [], defaultdict(list), defaultdict(list)
        sim.note_listeners.append(self.notes.append)
        observe = sim.meters.observe
        sim.meters.observe = lambda name, value: (self.values[name].append((sim.now, value)), observe(name, value))
        sim.meters.tick = lambda name, now, amount=1: self.ticks[name].extend([now] * amount)
        self.start = 0
        self._totals = {}

    def run_through(self, times):
        """Stop at each of `times`, and yield the recent metrics there by label."""
        sim = self.sim
        step = round(sim.scenario.rate_window * SECOND / 10)
        starts = {now: max(0, now // step - 9) * step for now in times}
        ratios = {spec.name: spec.recent for spec in sim.scenario.metrics if isinstance(spec.recent, Ratio)}
        totals = {0: dict.fromkeys(ratios, (0, 0))}
        for time in sorted({*times, *[start - 1 for start in starts.values() if start]}):
            sim.run_to(time)
            totals[time + 1] = {name: ratio.totals(sim) for name, ratio in ratios.items()}
            if time in starts:
                self.start = starts[time]
                values = self._from_meters(totals[self.start], totals[time + 1])
                values |= FROM_NOTES.get(sim.scenario.name, lambda replay: {})(self)
                yield {sim.scenario.metric_labels[name]: value for name, value in values.items()}

    def _from_meters(self, before, after):
        values = {}
        for spec in self.sim.scenario.metrics:
            if isinstance(spec.recent, Percentile):
                samples = [
                    value for name in spec.recent.names for time, value in self.values[name] if time >= self.start
                ]
                values[spec.name] = percentile(samples, spec.recent.share, self.ages(spec.recent.open_arrivals))
            elif spec.name in after:
                amount, base = (new - old for new, old in zip(after[spec.name], before[spec.name], strict=True))
                values[spec.name] = min(max(0, amount / base), 1 if spec.is_share else math.inf) if base > 0 else None
                if isinstance(spec.recent, MeanLatency):
                    values[spec.name] = mean_latency(amount, base, self.ages(spec.recent.open_arrivals))
        if counted := RATES.get(self.sim.scenario.name):
            row = next(spec.row_name for spec in self.sim.scenario.live_metrics if spec.unit == "/s")
            values[row] = self.rate([time for time in self.ticks[counted] if time >= self.start])
        return values

    def ages(self, open_arrivals):
        """Return the seconds for which each unfinished unit has waited."""
        return [(self.sim.now - time) / SECOND for time in open_arrivals(self.sim)] if open_arrivals else []

    def recent(self, kind):
        """Return the notes of the class named `kind` in the window."""
        return [note for note in self.notes if type(note.data).__name__ == kind and note.time >= self.start]

    def rate(self, items):
        return len(items) * SECOND / (self.sim.now - self.start)


def percentile(values, share, ages):
    both = [sorted(one)[math.ceil(share * len(one)) - 1] for one in (values, values + ages) if one]
    return max(both, default=None)


def mean_latency(total, count, ages):
    finished = total / count if count else None
    with_ages = (total + math.fsum(ages)) / (count + len(ages)) if ages else 0
    return with_ages if with_ages > 1.1 * (finished or 0) else finished


def mean(values):
    return math.fsum(values) / len(values) if values else None


def pbft_values(replay):
    waits = [wait for time, wait in replay.values["latency"] if time >= replay.start]
    answers, ages = replay.recent("Answered"), replay.ages(work_of(replay.sim).open_arrivals)
    assert all(wait >= note.data.waited / SECOND for wait, note in zip(waits, answers, strict=True))
    return {
        "throughput": replay.rate(waits),
        "commit_latency_p50": percentile(waits, 0.5, ages),
        "commit_latency_p95": percentile(waits, 0.95, ages),
    }


def scaling_values(replay):
    done, ages = replay.recent("Done"), replay.ages(work_of(replay.sim).open_arrivals)
    waited = sum(note.data.wait for note in done) / SECOND
    return {
        "completion_rate": replay.rate(done),
        "latency_p95": percentile([(note.time - note.data.since) / SECOND for note in done], 0.95, ages),
        "wait_mean": mean_latency(waited, len(done), replay.ages(waiting_arrivals)),
    }


def auction_values(replay):
    first_ends = {note.data.task: note for note in reversed(replay.notes) if type(note.data).__name__ == "Ended"}
    done = [note for note in first_ends.values() if note.data.became == "done" and note.time >= replay.start]
    waits = [wait for time, wait in replay.values["wait at start"] if time >= replay.start]
    first_starts = {note.data.task: note.time for note in reversed(replay.notes) if note.kind == "began"}
    # A task waits for a second start only if its first execution was lost.
    assert sum([time >= replay.start for time in first_starts.values()]) <= len(waits) <= len(replay.recent("Began"))
    ages = replay.ages(work_of(replay.sim).open_arrivals)
    return {"completion_rate": replay.rate(done), "wait_mean": mean_latency(math.fsum(waits), len(waits), ages)}


def pow_values(replay):
    chain = pow_cluster.canonical_chain(replay.sim)
    canonical = {(short_id(chain.miner.tree.id_at(height)), height) for height in range(chain.tip.height + 1)}
    mined = [(note.data.block, note.data.height) for note in replay.recent("Mined")]
    return {"stale_rate": mean([block not in canonical for block in mined])}


def gossip_values(replay):
    """Return the time to all of the latest update that every running agent has received within the window."""
    gauges = replay.sim.meters.gauges
    is_recent = any(note.time == gauges.get("reached all at") for note in replay.recent("Heard"))
    return {"time_to_all": replay.sim.metrics()["time_to_all"] if is_recent else None}


FROM_NOTES = {
    "gossip": gossip_values,
    "pbft": pbft_values,
    "scaling": scaling_values,
    "auction": auction_values,
    "pow": pow_values,
}


def check_recent_values(run, frames):
    """Compare each drawn recent value with that of a replay. Return how many were compared."""
    compared = 0
    for frame, expected in zip(frames, Replay(run).run_through([frame.now for frame in frames]), strict=True):
        for label, row in frame.rows.items():
            if label in expected:
                value = expected[label]
                assert not row.is_whole_run
                binning = 0.008 * (value or 0) if re.search(r"p\d\d$", label) else 0  # a percentile's histogram
                assert row.number == pytest.approx(value, abs=row.rounding + binning), (label, frame.now, run.commands)
                compared += 1
    return compared


NUMBER = r"(?<![\w.,#/–-])(?<!of )(?<!from )(?<!between )(?<!more: )(\d[\d,]*(?:\.\d+)?%?)(?![\w/–]|[.,]\d)"
SYNONYMS = {
    "scaling": {"queue": rf"{NUMBER} (?:tasks? )?queued"},
    "messaging": {"duplicates": rf"{NUMBER} duplicated"},
    "knowledge": {"stated facts": rf"{NUMBER} stated"},
    "hybrid": {"finalized": rf"(?:final up to|stalled at height) {NUMBER}"},
    "security": {"attacks": rf"{NUMBER} attempts"},
    "pbft": {"view": rf"View {NUMBER}, primary"},
    "auction": {"open tasks": rf"{NUMBER} open"},
}
"""Other words with which the panes of a scenario show a metric."""
PER_ITEM = ("view", "term", "height")
"""Words that also label one agent's own value, or a column of the block tree."""


def numbers_elsewhere(name, frame):
    """Yield the label of each drawn metric that another pane shows too, with both numbers and that pane's line."""
    for label, row in frame.rows.items():
        words = re.escape(label)
        patterns = [rf"{NUMBER} {words}\b(?! [a-z\d])", rf"(?<![a-z] )\b{words}:? {NUMBER}(?! [a-z])"]
        patterns = [] if label in PER_ITEM else patterns
        patterns += [SYNONYMS[name][label]] if label in SYNONYMS.get(name, ()) else []
        for line in (*frame.status_line, *frame.main_view, *frame.agents):
            for pattern in patterns:
                for number in re.findall(pattern, line):
                    yield label, row.value, number, line
    informed = re.search(r"(\d+) of (\d+)(?: live agents)? (?:informed|have)", " ".join(frame.main_view))
    if "coverage" in frame.rows and re.search(
        r"All (\d+ )?(live )?(informed|have)|to all \d", " ".join(frame.main_view)
    ):
        yield "coverage", frame.rows["coverage"].value, "100%", "All informed"
    elif informed and "coverage" in frame.rows:
        drawn = frame.rows["coverage"].value
        decimals = int("." in drawn or not frame.has_control)  # a narrow column rounds both values
        share = f"{100 * int(informed[1]) / int(informed[2]):.{decimals}f}".removesuffix(".0")
        yield "coverage", drawn.replace(".0%", "%"), f"{share}%", informed[0]


async def check(name, seed, size):
    """Check all properties on one run. Return the numbers of recent values and of shared quantities compared."""
    async with faulty_run(name, seed, size) as (run, pairs):
        frames = [live for live, _ in pairs]
        for live, rewound in pairs:
            assert rewound.metrics == live.metrics, run.commands
        assert run.sample_error is None
        recent = check_recent_values(run, frames) if name in SINGLE else 0
    shared = [found for pair in pairs for frame in pair for found in numbers_elsewhere(name, frame)]
    assert [found for found in shared if found[1] != found[2]] == []
    return Counter(recent=recent, shared=len(shared))


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "size"), [(name, 1, (NARROW, WIDE)[at % 2]) for at, name in enumerate(FLAGSHIPS)]
)
async def test_the_drawn_metrics_agree_with_the_trace_and_with_the_other_panes(name, seed, size):
    compared = await check(name, seed, size)
    assert compared["recent"] >= 5
    assert compared["shared"] or name != "gossip"  # the others show each of their main metrics once


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "seed", "size"),
    [
        *zip(FLAGSHIPS, count(0, 2), repeat(WIDE)),
        *zip(FLAGSHIPS, count(10, 2), repeat(NARROW)),
        *zip(OTHERS[::2], count(1, 4), repeat(WIDE)),
        *zip(OTHERS[1::2], count(45, 4), repeat(NARROW)),
    ],
)
async def test_the_drawn_metrics_agree_with_the_run_in_every_scenario(name, seed, size):
    await check(name, seed, size)


@pytest.mark.integration
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_pbft_shows_the_effect_of_latency_until_its_repair_has_settled(size):
    async with demo_screen("pbft", 3, size) as (screen, pilot):

        async def frame_at(seconds, command=""):
            play_until(screen, seconds * SECOND)
            frame = await read(screen, pilot)
            if command:
                screen.driver.apply(parse(command, {}))
            return frame

        healthy = await frame_at(18, "latency 200ms")
        assert healthy.rows["latency p50"] == ("0.24s", "", False)
        assert healthy.rows["answered"].is_whole_run is (size == WIDE)  # a narrow title gives a window only to rates
        for frame in (await frame_at(22), await frame_at(36, "latency 50ms")):
            assert size == NARROW or len(frame.rows) == len(healthy.rows)  # the fault takes no row
            assert frame.rows["latency p50"].number > 0.98  # five delays, and the time in the client's queue
            assert 0.2 <= float(frame.rows["latency p50"].control.removesuffix("s")) < 0.3
            assert int(frame.rows["answered"].control) > frame.rows["answered"].number
        await frame_at(50, "crash r0,r1")
        assert (await frame_at(54, "restart r0,r1")).rows["latency p50"].number > 1  # the ages of the waiting requests


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "label"),
    [
        ("scaling", 911, "at 8s crash coordinator", 12.5, "latency p95"),
        ("gossip", 91, "at 4s partition a-0[1-8] | *", 11.6, "time to all"),
    ],
)
async def test_a_delay_keeps_its_value_although_no_work_has_finished_since_the_fault(
    name, seed, script, seconds, label
):
    async with demo_screen(name, seed, WIDE, script=script) as (screen, pilot):
        play_until(screen, round(seconds * SECOND))
        row = (await read(screen, pilot)).rows[label]
        assert row.number > 1


@pytest.mark.integration
async def test_gossip_labels_the_mean_coverage_of_several_updates():
    async with open_live_screen({}, seed=1, script="at 5s rumour a-02 hello") as (screen, pilot):
        play_until(screen, 4 * SECOND)
        assert "coverage" in (await read(screen, pilot)).rows
        play_until(screen, 5_100_000)
        frame = await read(screen, pilot)
        assert "1 of 40 have f2" in " ".join(frame.main_view)
        assert "coverage" not in frame.rows
        assert frame.rows["mean coverage"].value == "51.2%"
