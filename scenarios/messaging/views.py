"""What to show of messaging: who has which letter, and what the brokers hold."""

from __future__ import annotations

from engine.agent import Agent
from engine.simulation import Simulation
from engine.views.panes import AgentRow
from engine.views.stage import Matrix, MatrixCell, Pool, PoolWorker, StageView, Words
from engine.views.tone import Tone
from scenarios.messaging import journeys, mail
from scenarios.messaging.broker import ROOM, Broker
from scenarios.messaging.courier import Courier
from scenarios.messaging.endpoint import Endpoint

SHOWN = 16  # letters
LEGEND = (
    MatrixCell("·", "not for it", "dim"),
    MatrixCell("✎", "has written it", "accent"),
    MatrixCell("○", "to have it", "plain"),
    MatrixCell("■", "has it", "good"),
    MatrixCell("▣", "had it again", "warn"),
    MatrixCell("✕", "given up, or too old", "bad"),
)
NOTHING, WRITTEN, UNDER_WAY, HAS, AGAIN, DEAD = range(len(LEGEND))


def agent_row(sim: Simulation, agent: Agent) -> AgentRow:
    """The agent's line in the agents pane."""
    assert isinstance(agent, Courier)
    waiting, state = len(agent.unconfirmed), ""
    if isinstance(agent, Broker):
        waiting += len(agent.queue) + len(agent.given_out)
        state = f"{len(agent.queue)} wait" if agent.queue else ""
    elif isinstance(agent, Endpoint) and agent.tasks:
        state = "works"
    elif waiting:  # for a receipt
        state = "waits"
    tone: Tone = "warn" if agent.given_up else "accent" if state == "works" else "plain"
    cells = (str(agent.count), str(waiting or ""), str(len(agent.taken)), str(agent.given_up or ""))
    return AgentRow(agent.id, agent.name, agent.role, sim.health(agent.id), state, cells, tone=tone)


def stage(sim: Simulation) -> StageView:
    """What becomes of each letter; beside it those who work on a queue, or who has what was for many."""
    match sim.params.pattern:
        case "queue":
            return StageView("Letters", (journeys.journeys(sim), workers(sim)))
        case "pubsub" | "broadcast":
            return StageView("Letters", (journeys.journeys(sim), letters(sim)))
    return StageView("Letters", (journeys.journeys(sim),))


def workers(sim: Simulation) -> Pool:
    """What waits at the brokers, and what each worker has in hand."""
    brokers, people = sim.alive(Broker), [one for one in map(sim.agent, sim.present()) if isinstance(one, Endpoint)]
    most = sim.params.prefetch
    tiles = [
        PoolWorker(one.id, one.name, sim.health(one.id), len(one.tasks) / most, f"{len(one.tasks)} in hand")
        for one in people
    ]
    waiting, room = sum(len(one.queue) for one in brokers), ROOM * max(1, len(brokers))
    return Pool("workers", tuple(tiles), waiting, room, len(people), len(people))


def detail(sim: Simulation, key: str) -> Words | None:
    """The tasks that a worker has in hand, or the course of a letter."""
    if key not in sim.ids:
        return journeys.detail(sim, key)
    worker = sim.agents[sim.ids[key]]
    lines: list[tuple[str, Tone]] = [
        (f"{sim.names[task.id[0]]}'s {task.id[1]}, from {sim.names[broker]}", "plain")
        for broker, task in (worker.tasks if isinstance(worker, Endpoint) else ())
    ]
    return Words(key, tuple(lines or [("nothing in hand", "dim")]))


def letters(sim: Simulation) -> Matrix:
    """The newest letters, and what has become of them at each agent."""
    found: dict[mail.Id, dict[int, int]] = {}
    for note in reversed(sim.trace.notes):
        data = note.data
        if not isinstance(data, (mail.Sent, mail.Delivered, mail.Duplicate, mail.Expired, mail.GivenUp)):
            continue
        id = data.letter.id if isinstance(data, mail.Delivered) else data.id
        if id not in found and len(found) == SHOWN:
            break
        became = found.setdefault(id, {})
        state = _BECAME[type(data)]
        became[data.to] = max(state, became.get(data.to, 0)) if state != DEAD else became.get(data.to, DEAD)
    columns = list(found)[::-1]
    people = [sim.agents[agent] for agent in sim.present() if isinstance(sim.agents[agent], Endpoint)]
    return Matrix(
        title="who has which letter",
        rows=tuple([one.name for one in people]),
        columns=tuple([f"{number}" for _, number, _ in columns]),
        cells=tuple([bytes([_cell(id, one.id, found[id]) for id in columns]) for one in people]),
        legend=LEGEND,
        row_ids=tuple([one.id for one in people]),
    )


_BECAME = {mail.Sent: UNDER_WAY, mail.Delivered: HAS, mail.Duplicate: AGAIN, mail.Expired: DEAD, mail.GivenUp: DEAD}


def _cell(id: mail.Id, agent: int, became: dict[int, int]) -> int:
    return became.get(agent, WRITTEN if id[0] == agent else NOTHING)
