"""Says how to exclude the faults of a counterexample that many protocols do not claim to tolerate."""

import json
from collections import Counter
from collections.abc import Iterator

from app.base.recovery.watchdog import raise_if_stuck
from engine.declarations.fault_model import unsafe_entries
from engine.runtime.trace.trace import Noted
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.trial import TrialResult, run_events

MEMBERSHIP_FAULTS = ("join", "leave")


def fault_model_advice(space: SearchSpace, counterexample: TrialResult) -> Iterator[str]:
    """Yield advice if `counterexample` has an unrequested `join` or `leave`, or crashes a majority of a role."""
    sim = space.start_simulation(counterexample.schedule)
    for line in counterexample.script:
        sim.schedule(line)
    verbs = {str(scheduled.command).partition(" ")[0] for scheduled in sim.pending}
    if kinds := [kind for kind in MEMBERSHIP_FAULTS if kind in verbs and kind not in space.faults]:
        yield f"The script uses {' and '.join(kinds)}. If the protocol assumes a fixed set of agents,"
        enabled = [kind for kind in MEMBERSHIP_FAULTS if kind in kinds or kind in space.base.kinds]
        yield _how_to_exclude(space, f"--exclude {','.join(enabled)}", enabled)
    if "crash" not in verbs or sim.lifecycle.max_down or counterexample.violation is None:
        return
    lifecycle = sim.lifecycle
    majorities: dict[str, tuple[int, int]] = {}  # the agents that were down at once, and all agents, by role

    def count_down_agents(note: Noted) -> None:
        if note.kind == "crash":
            role = lifecycle.roles[note.agent]
            counts = Counter(lifecycle.is_down(agent) for agent in sim.present() if lifecycle.roles[agent] == role)
            if counts[True] > max(1, counts[False]):
                majorities[role] = max(majorities.get(role, (0, 0)), (counts[True], counts.total()))

    sim.note_listeners.append(count_down_agents)
    with raise_if_stuck(space.progress):
        run_events(sim, counterexample.violation.event)
    for role, (down, size) in majorities.items():
        limit = max(1, (size - 1) // 2)
        yield f"The script has {down} of the {size} {role} agents down at once. If the protocol tolerates fewer,"
        yield _how_to_exclude(space, f"--max-down {limit}", [f"down>{limit} role:{role}"])


def _how_to_exclude(space: SearchSpace, option: str, added: list[str]) -> str:
    """Return the option and the whole declaration, because a new `unsafe` replaces the default one."""
    entries = [json.dumps(entry, ensure_ascii=False) for entry in (*unsafe_entries(space.scenario), *added)]
    comma = "," if len(entries) == 1 else ""
    return f"add {option}, or declare unsafe = ({', '.join(entries)}{comma}) in the scenario."
