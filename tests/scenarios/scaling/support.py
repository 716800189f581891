"""Helpers for the tests of the `scaling` scenario."""

from contextlib import suppress
from typing import Any

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.scaling.commentary.why.agents import running_agent, stopped_agent
from scenarios.scaling.commentary.why.attacks import attack
from scenarios.scaling.protocol.messages import NORMAL, Heartbeat, Result, Submit
from scenarios.scaling.protocol.records import WorkerPlan
from tests.support.guilty_faults import history_of
from tests.support.handlers import agent_named, receive, set_time, started_run
from tests.support.stated_rules import text_of

TARGETS = ("w-*", "2 of w-*", "1 of w-*", "coordinator", "30%", "1", "lead-1", "w-2", "worker")
MODES = ("slow", "hoarder", "liar", "duplicator", "honest")
POLICIES = ("fixed", "target-utilisation", "queue-length", "predictive", "budget")
SETTINGS = (
    {},
    {"routing": "two-choices", "detector": "timeout", "policy": "queue-length"},
    {"teams": 3, "workers": 9, "policy": "target-utilisation"},
    {"routing": "least-loaded", "kinds": 3, "spread": 3, "policy": "predictive", "arrivals": "diurnal", "period": 20},
    {"policy": "budget", "arrivals": "trace", "loss": 0.05, "lease": 2},
    {"routing": "weighted", "spread": 4, "policy": "fixed", "latency_model": "lognormal", "retries": 1},
    {
        "teams": 2,
        "routing": "round-robin",
        "workers": 4,
        "service": "pareto",
        "arrivals": "poisson",
        "topology": "ring",
    },
)
SCRIPTED_PARAMS = {
    "arrivals": "steady",
    "arrival_rate": 0.0,
    "service": "deterministic",
    "service_rate": 0.5,
    "latency": 0.01,
    "latency_model": "constant",
    "workers": 3,
    "policy": "fixed",
    "interval": 4.0,
    "startup": 2.5,
    "detector": "timeout",
    "heartbeat": 1.0,
    "timeout": 3.0,
    "lease": 5.0,
    "retries": 6,
    "backoff": 0.75,
    "eject": 3.5,
}


def scripted_run(*script: str, **params: Any) -> Any:
    """Return the history of a run at time 0. Tasks arrive on command and take 2s, and each message takes 10ms."""
    return history_of("scaling", 1, list(script), 0, SCRIPTED_PARAMS | params)


def reason_of_agent(sim: Simulation, name: str) -> str:
    """Return the rules and facts that the scenario gives for an agent. Unlike `Moment`, this needs no control run."""
    evidence, agent = RunEvidence(sim), agent_named(sim, name)
    explain = running_agent if sim.lifecycle.is_up(agent.id) else stopped_agent
    points = [*attack(evidence, agent), *explain(evidence, agent)]
    return text_of(points)


def random_command(draws: Stream) -> str:
    who, other = draws.choice(TARGETS), draws.choice(TARGETS)
    return draws.choice(
        (
            f"crash {who}",
            f"restart {who}",
            f"freeze {who}",
            f"thaw {who}",
            f"join {draws.between(1, 3)} worker",
            "join",
            f"leave {draws.choice(('1 of w-*', 'w-3', 'w-5'))}",
            f"partition {who} | {other}",
            f"partition {who} > {other}",
            "heal",
            "heal",
            f"latency {draws.choice(('default', '1ms..2s', '300ms', '0s'))}",
            f"loss {draws.choice(('0%', '10%', '40%'))}",
            f"duplicate {draws.choice(('0%', '20%'))}",
            f"reorder {draws.choice(('0%', '30%'))}",
            f"skew {who} {draws.choice(('+2s', '-3s', '+10%', '-10%'))}",
            f"slow {who} {draws.choice(('10x', '1x', '0.5x'))}",
            f"byzantine {draws.choice(TARGETS)} {draws.choice(MODES)}",
            f"byzantine {draws.choice(TARGETS)} honest",
            f"spike x{draws.between(1, 5)} for {draws.between(1, 10)}s",
            f"kill {draws.between(1, 3)}",
            f"policy {draws.choice(POLICIES)}",
        )
    )


def undo_faults(sim: Simulation) -> None:
    """Undo every fault."""
    links = ("heal", "loss 0%", "duplicate 0%", "reorder 0%", "latency default")
    agents = ("byzantine * honest", "slow * 1x", "skew * +0s", "skew * +0%", "thaw *", "restart *")
    for command in (*links, *agents):
        with suppress(CommandError):  # there may be nobody to thaw
            sim.apply(command)


def idle_agent(name: str, **params: Any) -> Any:
    """Return an agent of a run with three workers, whose ids are 1 to 3, and no tasks, at time 0."""
    return agent_named(started_run("scaling", **{"arrival_rate": 0, **params}), name)


def submit(task: int, priority: int = NORMAL, kind: int = 0) -> Submit:
    """Return the submission of one second of work."""
    return Submit(task, SECOND, kind, priority, 0)


def busy_coordinator(tasks: int = 1, **params: Any) -> Any:
    """Return a coordinator that has accepted the tasks 1 to `tasks`. The first goes to worker 1."""
    coordinator = idle_agent("coordinator", **params)
    for task in range(1, tasks + 1):
        receive(coordinator, *coordinator.ctx.peers("client"), submit(task))
    return coordinator


def receive_at(agent: Any, ms: int, sender: int, message: Any) -> list[Any]:
    """Pass `message` to `agent` at the time `ms`, and return the messages that it sends."""
    set_time(agent, ms * MILLISECOND)
    return receive(agent, sender, message)


def submit_at(coordinator: Any, ms: int, *tasks: int) -> list[Any]:
    """Submit `tasks` at the time `ms`, and return the messages that `coordinator` sends."""
    (client,) = coordinator.ctx.peers("client")
    return [sent for task in tasks for sent in receive_at(coordinator, ms, client, submit(task))]


def fire_at(manager: Any, ms: int, timer: str) -> None:
    """Fire a periodic `timer` of `manager` at the time `ms`."""
    set_time(manager, ms * MILLISECOND)
    manager.on_timer((timer,))


def result_of(task: int, worked_ms: int = 1000, waited_ms: int = 0) -> Result:
    return Result(task, waited_ms * MILLISECOND, worked_ms * MILLISECOND)


def heartbeat_at(ms: int, *holds: int) -> Heartbeat:
    """Return a heartbeat that was sent at the time `ms`, and lists the tasks `holds`."""
    return Heartbeat(0, holds=holds, sent=ms * MILLISECOND)


def single_worker(tasks: int, **params: Any) -> tuple[Any, WorkerPlan]:
    """Return a coordinator that has assigned the tasks 1 to `tasks` to its only worker, and that worker's plan."""
    coordinator = busy_coordinator(tasks, **{"workers": 1, "policy": "fixed", "routing": "random", **params})
    return coordinator, coordinator.plans[1]
