"""Chooses how often a test's runs sample their metrics.

Sampling changes no event, but takes more than half of a demo's time. The values of the samples decide what a chart
shows. Their times decide when the fault log is updated, and so what a sentence about a fault says. A test gets only as
much as it needs.
"""

from enum import Enum, auto
from fnmatch import fnmatchcase
from functools import cache

import pytest

from engine.declarations.sampled_metrics import measure_each
from engine.runtime.observers import meters
from engine.runtime.observers.meters import SERIES_POINTS
from engine.runtime.observers.sampling import MetricSampler

FEW_SAMPLES = 32
SAMPLES_PER_MEASUREMENT = SERIES_POINTS // FEW_SAMPLES


class Sampling(Enum):
    FEW = auto()  # keeps `FEW_SAMPLES`
    ALL_TIMES = auto()  # samples when the product does, but most samples repeat the values of the previous one
    ALL_VALUES = auto()  # as in the product


NEED_ALL_VALUES = (
    # Screens and pictures
    "app/entry/browser/*",
    "app/entry/pictures/*",
    "app/test_clicks.py",
    "app/ui/screens/live/drawing/*",
    "app/ui/screens/live/layout/*",
    "app/ui/screens/live/several_runs/*",
    "app/ui/screens/live/test_default_screen.py",
    "app/ui/screens/live/test_screen_frame.py",
    "app/ui/screens/test_snapshots.py",
    "engine/views/parts/*",
    "engine/views/test_data_frame.py",
    "engine/views/test_framing.py",
    "engine/views/test_*metrics.py",
    "scenarios/*/screen/*",
    "scenarios/*/test_scenario.py",
    "scenarios/*/test_screen.py",
    "scenarios/*views.py",
    "widgets/*",
    # Series, charts, sweeps and exports
    "app/entry/commandline/test_export.py",
    "app/entry/commandline/test_presets.py",
    "app/entry/commandline/test_sweep.py",
    "app/runs/export/*",
    "app/runs/live/background/*",
    "app/runs/live/several_runs/*",
    "app/runs/rewinding/test_history.py",  # the samples make up most of a checkpoint
    "app/runs/sweeps/*",
    "engine/declarations/authoring/test_mistakes.py",
    "engine/declarations/test_metric_rows.py",
    "engine/declarations/test_theory.py",
    "engine/runtime/checkpoints/*",
    "engine/runtime/observers/*",
    "engine/test_simulation.py",
    "engine/tools/sweep/*",
    "scenarios/*/checks/*",
    "scenarios/scaling/commentary/test_normal_case.py",
    "scenarios/scaling/commentary/test_stories.py",
    "scenarios/scaling/protocol/test_scale_to_zero.py",
    "scenarios/test_guides.py",
    "scenarios/test_shown_labels.py",
    "scenarios/test_subclasses_and_global_state.py",
    # The manual's examples, measurements, and other programs
    "benchmarks/*",
    "external/*",
    "project/*",
)
NEED_ALL_TIMES = (
    # Sentences about faults, and their causes
    "app/entry/commandline/test_analyze.py",
    "app/entry/commandline/test_narrator.py",
    "app/runs/cause_search/test_harm_search.py",
    "app/runs/cause_search/test_violation_search.py",
    "app/runs/control_run/*",
    "app/runs/live/commands/test_fault_*",
    "app/runs/live/pacing/test_step_summary.py",
    "app/ui/*",
    "engine/analysis/*",
    "engine/declarations/test_work.py",
    "engine/runtime/execution/test_cuts.py",
    "engine/runtime/execution/test_steps.py",
    "engine/runtime/liveness/*",
    "engine/test_transcripts.py",
    "engine/tools/explanation/*",
    "engine/views/*",
    "scenarios/*",
    # The conditions of tutorials
    "app/entry/commandline/test_*tutorial*",
    "app/entry/commandline/test_exercises.py",
    "app/entry/commandline/test_worksheet.py",
    "app/runs/exercises/*",
    "app/runs/live/tutorials/*",
)
"""Both are patterns of test files under `tests/`. The first list takes precedence."""

_measure, _theoretical_values = MetricSampler._measure, MetricSampler._theoretical_values


def sampling_of(test: pytest.Item) -> Sampling:
    """Return the sampling that `test` needs. A slow test measures each sample, to find a metric that rarely fails."""
    sampling = _sampling_in(test.nodeid.partition("::")[0])
    if sampling is Sampling.ALL_TIMES and any(map(test.get_closest_marker, ("slow", "fidelity"))):
        return Sampling.ALL_VALUES
    return sampling


@cache
def _sampling_in(path: str) -> Sampling:
    for sampling, patterns in ((Sampling.ALL_VALUES, NEED_ALL_VALUES), (Sampling.ALL_TIMES, NEED_ALL_TIMES)):
        if any(fnmatchcase(path, f"tests/{pattern}") for pattern in patterns):
            return sampling
    return Sampling.FEW


def use_sampling(sampling: Sampling, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make all runs of the current test use `sampling`."""
    repeats = sampling is Sampling.ALL_TIMES
    monkeypatch.setattr(meters, "SERIES_POINTS", FEW_SAMPLES if sampling is Sampling.FEW else SERIES_POINTS)
    monkeypatch.setattr(MetricSampler, "_measure", _measure_or_repeat if repeats else _measure)
    monkeypatch.setattr(MetricSampler, "_theoretical_values", _theory_or_repeat if repeats else _theoretical_values)


def _measure_or_repeat(sampler: MetricSampler):
    sim = sampler._sim
    if len(sim.series.times) % SAMPLES_PER_MEASUREMENT == 0:
        return _measure(sampler)
    states = measure_each({"states": sim.scenario.states}, sim).get("states", b"")  # they are cheap
    return {}, _last_of(sim.series.recent), states  # `Series.add` repeats the values that are left out


def _theory_or_repeat(sampler: MetricSampler):
    series = sampler._sim.series
    return _last_of(series.expected) if len(series.times) % SAMPLES_PER_MEASUREMENT else _theoretical_values(sampler)


def _last_of(columns: dict[str, list[float]]) -> dict[str, float]:
    return {name: values[-1] for name, values in columns.items()}
