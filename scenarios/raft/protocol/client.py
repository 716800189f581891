"""The clients, commands and metrics of the replicated key-value store.

`engine/checkers` checks the clients' histories for consistency.
"""

from __future__ import annotations

from collections.abc import Hashable
from operator import methodcaller
from typing import Annotated, Any, ClassVar

from engine.base.duration import SECOND, seconds
from engine.base.errors import CommandError
from engine.base.plural import abbreviate_list
from engine.declarations.agent import Agent
from engine.declarations.decorators import arg, command, hears, live_metric, liveness, metric, one_of
from engine.declarations.display import AgentDisplay, Field, MessageDisplay, NoteDisplay
from engine.declarations.ignored_params import Ignored
from engine.declarations.item_roles import CreatesItem, ImpliesNote
from engine.declarations.message_words import called
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId, Note
from engine.declarations.params import NetworkParams, param
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.protocols.store import Command, Outcome
from engine.protocols.workload import MIN_RATE_PER_S, part_of
from engine.runtime.trace.trace import Noted
from scenarios.raft.protocol import former_names
from scenarios.raft.queries.run import RaftRun

NOBODY = -1
TIMEOUT_MESSAGE_DELAYS = 8  # the minimum request timeout, in one-way delays
MIN_TIMEOUT_US = 1000
STALL_TIMEOUTS = 4  # of a client; they cover an election with several split votes
OVERDUE_TIMEOUTS = 12  # A request that is pending for this many timeouts is overdue.
CAS_SHARE = 0.25  # of all writes
OWN_REQUEST = "request {serial} of {who}"
CLIENT_ARGUMENT = arg("agent", "sends one request at a time")


class StoreParams(NetworkParams, frozen=True, kw_only=True):
    """The client workload."""

    clients: Annotated[int, param("number of clients", low=1, high=1_000)] = 2
    requests: Annotated[
        int, param("total client requests after which the run ends; 0: no limit", low=0, high=10_000_000)
    ] = 0
    rate: Annotated[
        float,
        param(
            "requests per second per client, one at a time; with 0, clients send only on command",
            low=0.0,
            high=100_000.0,
        ),
    ] = 4.0
    keys: Annotated[int, param("number of keys that clients read and write", low=1, high=100_000)] = 3
    write_share: Annotated[float, param("share of requests that are writes", low=0.0, high=1.0)] = 0.5

    ignored_params: ClassVar[tuple[Ignored, ...]] = (Ignored("keys", "write_share", when={"rate": 0.0}),)

    @property
    def request_timeout(self) -> int:
        """The time in µs after which a client retries a request."""
        return max(MIN_TIMEOUT_US, TIMEOUT_MESSAGE_DELAYS * round(self.latency * SECOND))


@called("request", item="{.command.serial}")
class Ask(Message, ImpliesNote):
    """A client request."""

    command: Command
    term: ClassVar[int] = 0

    display = MessageDisplay(
        "ClientRequest",
        Field("command", "the operation for the state machine"),
        Field("sequenceNum", "numbers the client's commands, so that each executes once", "command.serial"),
        short_label="Request",
        about="request {command.serial} of {command.client}",
        rule="The leader appends the command to its log and replies once it is applied; it may serve a read "
        "without the log (ReadIndex or lease). Any other server replies with the leader that it knows (§8).",
    )

    def implied_note(self, cause: Any, receiver: int) -> Note | None:
        """Say that the request is a retry, if the client's timer has sent it."""
        return Retries(self.command.serial) if cause == "retry" else None


class Response(Message, ImpliesNote):
    """A server's response to the receiver's command with the number `serial`."""

    serial: int

    def implied_note(self, cause: Any, receiver: int) -> Note:
        """Name the request, whose client is the receiver."""
        return Responds(receiver, self.serial)


@called("answer", item="to request {.serial}")
class Answer(Response):
    """The outcome of the command."""

    outcome: Outcome

    display = MessageDisplay(
        "ClientReply",
        Field("sequenceNum", "the number of the client's command", "serial"),
        Field(
            "result",
            "the value that was read, or whether the write succeeded",
            "outcome.result",
            lambda value, formatter: "ok" if value is True else "failed" if value is False else formatter.text(value),
        ),
        Field("writeIndex", "the log index of the write that the command made or observed", "outcome.version"),
        short_label="Reply",
        rule="Complete the pending command if the number matches, and remember the sender as the leader. Ignore "
        "a duplicate.",
    )


@called("redirect", item="of request {.serial}")
class Redirect(Response):
    """A rejection of the command, with the current leader if the server knows it."""

    leader: int

    display = MessageDisplay(
        "NotLeader",
        Field("leaderHint", "the leader, if the server knows it", "leader", "agent"),
        Field("sequenceNum", "the number of the client's command", "serial"),
        rule="Resend the pending command to the suggested leader. If there is none, wait for the request timeout.",
    )


class Requested(Note, CreatesItem):
    """The command `put`, `get` or `cas` gives a client a request, which will have the number `serial`."""

    serial: int
    action: str
    is_queued: bool = False  # whether the client still waits for the answer to an earlier request
    event_text = "{who} asks to {action} (request {serial})."
    tone = "accent"

    display = NoteDisplay(
        Field("sequenceNum", "the number of the request", "serial"), hidden=("is_queued",), about=OWN_REQUEST
    )

    def get_event_text(self) -> str:
        """Say so if the client cannot send the request yet."""
        if self.is_queued:
            return "{who} is busy and queues request {serial}: {action}."
        return self.event_text


class Asked(Note, CreatesItem):
    """A client issues a request."""

    call: str
    key: str
    serial: int = 0

    display = NoteDisplay(
        label="request-sent",
        hidden=("serial",),
        about=OWN_REQUEST,
        history="{who} sends request {serial}: {call} {key}.",
    )


class Retries(Note):
    """A client's request has timed out. The message that it resends implies this note."""

    serial: int
    tone = "warn"

    display = NoteDisplay(about=OWN_REQUEST, history="{who} times out and retries at a random server.")


class Responds(Note):
    """A server responds to a request of `client`. Its response implies this note."""

    client: AgentId
    serial: int

    display = NoteDisplay(about="request {serial} of {client}")


class Answered(Note):
    """A client receives a response that wrote or observed `version` of the key."""

    call: str
    key: str
    version: int
    waited: int  # µs
    serial: int = 0
    result: Any = None
    is_manual: bool = False  # the request came from `put`, `get` or `cas`

    display = NoteDisplay(
        Field("latency", "from the request to its response", "waited", "duration"),
        hidden=("serial", "result", "is_manual"),
        about=OWN_REQUEST,
        history="{who} has the answer to request {serial}: {outcome}.",
    )

    @property
    def outcome(self) -> str:
        """The result in a few words."""
        if self.call == "read":
            return f"{self.key} has no value" if self.result is None else f"{self.key} is {self.result}"
        return f"{self.key} does not have the expected value" if self.result is False else f"{self.key} is written"

    def get_event_text(self) -> str:
        """Report only the requests that the user has made."""
        return self.display.history if self.is_manual else ""


class Client(Agent):
    """A client that issues one request at a time and retries it until it gets a response.

    Commands have serial numbers, so that the servers execute a retried command only once.
    """

    durable = (
        "command",
        "operation",
        "issued_at",
        "serial",
        "generated",
        "backlog",
        "arrivals",
        "last_seen",
        "is_manual",
    )
    display = AgentDisplay(
        Field("pending", "the command that awaits a reply", "command"),
        Field("sequenceNum", "the number of its latest command", "serial"),
        Field("leader", "the server that it believes is the leader"),
        Field("issuedAt", "when it issued its latest command", "issued_at"),
        Field("backlog", "commands queued behind the pending one", count=True),
        Field("lastSeen", "the last value read or written, by key", "last_seen"),
        timers={"retry": "request timeout", "next": "next request"},
        formats={"agent": "leader", "time": "issued_at arrivals", "duration": "request_timeout waited"},
    )

    def __init__(self, params: StoreParams) -> None:
        self.params = params
        self.request_timeout = params.request_timeout
        self.command: Command | None = None  # the pending command
        self.is_manual = False  # whether it came from put, get or cas
        self.operation = 0  # its number in the history of operations
        self.issued_at = 0
        self.serial = 0
        self.generated = 0  # random requests so far
        self.backlog: list[tuple[str, str, Any]] = []  # requests from put, get and cas that wait for their turn
        self.arrivals: list[int] = []  # when the pending request and each queued one arrived, in µs
        self.last_seen: dict[str, Any] = {}  # by key: the last value that it read or wrote
        self.leader = NOBODY

    def on_start(self) -> None:
        self.schedule_next_request()
        if self.command is not None:
            self.send_request()

    def on_timer(self, name: Hashable) -> None:
        if name == "retry":
            self.leader = NOBODY
            self.send_request()
        elif self.command is None:
            self.generated += 1
            self.submit(*self.random_request(), is_manual=False)

    def schedule_next_request(self) -> None:
        """Set the timer for the next random request, unless the client has used up its quota."""
        if self.params.rate >= MIN_RATE_PER_S and (not self.params.requests or self.generated < self.quota):
            self.ctx.set_timer("next", 1 + round(self.rng.exponential(SECOND / self.params.rate)))

    @property
    def quota(self) -> int:
        """This client's share of the parameter `requests`."""
        rank = sum([client < self.id for client in self.ctx.peers("client")])
        return part_of(self.params.requests, rank, self.params.clients)

    def random_request(self) -> tuple[str, str, Any]:
        """Return a random call, key and argument. Values are unique, so each read identifies the write that it saw."""
        key = f"k{self.rng.below(self.params.keys) + 1}"
        value = f"{self.name}.{self.serial + 1}"
        if not self.rng.chance(self.params.write_share):
            return "read", key, None
        if self.rng.chance(CAS_SHARE):
            return "cas", key, (self.last_seen.get(key), value)
        return "write", key, value

    def submit(self, call: str, key: str, argument: Any, *, is_manual: bool = True) -> None:
        """Issue a request, or queue it if another one is pending."""
        self.arrivals.append(self.ctx.true_time)
        if self.command is None:
            self._issue(call, key, argument, is_manual=is_manual)
        else:
            self.backlog.append((call, key, argument))

    def _issue(self, call: str, key: str, argument: Any, *, is_manual: bool = True) -> None:
        self.serial += 1
        self.is_manual = is_manual
        self.command = Command(self.id, self.serial, call, key, argument)
        self.issued_at = self.ctx.true_time  # true time, because only the metrics use it
        self.operation = self.ctx.invoked(call, key, argument)
        self.ctx.note(Asked(call, key, self.serial))
        self.send_request()

    def send_request(self) -> None:
        """Send the pending command to the leader, or to a random server if the leader is unknown."""
        assert self.command is not None
        if self.leader == NOBODY:
            self.leader = self.rng.choice(self.ctx.peers("server") or [NOBODY])
        if self.leader != NOBODY:  # Otherwise all servers have left.
            self.ctx.send(self.leader, Ask(self.command))
        self.ctx.set_timer("retry", self.request_timeout)

    def on_redirect(self, server: int, redirect: Redirect) -> None:
        """Resend the command to the leader that `redirect` names. If it names none, wait for the retry timer."""
        if self.command is not None and redirect.serial == self.serial and redirect.leader not in (NOBODY, self.leader):
            self.leader = redirect.leader
            self.ctx.send(self.leader, Ask(self.command))

    def on_answer(self, server: int, answer: Answer) -> None:
        """Complete the pending command and continue with the next. Duplicate responses are ignored."""
        command = self.command
        if command is None or answer.serial != self.serial:
            return
        outcome = answer.outcome
        self.command = None
        self.leader = server
        self.ctx.cancel_timer("retry")
        self.ctx.returned(self.operation, outcome.result, outcome.version)
        waited = self.ctx.true_time - self.issued_at
        self.ctx.note(
            Answered(command.call, command.key, outcome.version, waited, self.serial, outcome.result, self.is_manual)
        )
        if command.call == "read":
            self.last_seen[command.key] = outcome.result
        elif outcome.result is not False:
            self.last_seen[command.key] = command.argument if command.call == "write" else command.argument[1]
        del self.arrivals[:1]
        if self.backlog:
            self._issue(*self.backlog.pop(0))
        else:
            self.schedule_next_request()

    renamed_attributes = former_names.CLIENT


def open_arrivals(sim: RaftRun) -> list[int]:
    """Return when each request arrived (µs) that a running client has sent or queued."""
    return [time for client in sim.alive(Client) for time in client.arrivals]


def measure_work(sim: RaftRun) -> Work:
    """Count the requests that were answered, and those that running clients have sent or queued."""
    clients = [client for client in sim.alive(Client) if client.command is not None]
    gap = max([client.request_timeout for client in clients], default=0) * STALL_TIMEOUTS / SECOND
    harms = (Harm("stale read", "returned", sim.meters.value("stale")),)
    done, why_missed = sim.meters.value("answered"), "the clients sent fewer"
    oldest = min([client.issued_at for client in clients], default=0)
    return Work(
        "request",
        "answered",
        done,
        sum([1 + len(client.backlog) for client in clients]),
        gap,
        harms,
        delay="latency",
        open_arrivals=open_arrivals,
        why_missed=why_missed,
        oldest_arrival=oldest,
    )


class StoreScenario(Scenario):
    """The base class of scenarios that replicate a key-value store. It declares the client commands and metrics."""

    params: StoreParams

    @hears(Asked)
    def record_request(self, sim: RaftRun, noted: Noted[Asked]) -> None:
        """Record the newest version that any client has seen. A read must not return an older one."""
        if noted.data.call == "read":
            newest = sim.meters.gauges.get(f"newest {noted.data.key}", 0)
            sim.meters.gauge(f"oldest allowed {noted.agent}", newest)

    @hears(Answered)
    def record_response(self, sim: RaftRun, noted: Noted[Answered]) -> None:
        meters = sim.meters
        response = noted.data
        meters.count("answered")
        meters.tick("answered", noted.time)
        meters.observe("latency", seconds(noted.time - one_of(Client, sim, noted.agent).arrivals[0]))
        gauges = meters.gauges
        if response.call == "read" and response.version < gauges.get(f"oldest allowed {noted.agent}", 0):
            meters.count("stale")
        newest = f"newest {response.key}"
        if response.version > gauges.get(newest, 0):
            gauges[newest] = response.version

    @metric(unit="/s", cumulative=True)
    def throughput(self, sim: RaftRun) -> float:
        """requests answered per second, over the whole run"""
        return sim.meters.value("answered") / sim.seconds if sim.now else 0.0

    @live_metric(unit="/s", replaces="throughput")
    def recent_throughput(self, sim: RaftRun) -> float:
        """requests answered per second"""
        return sim.meters.rate("answered", sim.now)

    @metric(theory="0 if the store is linearizable", cumulative=True)
    def reads_stale(self, sim: RaftRun) -> int:
        """reads that returned an older version than some client had seen before they started"""
        return sim.meters.value("stale")

    @liveness(work=measure_work)
    def every_request_is_answered(self, sim: RaftRun) -> str:
        """every request is eventually answered, once a majority of the servers is connected"""
        overdue = [
            client.name
            for client in sim.alive(Client)
            if client.command is not None and sim.now - client.issued_at > OVERDUE_TIMEOUTS * client.request_timeout
        ]
        if not overdue:
            return ""
        problem = f"no response to {abbreviate_list(overdue)} after {OVERDUE_TIMEOUTS} timeouts"
        cause = self.explain_overdue(sim)
        return f"{problem}; {cause}" if cause else problem

    def explain_overdue(self, sim: RaftRun) -> str:
        """Return the likely cause of overdue requests, or an empty string if it is unknown."""
        return ""

    @property
    def is_endless(self) -> bool:
        return not self.params.requests and self.params.rate >= MIN_RATE_PER_S

    def finished(self, sim: RaftRun) -> str:
        requests = self.params.requests
        if not requests or sim.meters.value("answered") < requests:
            return ""
        if any(client.command for client in sim.alive(Client)):
            return ""
        return f"all {sim.meters.value('answered'):,} requests are answered"

    @command("put c-1 tea 5", client=CLIENT_ARGUMENT, key=arg("word", "the key"), value=arg("word", "the value"))
    def put(self, sim: RaftRun, client: int, key: str, value: str) -> None:
        """make a client write a value"""
        _submit(sim, client, "write", key, value, f"write {value} to {key}")

    @command("get c-1 tea", client=CLIENT_ARGUMENT, key=arg("word", "the key"))
    def get(self, sim: RaftRun, client: int, key: str) -> None:
        """make a client read a value"""
        _submit(sim, client, "read", key, None, f"read {key}")

    @command(
        "cas c-1 tea 5 6",
        client=CLIENT_ARGUMENT,
        key=arg("word", "the key"),
        old=arg("word", "the expected value"),
        new=arg("word", "the new value"),
    )
    def cas(self, sim: RaftRun, client: int, key: str, old: str, new: str) -> None:
        """make a client compare and set: write the new value only if the key has the expected one"""
        _submit(sim, client, "cas", key, (old, new), f"change {key} from {old} to {new}")


def requests_given(sim: RaftRun, client: Client) -> int:
    """Count the requests of `client`, including those that wait in its backlog, or for it to thaw."""
    return client.serial + len(client.backlog) + len(sim.lifecycle.deferred.waiting.get(client.id, ()))


def _submit(sim: RaftRun, agent: int, call: str, key: str, argument: Any, action: str) -> None:
    """Give a request to the client `agent`, and report it in the words of `action`.

    Raise CommandError if that agent is not a client or is down.
    """
    client = one_of(Client, sim, agent)
    if not sim.lifecycle.is_alive(agent):
        raise CommandError(f"{client.name} cannot send a request: it is down; restart it first")
    sim.note(agent, Requested(requests_given(sim, client) + 1, action, is_queued=client.command is not None))
    sim.lifecycle.deferred.run_or_defer(client, methodcaller("submit", call, key, argument))
