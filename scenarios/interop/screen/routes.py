"""The table of routes: the protocols by which a task reaches each agent and its tools, and what each agent is doing."""

from collections.abc import Hashable

from engine.base.tone import Tone
from engine.base.viewdata.countdown_text import format_remaining
from engine.base.viewdata.main_view import TableCell, TextTable
from engine.declarations.agent import Agent
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import stopped_label
from scenarios.interop.protocol.a2a_server import A2aServer
from scenarios.interop.protocol.adapter import Adapter
from scenarios.interop.protocol.client import Client, Delegation
from scenarios.interop.protocol.legacy_agent import LegacyAgent
from scenarios.interop.protocol.profiles import TOOLS
from scenarios.interop.protocol.remote_agent import RemoteAgent
from scenarios.interop.protocol.tool_server import ToolServer
from scenarios.interop.queries.cluster import client_of
from scenarios.interop.queries.run import InteropRun

MAX_ROUTES = 16  # of remote agents
ROWS_PER_ROUTE = 2
MIN_WIDTHS = (0, len("found by A2A"), len("  pay-invoice"), 0, len("  legacy"))
Status = tuple[str, str, Tone]  # two lines and their tone


def routes(sim: InteropRun) -> TextTable:
    """Return two rows for each A2A server: its route with its oldest task, and remarks on both."""
    client = client_of(sim)
    remote = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, RemoteAgent)]
    adapters = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Adapter)]
    tools, legacy = (next(one for one in sim.agents if isinstance(one, kind)) for kind in (ToolServer, LegacyAgent))
    oldest_orders = {order.agent: order for order in reversed(client.workload.open.values())}
    rows: list[tuple[TableCell, ...]] = []
    servers: list[A2aServer] = [*remote[:MAX_ROUTES], *adapters]
    for server in servers:
        backend, protocol = (legacy, "ACP") if isinstance(server, Adapter) else (tools, "MCP")
        order = oldest_orders.get(server.id) if sim.is_up(client.id) else None
        is_calling = bool(server.store.active) and sim.is_up(server.id)
        status, remark, tone = _status(sim, client, server, backend, order)
        rows.append(
            (
                _agent(sim, client),
                _arrow(sim, client, server, "A2A", 4, is_active=order is not None),
                _agent(sim, server),
                _arrow(sim, server, backend, protocol, 1, is_active=is_calling),
                _agent(sim, backend),
                _text(status, tone),
            )
        )
        skills = _text(",".join(server.skills))
        rows.append((TableCell(), _discovery(sim, client, server), skills, TableCell(), TableCell(), _text(remark)))
    others = ROWS_PER_ROUTE * max(0, len(remote) - MAX_ROUTES)
    return TextTable(
        "", tuple(rows), ("", "task", "agent", "call", "server", "work"), MIN_WIDTHS, others, fills_pane=True
    )


def _text(text: str, tone: Tone = "dim") -> TableCell:
    return TableCell(((text, tone),))


def _agent(sim: InteropRun, agent: Agent) -> TableCell:
    return TableCell((), agent.name, agent.id, sim.health(agent.id))


def _arrow(sim: InteropRun, source: Agent, target: Agent, protocol: str, length: int, *, is_active: bool) -> TableCell:
    """Return an arrow with `length` strokes on each side of the protocol. It is heavy while a request is open."""
    stroke = "━" if is_active else "─"
    tone: Tone = "accent" if is_active else "dim"
    is_cut = sim.network.blocks(source.id, target.id) or sim.network.blocks(target.id, source.id)
    head: tuple[str, Tone] = ("✗", "bad") if is_cut else ("▶", tone)
    return TableCell(((stroke * length, tone), (protocol, "plain"), (stroke * length, tone), head))


def _discovery(sim: InteropRun, client: Client, server: A2aServer) -> TableCell:
    """Say by which protocol the client has found `server`, or why it has not."""
    if server.id in client.directory.skills:
        return _text(f"found by {'ANP' if isinstance(server, RemoteAgent) and server.uses_anp else 'A2A'}")
    if not sim.is_up(client.id):
        return _text("not found")
    return _text("discovering" if client.directory.pending.get(server.id) is None else "not verified", "warn")


def _status(sim: InteropRun, client: Client, server: A2aServer, backend: Agent, order: Delegation | None) -> Status:
    """Describe the oldest task of `server`, or else the oldest `order` for which the client waits."""
    if server.store.active and sim.is_up(server.id):
        return _task_status(server)
    if order is not None:
        remark = _attempt(client, ("retry", order.message.message_id), order.attempts)
        awaited = "result" if order.task_id else "reply"
        return f"order {order.order.number:,}: no {awaited} yet", remark, "warn" if order.attempts > 1 else "plain"
    for agent in (server, backend):
        if stopped := stopped_label(sim, agent.id):
            return f"{agent.name} is {stopped.text}", "", stopped.tone
    return "idle", "", "dim"


def _task_status(server: A2aServer) -> Status:
    """Describe the oldest task of `server`."""
    task = next(iter(server.store.active.values()))
    if isinstance(server, RemoteAgent) and server.tool_server is None:
        return f"order {task.order.number:,}: connecting", _attempt(server, "connect", 0), "warn"
    work = "ACP run" if isinstance(server, Adapter) else TOOLS[task.order.skill]
    more = f" +{len(server.store.active) - 1:,}" if len(server.store.active) > 1 else ""
    remark = _attempt(server, ("retry", task.id), task.attempts)
    return f"order {task.order.number:,}: {work}{more}", remark, "warn" if task.attempts > 1 else "plain"


def _attempt(caller: Agent, timer_name: Hashable, attempts: int) -> str:
    """Give the number of the attempt, unless `attempts` is 0, and the time until the next one."""
    facts = [f"attempt {attempts:,}"] if attempts else []
    if (timer := timer_countdown(caller, timer_name)) and timer.remaining:
        facts.append(f"{format_remaining(timer.remaining)} left")
    return ", ".join(facts)
