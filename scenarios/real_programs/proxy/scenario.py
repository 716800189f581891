"""The scenarios of `swarmscope watch mcp` and `swarmscope watch http`."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from typing import Any, ClassVar, cast

import msgspec

from engine.base.duration import NEVER, brief_duration
from engine.base.errors import CommandError, ScenarioError
from engine.base.tone import Health
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import arg, command, hears
from engine.declarations.partitions import ProposedPartition
from engine.runtime.events import KIND, MESSAGE, TIME, Kind
from engine.runtime.trace.trace import Noted
from scenarios.real_programs.blind_spots import BlindSpotReporting, blind_spot_records, blind_spot_rows
from scenarios.real_programs.continuation.scenario import RestorableScenario
from scenarios.real_programs.proxy import counters, views
from scenarios.real_programs.proxy.calls import (
    RESPONSE_STARTED,
    CallLogging,
    Effect,
    log_end_of_subscription,
    log_message,
    log_step,
)
from scenarios.real_programs.proxy.endpoint import Endpoint, Interruption
from scenarios.real_programs.proxy.faults import MARKS, OFF, parse_fault
from scenarios.real_programs.proxy.guide import GUIDE
from scenarios.real_programs.proxy.messages import CLIENT, PROXY, SERVER, SIDES, Packet, other_side, read_message
from scenarios.real_programs.proxy.metrics import ProxyMetrics
from scenarios.real_programs.proxy.notes import (
    FaultAdded,
    FaultsRemoved,
    InvalidReply,
    NoReply,
    Notice,
    RepeatedExecution,
    SlowReply,
    StrayOutput,
    StreamEndedEarly,
    TaskFailed,
)
from scenarios.real_programs.proxy.params import ProxyParams
from scenarios.real_programs.proxy.proxy import Proxy
from scenarios.real_programs.proxy.run import ProxyRun
from scenarios.real_programs.proxy.standard_error import log_standard_error

MAX_QUOTED = 5  # stray lines, and invalid replies; a program that writes one writes many


class ProxiedTraffic(ProxyMetrics, CallLogging, BlindSpotReporting, RestorableScenario):
    """A real client and a real server exchange messages through a proxy that can inject faults."""

    family = "Real programs"
    sources = (
        "Model Context Protocol, revisions 2025-11-25 and 2026-07-28, modelcontextprotocol.io",
        "Agent2Agent Protocol 1.0, a2a-protocol.org",
    )
    Params = ProxyParams
    guide = GUIDE
    params: ProxyParams
    external_commands = RestorableScenario.external_commands | {
        "says",
        "responds",
        "closes",
        "interrupts",
        "resumes",
        "notice",
        "advice",
        "logs",
        "ends",
        "unseen",
    }
    anomaly_types = (InvalidReply, NoReply, RepeatedExecution, SlowReply, StrayOutput, StreamEndedEarly, TaskFailed)
    message_type = Packet
    is_http: ClassVar[bool] = False
    columns = views.COLUMNS
    message_kinds = views.REPLY_KINDS
    reports_pattern = False  # the proxy would count as a third participant
    key_event_labels = {"fault-applied": "fault"}  # noqa: RUF012

    def population(self) -> Sequence[tuple[str, str]]:
        return [(name, name) for name in (*SIDES, "proxy")]

    def create(self, name: str, role: str) -> Agent:
        return Proxy() if role == "proxy" else Endpoint(self.params)

    @property
    def is_endless(self) -> bool:
        return True

    def newcomer(self, role: str) -> str:
        raise ScenarioError("nothing can join, because the proxy has one upstream server")

    def default_partition(self, sim: ProxyRun) -> ProposedPartition:
        return ProposedPartition([CLIENT], "the client, apart from the server")

    @hears("crash")
    def explain_crash(self, sim: ProxyRun, noted: Noted) -> None:
        if noted.agent != PROXY:
            sim.warn(f"the real {sim.names[noted.agent]} keeps running; its messages are dropped until the restart")

    @command(
        "fault drop replies tool=search count=1",
        action=arg("word", "what to do with the messages", *MARKS, OFF),
        options=arg("text", "the time of a delay, a direction, and options such as tool=, count= or status="),
    )
    def fault(self, sim: ProxyRun, action: str, options: str = "") -> None:
        """Delay, drop, duplicate or fail chosen messages."""
        rule = parse_fault(action, options, is_http=self.is_http)
        if rule is None:
            _proxy(sim).rules.clear()
            sim.note(PROXY, FaultsRemoved())
        else:
            _proxy(sim).rules.append(rule)
            sim.note(PROXY, FaultAdded(rule.text))

    # What the real programs do

    @command(
        'says client {"number":1,"kind":"request","name":"MCP ping","method":"ping"}',
        side=arg("word", "the sender", *SIDES),
        text=arg("text", "the decoded message"),
    )
    def says(self, sim: ProxyRun, side: str, text: str) -> None:
        """Record a message that a program sent, and send it."""
        message = read_message(text)
        sender = _endpoint(sim, sim.ids[side])
        if cause := sender.arrivals.get(message.answers):
            sim.set_command_cause(cause)
        if message.violation and counters.INVALID_REPLIES.add(sim) <= MAX_QUOTED:
            sim.note(sender.id, InvalidReply(message.violation, message.number))
        if message.stray:
            if counters.STRAY_LINES.add(sim) <= MAX_QUOTED:
                sim.note(SERVER, StrayOutput(message.stray, message.number))
        elif message.kind == "response" and message.name.startswith("MCP "):
            _proxy(sim).advice = ""
        packet = sender.prepare(message, is_running=sim.lifecycle.is_alive(sender.id))
        effect = _route(sim, sender, packet)
        if effect and effect.word in ("dropped", "lost", "delayed"):
            caller = _endpoint(sim, other_side(sender.id)) if message.is_reply else sender
            caller.expect_retry(message.answers or message.number, is_delayed=effect.word == "delayed")
        log_message(sim, sender, packet, effect)

    @command(
        'logs 0 "Connected to the database"',
        omitted=arg("int", "the number of bytes that are omitted before the text"),
        text=arg("text", "the redacted lines"),
    )
    def logs(self, sim: ProxyRun, omitted: int, text: str) -> None:
        """Record what a stdio server wrote to standard error."""
        log_standard_error(sim, _endpoint(sim, CLIENT), _endpoint(sim, SERVER), text, is_cut=omitted > 0)

    @command(
        'responds 7 {":status":"200","content-type":"text/event-stream"}',
        request=arg("int", "the number of the request"),
        headers=arg("text", "the status and the headers, as JSON"),
    )
    def responds(self, sim: ProxyRun, request: int, headers: str) -> None:
        """Record the start of an HTTP response whose body is a stream, or is empty."""
        try:
            log_step(sim, request, RESPONSE_STARTED, headers=msgspec.json.decode(headers, type=dict[str, str]))
        except msgspec.DecodeError as error:
            raise CommandError(f"the headers are invalid: {error}") from None

    @command(
        "closes 7 stream before the server closed it",
        request=arg("int", "the number of the request"),
        kind=arg("word", "what was closed", "connection", "stream"),
        reason=arg("text", "when and by whom"),
    )
    def closes(self, sim: ProxyRun, request: int, kind: str, reason: str) -> None:
        """Record that an HTTP exchange ended."""
        _endpoint(sim, CLIENT).abandon(request, reason, is_stream=kind == "stream")
        log_end_of_subscription(sim, request)

    @command(
        "interrupts 7 stream 1s before the server closed it",
        request=arg("int", "the number of the request"),
        kind=arg("word", "what was closed", "connection", "stream"),
        retry=arg("duration", "how long the server told the client to wait"),
        reason=arg("text", "when and by whom"),
    )
    def interrupts(self, sim: ProxyRun, request: int, kind: str, retry: int, reason: str) -> None:
        """Record that a stream ended at a point from which the client can resume it."""
        interruption = Interruption(reason, is_stream=kind == "stream")
        _endpoint(sim, CLIENT).interrupt(request, interruption, retry, is_running=sim.lifecycle.is_alive(CLIENT))
        log_step(sim, request, "Stream interrupted", f"no last reply {reason}")
        log_end_of_subscription(sim, request)

    @command("resumes 7", request=arg("int", "the number of the request"))
    def resumes(self, sim: ProxyRun, request: int) -> None:
        """Record that the client has resumed a stream."""
        _endpoint(sim, CLIENT).resume(request, is_running=sim.lifecycle.is_alive(CLIENT))
        log_step(sim, request, "Stream resumed")

    @command("notice The agent card was rewritten", text=arg("text", "one sentence"))
    def notice(self, sim: ProxyRun, text: str) -> None:
        """Record something that the user should know."""
        sim.note(PROXY, Notice(text))

    @command("advice The server needs a login. Log in again", text=arg("text", "a problem, and then its fix"))
    def advice(self, sim: ProxyRun, text: str) -> None:
        """Record why a login may fail. It stays in the status line until an MCP call succeeds."""
        _proxy(sim).advice = text
        sim.note(PROXY, Notice(text))

    @command("ends before the server exited", reason=arg("text", "when; without it, open calls are not reported"))
    def ends(self, sim: ProxyRun, reason: str = "") -> None:
        """Record that no more messages follow."""
        for endpoint in (_endpoint(sim, CLIENT), _endpoint(sim, SERVER)):
            for number in list(endpoint.calls):
                if reason:
                    endpoint.abandon(number, reason)
                else:
                    endpoint.forget(number)

    # Results and views

    def result_tables(self, sim: ProxyRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
        return blind_spot_records(sim)

    def result_rows(self, sim: ProxyRun) -> Mapping[str, Sequence[Sequence[str]]]:
        return blind_spot_rows(sim)

    def agent_row(self, sim: ProxyRun, agent: Agent) -> AgentRow:
        return views.agent_row(sim, agent)

    def stage(self, sim: ProxyRun) -> StageView:
        return views.main_view(sim)

    def headlines(self, sim: ProxyRun) -> Iterable[Headline]:
        return [*super().headlines(sim), *views.headlines(sim)]


class McpRelay(ProxiedTraffic):
    """An MCP host and a stdio server exchange messages through a relay that can inject faults."""

    name = "watch-mcp"
    title = "MCP relay"


class HttpProxy(ProxiedTraffic):
    """MCP or A2A clients and an HTTP server exchange messages through a reverse proxy that can inject faults."""

    name = "watch-http"
    title = "HTTP proxy"
    is_http = True


def messages_in_transit(sim: ProxyRun) -> set[int]:
    """Return the numbers of the messages that may still be forwarded."""
    pending = sim.calendar.created_before(NEVER)  # faster than iterating, which sorts every bucket
    contents = (event[MESSAGE] for event in chain(pending, *sim.lifecycle.frozen_queues.values()))
    return {packet.message.number for packet in contents if isinstance(packet, Packet)} | set(_proxy(sim).held)


def has_running_tasks(sim: ProxyRun) -> bool:
    """Return whether the server is working on a task for which no call of the client waits."""
    client = _endpoint(sim, CLIENT)
    return any(task.is_running and task.call not in client.calls for task in client.tasks.values())


def is_undisturbed(sim: ProxyRun) -> bool:
    """Return whether a message that is sent now is certain to be delivered once and at once."""
    network = sim.network
    return (
        not (_proxy(sim).rules or network.cuts or network.links or sim.params.latency or sim.params.loss)
        and network.default_link == network.configured
        and all(health == Health.UP for health in sim.lifecycle.health)
    )


def _route(sim: ProxyRun, sender: Endpoint, packet: Packet) -> Effect | None:
    """Send `packet` to the other side, unless a fault applies. Return what the fault does."""
    receiver = other_side(sender.id)
    if packet.message.is_exempt and not is_undisturbed(sim):
        sim.calendar.schedule(sim.now, receiver, sender.id, int(Kind.DELIVER), packet)
        return None
    if not sim.lifecycle.is_alive(sender.id):
        sim.network.transmit(sender.ctx, receiver, packet, Kind.LOST)
        return Effect("lost", f"lost, because the {sender.name} has crashed")
    if sim.network.blocks(sender.id, receiver) or not (rule := _proxy(sim).choose_fault(sender.id, packet.message)):
        sender.ctx.send(receiver, packet)
        return None if is_undisturbed(sim) else _effect_of_network(sim, sender.id)
    if rule.action == "drop":
        sim.network.transmit(sender.ctx, receiver, packet.marked("dropped"), Kind.LOST)
    elif rule.action == "duplicate":
        sender.ctx.send(receiver, packet)
        sender.ctx.send(receiver, packet.marked("duplicated"))
    else:
        sender.ctx.send(PROXY, packet.marked(MARKS[rule.action]))
    return Effect(MARKS[rule.action], f"{MARKS[rule.action]} by the fault “{rule.text}”")


def _effect_of_network(sim: ProxyRun, sender: int) -> Effect | None:
    """Return what the usual faults do to the message that `sender` has just sent."""
    receiver = other_side(sender)
    event = sim.calendar.find(sim.calendar.number)
    if sim.network.blocks(sender, receiver):
        return Effect("lost", "lost in a partition")
    if not sim.lifecycle.is_alive(receiver):
        return Effect("lost", f"lost, because the {sim.names[receiver]} has crashed")
    if event is not None and event[KIND] == Kind.LOST:
        return Effect("lost", "lost on the link")
    if sim.health(receiver) == Health.FROZEN:
        return Effect("delayed", f"held, because the {sim.names[receiver]} is frozen")
    if event is not None and event[TIME] > sim.now:
        return Effect("delayed", f"delayed on the link by {brief_duration(event[TIME] - sim.now)}")
    return None


def _endpoint(sim: ProxyRun, agent: int) -> Endpoint:
    return cast(Endpoint, sim.agents[agent])


def _proxy(sim: ProxyRun) -> Proxy:
    return cast(Proxy, sim.agents[PROXY])
