"""Checks that nothing but its inputs changes a run: no other process, checkpoint, view or shared message."""

import json
import os
import pickle
import subprocess
import sys
from collections.abc import Iterator, Mapping
from typing import Any

from app.base.reports.output import as_json
from app.entry.commandline.check.faults import run_with_random_faults
from app.entry.commandline.check.subject import FRAMES_PER_RUN, MAX_EVENTS, Problem, Subject
from app.ui.guides.response_check import long_headline
from engine.base.errors import ScenarioError
from engine.base.module_names import IMPORT_ROOT
from engine.base.plural import plural
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NOBODY, NUMBER, TARGET
from engine.simulation import Simulation
from engine.views.framing import Framer
from engine.views.rows import shown_row

MAX_STEPPED_EVENTS = 400  # For the check that inspects messages after every event.


def check_determinism(subject: Subject) -> Problem | None:
    """Check that the run is the same when repeated, both here and in processes with other hash seeds."""
    sims = [subject.start_run() for _ in range(2)]
    for sim in sims:
        sim.finish(events=MAX_EVENTS)
    first, second = (_digest_and_metrics(sim) for sim in sims)
    if first != second:
        return Problem(_describe_difference(first, second, "run a second time"), subject.seed, dict(subject.params))
    subject.current_run.clear()
    for hash_seed in ("1", "2"):
        other_process = _run_in_subprocess(subject, hash_seed)
        if other_process != first:
            description = _describe_difference(
                first, other_process, "run in another process; avoid `hash()` and iteration over sets"
            )
            return Problem(description, subject.seed, dict(subject.params))
    return None


def check_checkpoints(subject: Subject) -> Problem | None:
    """Check that a run continues identically from a checkpoint, in the same simulation and in a new one."""
    sim = subject.start_run()
    sim.finish(events=MAX_EVENTS)
    half = sim.events // 2
    expected = _digest_and_metrics(sim)
    for how, other in (("from a checkpoint", None), ("in a new simulation", subject.start_run())):
        original = subject.start_run()
        original.run(events=half)
        checkpoint = original.checkpoint()
        original.finish(events=MAX_EVENTS - half)
        resumed = original if other is None else other
        resumed.restore(checkpoint)
        resumed.finish(events=MAX_EVENTS - half)
        if _digest_and_metrics(resumed) != expected:
            hint = "; keep all state in the agents' attributes, not in the scenario"
            return Problem(
                _describe_difference(expected, _digest_and_metrics(resumed), f"resumed {how}") + hint, subject.seed
            )
    return None


def check_views(subject: Subject) -> Problem | None:
    """Check that building views and inspecting agents does not change the run, and raises no exception under faults."""
    subject.current_run.clear()  # or its events would be the only sign of progress
    if warning := long_headline(subject.kind, subject.seed):
        subject.warnings["headlines"] = warning
    displayed, headless = subject.start_run(), subject.start_run()
    framer = Framer(displayed)
    for index in range(FRAMES_PER_RUN):
        displayed.run(events=MAX_EVENTS // FRAMES_PER_RUN)
        framer.frame()
        for agent in displayed.present()[index::FRAMES_PER_RUN]:
            framer.inspect(agent)
        subject.warnings.update(_row_warnings(displayed))
    headless.run(events=MAX_EVENTS // FRAMES_PER_RUN * FRAMES_PER_RUN)
    if _digest_and_metrics(displayed) != _digest_and_metrics(headless):
        return Problem(
            _describe_difference(_digest_and_metrics(headless), _digest_and_metrics(displayed), "displayed"),
            subject.seed,
            dict(subject.params),
        )
    list(run_with_random_faults(subject, is_displayed=True))
    return None


def _row_warnings(sim: Simulation) -> Iterator[tuple[str, str]]:
    """Yield the role and a warning for each agent whose row has more or fewer cells than there are columns."""
    columns = len(type(sim.scenario).columns)
    for row in [shown_row(sim, agent) for agent in sim.present()]:
        if len(row.cells) != columns:
            yield (
                row.role,
                f"agent_row() gives {row.name} {plural(len(row.cells), 'cell')} for {plural(columns, 'column')}, so a "
                "value may be missing or under the wrong heading; give the cells by key with row_of()",
            )


def check_message_immutability(subject: Subject) -> Problem | None:
    """Check that no message is modified in flight. Several receivers may share one message object."""
    sim = subject.start_run()
    sent: dict[int, tuple[Any, bytes]] = {}
    for _ in range(MAX_STEPPED_EVENTS):
        for event in sim.calendar:
            if event[KIND] in IN_FLIGHT and event[NUMBER] not in sent:
                sent[event[NUMBER]] = event[MESSAGE], pickle.dumps(event[MESSAGE])
        if not sim.step():
            break
        executed = sim.trace.ring.at(sim.events)
        assert executed is not None
        for message, before in sent.values():
            if pickle.dumps(message) != before:
                culprit = "the scenario" if executed[TARGET] == NOBODY else sim.names[executed[TARGET]]
                message_type = type(message).__name__
                description = (
                    f"{culprit} modifies a {message_type} in flight at event {sim.events}; send a copy instead"
                )
                return Problem(description, sim.seed, dict(subject.params))
        sent = {number: entry for number, entry in sent.items() if number != executed[NUMBER]}
    return None


def _digest_and_metrics(sim: Simulation) -> dict[str, Any]:
    """Return the digest and metrics of `sim`, as they would be parsed from JSON."""
    result: dict[str, Any] = json.loads(as_json({"digest": sim.digest, "metrics": sim.metrics()}))
    return result


def _run_in_subprocess(subject: Subject, hash_seed: str) -> dict[str, Any]:
    start = "import sys; sys.path.insert(0, sys.argv.pop(1)); import swarmscope; sys.exit(swarmscope.main())"
    options = [f"--seed={subject.seed}", f"--events={MAX_EVENTS}"]
    options += [f"--param={name}={value}" for name, value in subject.params.items()]
    process = subprocess.run(
        [sys.executable, "-P", "-c", start, str(IMPORT_ROOT), "run", subject.name, "--json", *options],
        env={**os.environ, "PYTHONHASHSEED": hash_seed},
        capture_output=True,
        check=False,
    )
    try:
        outcome = json.loads(process.stdout)
    except ValueError:
        raise ScenarioError(
            f"the scenario fails in another process: {process.stderr.decode(errors='replace').strip()}"
        ) from None
    return {"digest": outcome["digest"], "metrics": outcome["metrics"]}


def _describe_difference(first: Mapping[str, Any], second: Mapping[str, Any], when: str) -> str:
    if first["digest"] != second["digest"]:
        return f"the events differ when the run is {when}"
    changed = next(name for name, value in first["metrics"].items() if second["metrics"].get(name) != value)
    return f"the metric {changed} differs when the run is {when}"
