"""Decides when each phase of a test starts, and starts it.

The command `phase` starts a phase. No agent does, because the user may crash any agent.
"""

from engine.base.duration import SECOND, seconds
from engine.base.plural import plural
from scenarios.real_programs.node import counters
from scenarios.real_programs.node.client import Client
from scenarios.real_programs.node.node import Node
from scenarios.real_programs.node.notes import FinalCheck, PhaseStarted
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.workloads.registry import workload_of

PHASES = tuple(Phase)


def current_phase(sim: NodeRun) -> Phase:
    return PHASES[int(counters.PHASE.value(sim, 0))]


def time_left(sim: NodeRun) -> int:
    """Return the µs until the load or the recovery ends; 0 in other phases."""
    durations = {Phase.LOAD: sim.params.time_limit, Phase.RECOVERY: workload_of(sim.params).recovery_s}
    end: float = counters.PHASE_START.value(sim, 0) + durations.get(current_phase(sim), 0) * SECOND
    return max(0, round(end) - sim.now)


def load_seconds(sim: NodeRun) -> float:
    """Return for how long the clients have been sending requests, up to the time limit."""
    elapsed: float = seconds(sim.now - round(counters.LOAD_START.value(sim, sim.now)))
    return min(elapsed, float(sim.params.time_limit))


def quiet_since(sim: NodeRun) -> int | None:
    """Return the time (µs) at which the recovery started, or None if it has not, or a user's command followed it."""
    is_quiet = counters.LOAD_COMMANDS.value(sim, None) == len(sim.user_commands)
    return round(counters.RECOVERY_START.value(sim, 0)) if is_quiet else None


def starting_nodes(sim: NodeRun) -> list[Node]:
    """Return the running nodes that have not answered their setup requests yet."""
    return [node for node in sim.alive(Node) if not node.is_ready and sim.is_up(node.id)]


def due_phase(sim: NodeRun) -> Phase | None:
    """Return the next phase if the current one is complete, and None otherwise."""
    match current_phase(sim):
        case Phase.SETUP if not starting_nodes(sim):
            return Phase.LOAD
        case Phase.LOAD if not time_left(sim):
            return Phase.RECOVERY
        case Phase.RECOVERY if not time_left(sim) and all(client.call is None for client in _running_clients(sim)):
            return Phase.FINAL_READS
        case Phase.FINAL_READS if all(client.is_done for client in _running_clients(sim)):
            return Phase.END
    return None


def start_phase(sim: NodeRun, phase: Phase) -> None:
    """Tell the clients that `phase` has started."""
    counters.PHASE.set(sim, PHASES.index(phase))
    counters.PHASE_START.set(sim, sim.now)
    if text := _announcement(sim, phase):
        sim.note(None, PhaseStarted(text))
    if phase == Phase.LOAD:
        counters.LOAD_START.set(sim, sim.now)
    elif phase == Phase.RECOVERY:
        _end_faults(sim)
        counters.RECOVERY_START.set(sim, sim.now)
        counters.LOAD_COMMANDS.set(sim, len(sim.user_commands))
    for client in sim.agents:
        if isinstance(client, Client):
            client.phase = phase
            client.is_done = phase == Phase.FINAL_READS and sim.lifecycle.is_down(client.node)
            if sim.lifecycle.is_alive(client.id):
                client.schedule_request()
    if phase == Phase.END:
        sim.note(None, FinalCheck())


def _running_clients(sim: NodeRun) -> list[Client]:
    return [client for client in sim.alive(Client) if sim.is_up(client.id)]


def _announcement(sim: NodeRun, phase: Phase) -> str:
    match phase:
        case Phase.LOAD:
            return f"Clients start the {sim.params.workload} workload"
        case Phase.RECOVERY:
            return "Time limit reached"
        case Phase.FINAL_READS if workload_of(sim.params).has_final_reads:
            return "Final reads"
        case Phase.END:
            return "Test finished"
    return ""


def _end_faults(sim: NodeRun) -> None:
    """Let the nodes converge. Crashed nodes stay down, because a restart would lose their state."""
    if pending := sim.pending:
        sim.warn(f"skipped {plural(len(pending), 'command')} after the time limit, starting with “{pending[0]}”")
        sim.cancel_pending()
    if sim.network.cuts:
        sim.network.heal()
        sim.note(None, "heal", {})
    for setting in ("latency", "loss", "duplicate", "reorder", "bandwidth"):
        sim.network.set_link(setting, None, None)
    for agent in sim.present():
        sim.lifecycle.thaw(agent)
