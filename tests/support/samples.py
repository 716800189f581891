"""Chooses how many samples of each metric a test's runs keep.

Sampling changes no event, but can take half of a run's time. It does decide what a chart shows, and when the fault log
is updated, so tests of charts and of sentences about faults keep the product's own number.
"""

from fnmatch import fnmatchcase
from functools import cache

FEW_SAMPLES = 32

NEED_ALL_SAMPLES = (
    # Screens and pictures
    "app/entry/browser/*",
    "app/entry/pictures/*",
    "app/test_clicks.py",
    "app/ui/*",
    "engine/views/*",
    "widgets/*",
    # Series, charts, sweeps and exports
    "app/entry/commandline/test_export.py",
    "app/entry/commandline/test_presets.py",
    "app/entry/commandline/test_sweep.py",
    "app/runs/export/*",
    "app/runs/live/background/*",
    "app/runs/live/several_runs/*",
    "app/runs/sweeps/*",
    "engine/declarations/authoring/test_mistakes.py",
    "engine/declarations/test_metric_rows.py",
    "engine/declarations/test_theory.py",
    "engine/runtime/checkpoints/*",
    "engine/runtime/observers/*",
    "engine/test_simulation.py",
    "engine/tools/sweep/*",
    # Sentences about faults, and their causes
    "app/entry/commandline/test_analyze.py",
    "app/entry/commandline/test_narrator.py",
    "app/runs/cause_search/test_harm_search.py",
    "app/runs/cause_search/test_violation_search.py",
    "app/runs/control_run/*",
    "app/runs/live/commands/test_fault_*",
    "app/runs/live/pacing/test_step_summary.py",
    "app/runs/rewinding/test_history.py",  # the samples make up most of a checkpoint
    "engine/analysis/*",
    "engine/declarations/test_work.py",
    "engine/runtime/execution/test_cuts.py",
    "engine/runtime/execution/test_steps.py",
    "engine/runtime/liveness/*",
    "engine/test_transcripts.py",
    "engine/tools/explanation/*",
    # The conditions of tutorials
    "app/entry/commandline/test_*tutorial*",
    "app/entry/commandline/test_exercises.py",
    "app/entry/commandline/test_worksheet.py",
    "app/runs/exercises/*",
    "app/runs/live/tutorials/*",
    # The manual's examples, measurements, and other programs
    "benchmarks/*",
    "external/*",
    "project/*",
    # These record samples only to look at views. Those that draw no chart ask for `few_samples`.
    "scenarios/*",
)
"""Patterns of test files under `tests/`."""


@cache
def needs_all_samples(path: str) -> bool:
    """Return whether the test file at `path`, relative to the repository, keeps the product's number of samples."""
    return any(fnmatchcase(path, f"tests/{pattern}") for pattern in NEED_ALL_SAMPLES)
