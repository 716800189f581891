"""Carries a sweep out: what its folder lacks is run, on all cores here or on a cluster, and kept as it comes."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from app.jobs import Crew, cores
from app.recordings.format import source_of
from app.sweeps.cluster import Cluster
from app.sweeps.folder import Folder
from app.sweeps.trial import Row, Trial
from engine.duration import SECOND, brief_duration
from engine.errors import ScenarioError
from engine.history.describe import plural
from engine.sweep.plan import Job, make_plan
from scenarios.launch import read_script
from scenarios.registry import SOURCE, find
from scenarios.sides import SideBySide

if TYPE_CHECKING:
    from app.sweeps.order import Order
    from engine.scenario import Scenario

Told = Callable[[float, str], None]
"""Is told how much is done, from 0 to 1, and that in words."""


class Sweep:
    """An order whose scenario is found, and whose runs are planned. `kind` is the scenario where its name is not enough
    to find it. Raises ScenarioError, ParameterError or CommandError."""

    def __init__(self, order: Order, kind: type[Scenario] | None = None) -> None:
        self.kind = find(order.scenario) if kind is None else kind
        if issubclass(self.kind, SideBySide):
            raise ScenarioError(f"{self.kind.name} is several runs; sweep each of its scenarios")
        read_script(order.script, self.kind)
        self.order = order if kind else replace(order, source=source_of(self.kind))  # a notebook has no file
        self.plan = make_plan(self.kind.Params, order.params, order.seeds, order.seed, order.latin, self.kind.name)
        source = getattr(sys.modules[self.kind.__module__], SOURCE, None)
        self.trial = Trial(order.scenario if kind is None else kind, source, order.script, order.until)

    def carry_out(self, folder: Folder, jobs: int | None, cluster: str | None, told: Told) -> None:
        """Do all runs that are not in the folder yet. Whatever ends it before, what is done stays there."""
        known, runs = folder.count, self.plan.runs
        if known >= runs:
            return
        crew: Crew[Job, Row] | Cluster[Job, Row]
        crew = Cluster(self.trial, cluster) if cluster else Crew(self.trial, min(jobs or cores(), runs - known))
        begun = time.monotonic()
        with crew:
            for _, row in crew.map(job for job in self.plan.jobs() if folder.lacks(job)):
                folder.add(row)
                left = (time.monotonic() - begun) / (folder.count - known) * (runs - folder.count)
                told(folder.count / runs, f"{folder.count:,} of {plural(runs, 'run')}, {_in_words(left)} left")


def _in_words(left: float) -> str:
    """A time in seconds, no more exact than it can be known: `40s`, `12m`, `3.5h`."""
    if left < 90:
        return brief_duration(round(left) * SECOND)
    return f"{left / 60:.0f}m" if left < 5400 else f"{left / 3600:.1f}h"
