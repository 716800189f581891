"""A client of the replicated key-value store, with the messages and notes of its requests (§8)."""

from collections.abc import Hashable
from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, MessageDisplay, NoteDisplay
from engine.declarations.item_roles import CreatesItem, ImpliesNote
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId, Note
from engine.protocols.store import Command, Outcome
from engine.protocols.workload import MIN_RATE_PER_S, part_of
from scenarios.raft.protocol import former_names
from scenarios.raft.protocol.params import RaftParams

NOBODY = -1
CAS_SHARE = 0.25  # of all writes
OWN_REQUEST = "request {serial} of {who}"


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
        name="request",
        subject="{command.serial}",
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
        name="answer",
        subject="to request {serial}",
    )


class Redirect(Response):
    """A rejection of the command, with the current leader if the server knows it."""

    leader: int

    display = MessageDisplay(
        "NotLeader",
        Field("leaderHint", "the leader, if the server knows it", "leader", "agent"),
        Field("sequenceNum", "the number of the client's command", "serial"),
        rule="Resend the pending command to the suggested leader. If there is none, wait for the request timeout.",
        name="redirect",
        subject="of request {serial}",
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

    def __init__(self, params: RaftParams) -> None:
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
