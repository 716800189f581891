"""The simulated adversary, which controls the broker.

It works only with the bytes that pass through the broker, keys of its own, and the credentials that it steals. It
interferes with every second request or handshake on a link and relays the others, so that retries get through.

A forged task reuses the token of the real one if the adversary can read it.
"""

from contextlib import suppress
from typing import Any

from msgspec import msgpack
from msgspec.structs import replace

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.decorators import one_of
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.security.protocol import access, identity, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.broker import Broker
from scenarios.security.protocol.channel import Endpoint
from scenarios.security.protocol.client import MAX_VALUE, RECORDS_PER_WORKER, worker_of
from scenarios.security.protocol.crypto.macaroons import Macaroon
from scenarios.security.protocol.decisions import DeniedError
from scenarios.security.protocol.params import Attack, SecurityParams
from scenarios.security.queries.run import SecurityRun

REACTION_US = 300 * MILLISECOND  # from a request to its replay or to a forgery
FORGED_VALUE = MAX_VALUE + 1

INTERFERENCE_OF_ATTACK: dict[Attack, tuple[notes.Interference, ...]] = {
    "none": (),
    "eavesdrop": ("overheard",),
    "replay": ("replayed",),
    "alter": ("altered", "intercepted"),
    "impersonate": ("forged", "intercepted"),
    "stolen-key": ("forged",),
}


class CompromisedBroker(Broker):
    """A broker that executes `attack`. With `none`, it only relays."""

    durable = ("attack", "_stolen")
    display = AgentDisplay(
        Field("attack", "what the adversary does with packets"),
        Field(
            "stolenKeys",
            "whose keys and token it has stolen",
            lambda agent: None if agent._stolen is None else agent.victim,
            "agent",
        ),
        Field("impersonates", "the agents that it poses as", lambda agent: list(agent._endpoints), "agent"),
        Field("interceptedSessions", "sessions in which it is the middleman", "_proxied", count=True),
        Field("plannedAttacks", "replays and forgeries not sent yet", "_planned", count=True),
        timers={"react": "replay or forgery"},
    )

    def __init__(self, params: SecurityParams) -> None:
        self._params = params
        self.attack: Attack = params.attack
        self._stolen: tuple[identity.Credentials, Macaroon] | None = None
        self._endpoints: dict[int, Endpoint] = {}  # by the agent that the adversary poses as
        self._proxied: dict[tuple[int, int], m.Call] = {}  # the latest call in each intercepted session
        self._spared: dict[tuple[int, int, str], bool] = {}  # whether a link's next packet of a kind is spared
        self._planned: dict[int, tuple[Attack, m.Call, m.Body | None]] = {}
        self._purposes: dict[tuple[int, int], notes.Interference] = {}  # of its latest own request on each link
        self._reactions = 0

    @property
    def victim(self) -> int:
        """The client whose keys the adversary steals: the first one, a nurse."""
        return m.FIRST_MEMBER + self._params.workers

    @property
    def stolen_serial(self) -> int | None:
        """The serial number of the stolen certificate, or None."""
        return None if self._stolen is None else self._stolen[0].certificate.serial

    def attack_includes(self, how: notes.Interference | None) -> bool:
        """Return whether the current attack interferes in this way. An earlier one may still have packets in flight."""
        return how in INTERFERENCE_OF_ATTACK[self.attack]

    def on_start(self) -> None:
        if self.attack == "stolen-key" and self._stolen is None:
            self.steal(0)

    def on_timer(self, name: Any) -> None:
        match name:
            case "react", number:
                self.react(number)
            case _:
                raise unknown_timer(self, name)

    def steal(self, serial: int) -> None:
        """Copy the victim's token, and its keys with this `serial` number."""
        seed, victim = self.ctx.seed, self.victim
        self._stolen = identity.enrol(seed, victim, serial), access.enrolment_token(seed, self.ctx.name_of(victim))
        self._endpoints.pop(victim, None)
        self.ctx.note(notes.KeyStolen(victim, serial))

    # Traffic

    def on_handshake(self, sender: int, packet: m.Handshake) -> None:
        if not self._is_party_to(packet):
            is_active = self.attack in ("alter", "impersonate")
            if not (is_active and packet.counter == 1 and self._is_turn(packet)):
                self.relay(packet)
                return
            self.ctx.note(notes.Attacked("intercepted", packet.source))
        endpoint, credentials = self._endpoint(packet.target), self._credentials(packet.target)
        with suppress(DeniedError):
            if answer := endpoint.continue_handshake(packet, credentials, self.rng, None):
                self._inject(self._purposes.get((answer.source, answer.target), "intercepted"), answer)

    def on_call(self, sender: int, packet: m.Call) -> None:
        signed = self._read(packet)
        is_altered = self.attack == "alter" and self._is_turn(packet)
        if is_altered:
            self.ctx.note(notes.Attacked("altered", packet.source))
            signed = signed and replace(signed, body=_altered(signed.body))
        if signed is not None and self._is_party_to(packet):
            self._proxied[packet.source, packet.target] = packet
            self._send_as(
                packet.source, packet.target, msgpack.encode(signed), "altered" if is_altered else "intercepted"
            )
        elif is_altered:
            self._inject("altered", packet.but(data=msgpack.encode(signed) if signed else _flip_bit(packet.data)))
        else:
            self.relay(packet)
        if self.attack in ("replay", "impersonate", "stolen-key"):
            self._reactions += 1
            self._planned[self._reactions] = self.attack, packet, None if signed is None else signed.body
            self.ctx.set_timer(("react", self._reactions), REACTION_US + round(self._params.latency * SECOND))

    def on_response(self, sender: int, packet: m.Response) -> None:
        signed = self._read(packet)
        if not self._is_party_to(packet):
            self.relay(packet)
            return
        call = self._proxied.get((packet.target, packet.source))
        if signed and call and (response := self._endpoint(packet.source).respond(call, msgpack.encode(signed))):
            self.relay(response)

    def _read(self, packet: m.Packet) -> m.Signed | None:
        """Return the content of `packet` if it is plaintext, or if the adversary has the key of its session."""
        if self.attack == "none" and not self._is_party_to(packet):
            return None
        if self.attack == "eavesdrop":
            self.ctx.note(notes.Attacked("overheard", packet.source))
        try:
            payload = self._endpoint(packet.target).open(packet) if self._is_party_to(packet) else packet.data
            signed = identity.decode_payload(payload)
        except DeniedError:
            return None
        if not isinstance(signed.body, m.Result) or signed.body.value is not None:  # a bare ack discloses nothing
            self.ctx.note(notes.Overheard(packet.source, packet, signed.body))
        return signed

    def _is_party_to(self, packet: m.Packet) -> bool:
        """Return whether the adversary is the real receiver of the session of `packet`."""
        endpoint = self._endpoints.get(packet.target)
        return endpoint is not None and endpoint.session_of(packet) is not None

    def _is_turn(self, packet: m.Packet) -> bool:
        """Return True for every second packet of this kind on its link, beginning with the first."""
        key = packet.source, packet.target, type(packet).__name__
        self._spared[key] = not self._spared.get(key, False)
        return self._spared[key]

    # Replays and forgeries

    def react(self, number: int) -> None:
        """Replay a request, or follow it with a forged task."""
        attack, packet, body = self._planned.pop(number)
        if attack == "replay":
            self.ctx.note(notes.Attacked("replayed", packet.source))
            self._inject("replayed", packet)
        elif attack == "impersonate":
            self._forge(packet.source, self._imitation(body))
        elif self._stolen is not None:
            self._forge(self.victim, self._new_task("read" if number % 2 else "delete", self._stolen[1]))

    def _imitation(self, seen: m.Body | None) -> m.Task:
        """Return a task that the token of the task `seen` permits, or one without a token if none was readable."""
        if not isinstance(seen, m.Task):
            return self._new_task("read", None)
        return replace(seen, nonce=self.rng.word(), value=FORGED_VALUE if seen.operation == "write" else 0)

    def _new_task(self, operation: m.Operation, token: Macaroon | None) -> m.Task:
        record = self.rng.between(1, RECORDS_PER_WORKER * self._params.workers)
        return m.Task(self.rng.word(), operation, record, 0, self.ctx.now + self._params.lifetime_us, token)

    def _forge(self, client: int, task: m.Task) -> None:
        self.ctx.note(notes.Attacked("forged", client))
        worker = worker_of(task.record, self._params)
        payload = identity.encode_payload(task, worker, self._credentials(client) if self._params.signatures else None)
        self._send_as(client, worker, payload, "forged")

    def _send_as(self, source: int, target: int, payload: bytes, how: notes.Interference) -> None:
        self._purposes[source, target] = how
        self._inject(how, self._endpoint(source).request(target, payload, self._credentials(source), self.rng))

    def _inject(self, how: notes.Interference, packet: m.Packet) -> None:
        self.ctx.note(notes.Injected(how, packet))
        self.relay(packet)

    def _endpoint(self, owner: int) -> Endpoint:
        if owner not in self._endpoints:
            self._endpoints[owner] = Endpoint(owner, encrypts=self._params.encryption)
        return self._endpoints[owner]

    def _credentials(self, owner: int) -> identity.Credentials:
        """Return the stolen credentials of `owner`, or else ones that the adversary has issued itself."""
        if self._stolen is not None and owner == self.victim:
            return self._stolen[0]
        return identity.enrol(self.ctx.seed, owner, issuer="adversary")


def _altered(body: m.Body) -> m.Body:
    """Return `body` with another value, or for another record if it has no value."""
    if isinstance(body, m.Share):
        return replace(body, number=body.number + 1)
    if not isinstance(body, m.Task):
        return body
    return replace(body, value=FORGED_VALUE) if body.operation == "write" else replace(body, record=body.record + 1)


def _flip_bit(data: bytes) -> bytes:
    return bytes([byte ^ 1 for byte in data[:1]]) + data[1:]


def adversary_of(sim: SecurityRun) -> CompromisedBroker:
    return one_of(CompromisedBroker, sim, m.BROKER)
