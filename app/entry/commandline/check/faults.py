"""Checks of runs with random faults."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import chain
from typing import TypeGuard

from app.entry.commandline.check.subject import MAX_EVENTS, Problem, Subject, describe_first_exception, judge_safety
from engine.base.commands.selection import suggest
from engine.base.errors import CommandError
from engine.base.module_names import PREFIX
from engine.base.streams import Stream
from engine.declarations.decorators import InvariantSpec
from engine.declarations.down_limits import ANY_ROLE, max_down_by_role
from engine.declarations.fault_model import is_exempt, unsafe_combinations
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from engine.tools.hunt.survey import joins_empty_role
from engine.views.framing import Framer
from scenarios.launch import launch

FAULTS_PER_RUN = 24
FAULT_RUNS = 3
BENIGN_FAULTS = (
    "crash {agent}",
    "crash {agent}",
    "restart *",
    "restart *",
    "freeze {agent}",
    "thaw *",
    "partition 50% | *",
    "partition {agent} | *",
    "heal",
    "heal",
    "loss 20%",
    "loss 0%",
    "duplicate 10%",
    "reorder 10%",
)
"""Faults that a protocol must tolerate without violating safety. They include no Byzantine agents or clock skew."""

JOIN = "join 1"
OTHER_FAULTS = (
    JOIN,
    "slow {agent} x3",
    "skew {agent} +200ms",
    "leave {agent}",
    "byzantine {agent} {mode}",
    "byzantine {agent} honest",
    "{scenario_command}",
)
"""Further commands that may violate safety, but must not cause an exception."""


def check_faults(subject: Subject) -> Problem | None:
    """Check that no random fault or scenario command causes an exception."""
    for sim, script in run_with_random_faults(subject):
        if sim.failures:
            return Problem(describe_first_exception(sim), sim.seed, dict(subject.params), tuple(script))
    return None


def check_safety(subject: Subject) -> Problem | None:
    """Check that crashes, partitions and message loss, duplication and reordering violate no safety invariant."""
    for sim, script in run_with_random_faults(subject, BENIGN_FAULTS):
        if description := judge_safety(sim, subject):
            return Problem(description, sim.seed, dict(subject.params), tuple(script))
    return None


def run_with_random_faults(
    subject: Subject, faults: Sequence[str] = BENIGN_FAULTS + OTHER_FAULTS, *, is_displayed: bool = False
) -> Iterator[tuple[Simulation, list[str]]]:
    """Inject random `faults` into a few runs, and yield each run with its script.

    The faults that the scenario declares `unsafe` are skipped. A run stops at its first exception. If it
    `is_displayed`, its views are built after each fault.
    """
    modes = [mode_spec.name for mode_spec in subject.kind.misbehaviours] or ["honest"]
    examples = [spec.example for spec in subject.kind.commands if spec.example] or ["heal"]
    for seed in range(subject.seed, subject.seed + FAULT_RUNS):
        sim = subject.start_run(seed)
        rng = Stream(seed, "check")
        script = []
        framer = Framer(sim)
        skipped = JOIN if joins_empty_role(sim) else None
        has_fault_model = not _is_built_in(subject.kind)  # a built-in scenario must survive every key
        for _ in range(FAULTS_PER_RUN):
            sim.run(events=MAX_EVENTS // FAULTS_PER_RUN)
            agent = rng.choice(sim.present())
            mode = rng.choice(modes)
            example = rng.choice(examples)
            text = rng.choice(faults).format(agent=sim.names[agent], mode=mode, scenario_command=example)
            if text == skipped or (has_fault_model and _is_unsafe(sim, text.split()[0], agent)):
                continue
            try:
                sim.apply(text)
            except CommandError:
                continue  # Rejecting a command is allowed.
            script.append(f"at event {sim.events - 1} {text}")
            if is_displayed:
                framer.frame()
            if sim.failures:
                break
        yield sim, script


def _is_unsafe(sim: Simulation, kind: str, agent: int) -> bool:
    """Return whether the scenario's `unsafe` excludes a fault of this `kind` for `agent`, in the current state."""
    scenario, roles = type(sim.scenario), sim.lifecycle.roles
    if any(kind in unsafe.kinds and unsafe.applies_to(sim.params) for unsafe in unsafe_combinations(scenario)):
        return True
    if is_exempt(scenario, roles[agent], kind):
        return True
    down = [roles[one] for one in sim.present() if one == agent or sim.lifecycle.is_down(one)]
    limits = max_down_by_role(scenario, sim.params, None) if kind == "crash" else {}
    return any((len(down) if role == ANY_ROLE else down.count(role)) > limit for role, limit in limits.items())


def check_invariant_triggers(subject: Subject) -> Problem | None:
    """Check that every safety invariant listens for a kind of note that occurs. Otherwise it could never fail."""
    untriggered = invariants_on_notes(subject)
    note_kinds: set[str] = set()
    for sim in chain((sim for sim, _ in run_with_random_faults(subject)), _run_experiments(subject)):
        note_kinds.update([note.kind for note in sim.trace.notes], sim.typed_note_kinds())
        untriggered = [spec for spec in untriggered if note_kinds.isdisjoint(spec.on.split("|"))]
        if not untriggered:
            return None
    on = untriggered[0].on
    hint = suggest(on, note_kinds) or f"; the recorded kinds are {', '.join(sorted(note_kinds))}"
    return Problem(f"the invariant {untriggered[0].name} listens for {on!r} notes, which never occur{hint}")


def invariants_on_notes(subject: Subject) -> list[InvariantSpec]:
    """Return the safety invariants that listen for notes. One inherited from a built-in scenario is checked there."""
    kind = subject.kind
    inherited = [spec for base in kind.__mro__[1:] if _is_built_in(base) for spec in base.invariants]
    return [spec for spec in kind.invariants if spec.kind == "safety" and spec.on and spec not in inherited]


def _is_built_in(kind: type) -> TypeGuard[type[Scenario]]:
    return issubclass(kind, Scenario) and kind.__module__.startswith(f"{PREFIX}scenarios.") and "name" in vars(kind)


def _run_experiments(subject: Subject) -> Iterator[Simulation]:
    """Run each of the scenario's experiments briefly, and yield its simulation."""
    for experiment in subject.kind.experiments:
        sim = launch(subject.kind, experiment.params, subject.seed, experiment.script)
        with suppress(CommandError):  # Its script has a command that was rejected.
            sim.finish(events=MAX_EVENTS)
        yield sim
