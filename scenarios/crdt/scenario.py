"""The CRDT scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.base.errors import CommandError, abbreviate
from engine.base.numbers import read_integer
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command
from engine.runtime.events import IN_FLIGHT, KIND, SOURCE, TIME
from scenarios.catalog import introduction_of
from scenarios.crdt import screen
from scenarios.crdt.checks.faults import MISBEHAVIOURS
from scenarios.crdt.checks.invariants import CrdtInvariants
from scenarios.crdt.checks.metrics import CrdtMetrics
from scenarios.crdt.commentary import stories
from scenarios.crdt.commentary.guide import GUIDE
from scenarios.crdt.commentary.tutorials import EXPERIMENTS
from scenarios.crdt.protocol.datatypes.base import Request, Verb
from scenarios.crdt.protocol.params import PAYLOADS, CrdtParams
from scenarios.crdt.protocol.replica import REPLICAS, Replica
from scenarios.crdt.protocol.spec import PROTOCOL
from scenarios.crdt.queries.cluster import replica_of
from scenarios.crdt.queries.run import CrdtRun

SETTLING_TIME_S = 1800.0  # a run that cannot converge stops this long after its last generated update
SETTLING_ROUNDS = 200  # or after this many anti-entropy rounds, if they take longer
MAX_TEXT = 1000  # characters in one command
MAX_AMOUNT = 10**12

_REPLICA = arg("agent", "the replica that makes the update")
_ELEMENT = arg("text", "an element of a set, or a whole number for a counter")
_POSITION = arg("int", "the number of characters before it; 0 is the start")


class Crdt(CrdtMetrics, CrdtInvariants):
    """The parts of `crdt`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("crdt")
    sources = (
        "M. Shapiro, N. Preguiça, C. Baquero and M. Zawirski, A Comprehensive Study of Convergent and Commutative "
        "Replicated Data Types, INRIA RR-7506, 2011",
        "P. Almeida, A. Shoker and C. Baquero, Delta State Replicated Data Types, JPDC 111, 2018",
        "K. Birman, A. Schiper and P. Stephenson, Lightweight Causal and Atomic Group Multicast, ACM TOCS 9(3), 1991",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {"demo": {"duration": 0.0, "rate": 2.0, "interval": 1.5}}
    preview_at = 8.0

    # protocol/ (`create` chooses the replicas' class)
    Params = CrdtParams
    params: CrdtParams
    roles = (Role("r{}", Replica, count="replicas", digits=0),)
    protocol_spec = PROTOCOL

    # checks/ (the base classes have the metrics and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_variations = ("type", "sync", "topology=mesh,star")
    hunt_params: ClassVar[Mapping[str, Any]] = {"rate": 6.0, "duration": 2.0}

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    stories = stories.STORIES

    # screen.py
    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    item_event = staticmethod(screen.item_event)
    agent_row = staticmethod(screen.agent_row)
    headlines = staticmethod(screen.headlines)
    columns = screen.COLUMNS
    message_kinds = screen.MESSAGE_KINDS
    key_event_labels = screen.KEY_EVENTS

    def __init__(self, params: CrdtParams | None = None) -> None:
        super().__init__(params)
        self._load_end = round(self.params.duration * SECOND) if self.params.rate else 0
        if not self.is_endless:
            self.horizon = self._load_end / SECOND + max(SETTLING_TIME_S, SETTLING_ROUNDS * self.params.interval)

    # Agents

    def create(self, name: str, role: str) -> Agent:
        return REPLICAS[self.params.sync](self.params)

    @property
    def is_endless(self) -> bool:
        return bool(self.params.rate and not self.params.duration)

    def is_enough(self, sim: CrdtRun) -> bool:
        """Return whether the time for generated updates is over."""
        return sim.now >= self._load_end and not self.is_endless

    def finished(self, sim: CrdtRun) -> str:
        """End the run when no more updates are generated, and all running replicas have the same ones."""
        if not self.is_enough(sim) or self.eventual_delivery(sim):
            return ""
        latest = sim.trace.ring.at(sim.events) if sim.events else None
        if (0 if latest is None else latest[TIME]) < self._load_end:
            return ""  # end at an event, because the clock also stops between events, wherever a sample is taken
        is_alive = sim.lifecycle.is_alive
        if any(event[KIND] in IN_FLIGHT and not is_alive(event[SOURCE]) for event in sim.calendar):
            return ""  # the last message of a crashed replica may carry an update
        return "all running replicas have the same updates" if sim.alive() else ""

    # Commands

    @command("add r1 milk", replica=_REPLICA, element=_ELEMENT)
    def add(self, sim: CrdtRun, replica: int, element: str) -> None:
        """Add an element to a set, or a number to a counter."""
        self._target(sim, replica, "add").update(self._element_request("add", element))

    @command("remove r1 milk", replica=_REPLICA, element=_ELEMENT)
    def remove(self, sim: CrdtRun, replica: int, element: str) -> None:
        """Remove an element from a set, or subtract a number from a counter."""
        target, request = self._target(sim, replica, "remove"), self._element_request("remove", element)
        if self.params.type == "pn-counter" or element in target.payload.values():
            target.update(request)
        else:
            sim.warn(f"{target.name} does not have {abbreviate(element)!r}, so nothing is removed")

    @command("set r1 blue", replica=_REPLICA, value=arg("text", "the new value"))
    def set(self, sim: CrdtRun, replica: int, value: str) -> None:
        """Write a value to a register."""
        self._target(sim, replica, "set").update(Request("set", _checked_text(value)))

    @command("insert r1 0 hello", replica=_REPLICA, position=_POSITION, text=arg("text", "the text to insert"))
    def insert(self, sim: CrdtRun, replica: int, position: int, text: str) -> None:
        """Insert text into an rga; position 0 is the start."""
        target = self._target(sim, replica, "insert")
        length = len(target.value)
        if not 0 <= position <= length:
            raise CommandError(f"cannot insert at {position}: {_length_of(target)}; give a position from 0 to {length}")
        target.update(Request("insert", _checked_text(text), position=position))

    @command("delete r1 0 2", replica=_REPLICA, position=_POSITION, count=arg("int", "how many characters; default 1"))
    def delete(self, sim: CrdtRun, replica: int, position: int, count: int = 1) -> None:
        """Delete characters from an rga: a position, and a count (default 1)."""
        target = self._target(sim, replica, "delete")
        if count < 1:
            raise CommandError(f"the count must be at least 1, not {count}")
        if not 0 <= position <= len(target.value) - count:
            raise CommandError(
                f"cannot delete {plural(count, 'character')} at {position}: {_length_of(target)}, counted from 0"
            )
        target.update(Request("delete", amount=count, position=position))

    def _target(self, sim: CrdtRun, agent: int, verb: Verb) -> Replica:
        """Return the replica for an update. Raise CommandError if it is not running, or its type lacks `verb`."""
        verbs = PAYLOADS[self.params.type].verbs
        if verb not in verbs:
            types = " or ".join(name for name, payload in PAYLOADS.items() if verb in payload.verbs)
            raise CommandError(f"type={self.params.type} has no {verb}; use {' or '.join(verbs)}, or type={types}")
        sim.lifecycle.require_up(agent)
        return replica_of(sim, agent)

    def _element_request(self, verb: Verb, text: str) -> Request:
        if self.params.type != "pn-counter":
            return Request(verb, _checked_text(text))
        try:
            amount = read_integer(text)
        except OverflowError:
            amount = None
        if amount is None or not 0 < abs(amount) <= MAX_AMOUNT:
            raise CommandError(
                f"a pn-counter needs a whole number other than 0, up to {MAX_AMOUNT:,}, as in '{verb} r1 5'; "
                f"found {abbreviate(text)!r}"
            )
        return Request(verb, amount=amount)


def _checked_text(text: str) -> str:
    r"""Return the text of a command. Raise CommandError if it is empty or too long.

    The text of a command is the rest of its line, up to 1,000 characters. Write it as a JSON string to keep spaces at
    its ends, a leading quote or a `#`, as in `insert r1 0 "say \"hi\" "`. Positions count Unicode code points from 0.
    Removing an element that the replica does not have changes nothing, and gives a warning.
    """
    if not text:
        raise CommandError("the text is empty; give at least one character")
    if len(text) > MAX_TEXT:
        raise CommandError(f"the text has {len(text):,} characters, but the limit is {MAX_TEXT:,}")
    return text


def _length_of(replica: Replica) -> str:
    return f"the text at {replica.name} has {plural(len(replica.value), 'character')}"
