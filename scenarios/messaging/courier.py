"""What whoever sends and takes letters has in common: what a delivery promises, and what saves traffic.

Guaranteed delivery, message expiration and the idempotent receiver are those of Hohpe & Woolf 2003, chapters 3, 4 and
10. Whoever sends keeps a letter until there is a receipt, also over a crash; whoever takes one remembers that it has.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.agent import Agent
from engine.duration import MILLISECOND, SECOND
from engine.mail import IncomingRequest
from engine.protocols.bounded import Recent
from scenarios.messaging import mail
from scenarios.messaging.params import MessagingParams

REMEMBERED = 4096  # letters that have come
GATHERING = 50 * MILLISECOND  # for which a letter waits for others to travel with it


class Courier(Agent):
    """Sends letters, and takes them; `act` says what it does with one that is for others."""

    durable: ClassVar[tuple[str, ...]] = ("count", "unconfirmed", "taken")
    shown_as: ClassVar[Mapping[str, str]] = {
        "agent": "to known slow last dialled",
        "agent, ": "id taken tasks",
        "agent, :": "answers asked queue lines",
        "agent, agent, :": "unconfirmed",
        "agent, : agent, ": "given_out",
        "agent:": "gathering connected subscribers",
        "time": "born expires",
        "duration": "patience due",
    }

    def __init__(self, params: MessagingParams) -> None:
        self.given = params
        self.patience = round(params.timeout * SECOND)
        self.count = 0  # letters begun
        self.unconfirmed: dict[tuple[int, mail.Id], tuple[mail.Letter, int]] = {}  # to whom, which → it, tries
        self.taken: Recent[mail.Id, None] = Recent(REMEMBERED)
        self.gathering: dict[int, list[mail.Letter]] = {}  # what waits for its bundle, or for a connection
        self.connected: Recent[int, bool] = Recent(max(1, params.pool))
        self.dialled: dict[int, int] = {}  # correlation id → whom it asks for a connection
        self.given_up = 0

    def on_start(self) -> None:
        for to, id in self.unconfirmed:  # from before a crash
            self.ctx.set_timer(("again", to, id), self.patience)

    def on_timer(self, name: Any) -> None:
        match name:
            case "again", to, id:
                self.send_again(to, id)
            case "bundle", to:
                self.send_off(to)

    # Sending

    def begin(self, to: int, text: str, topic: str = "", *, told: bool = False) -> mail.Letter:
        """A new letter. The first one of each agent is worth telling of."""
        self.count += 1
        ttl = round(self.given.ttl * SECOND)
        born, expires = self.ctx.calendar.now, self.ctx.now + ttl if ttl else 0
        return mail.Letter((self.id, self.count, 0), to, text, born, expires, topic, told=told or self.count == 1)

    def post(self, to: int, letter: mail.Letter) -> None:
        """Send a letter as the delivery promises: once, or until there is a receipt."""
        if self.given.delivery != "at-most-once":
            self.unconfirmed[to, letter.id] = letter, 1
            self.ctx.set_timer(("again", to, letter.id), self.patience)
        self.transmit(to, letter)

    def send_again(self, to: int, id: mail.Id) -> None:
        """There was no receipt in time: try again, later each time, or give up."""
        letter, tries = self.unconfirmed.pop((to, id))
        if letter.expires and self.ctx.now > letter.expires:
            self.ctx.note(mail.Expired(id, to))
        elif tries > self.given.retries:
            self.connected.pop(to, None)
            self.give_up(to, letter, tries)
        else:
            self.unconfirmed[to, id] = letter, tries + 1
            self.ctx.set_timer(("again", to, id), round(self.patience * self.given.backoff**tries))
            self.transmit(to, letter)

    def give_up(self, to: int, letter: mail.Letter, tries: int) -> None:
        """A letter is among the dead ones. Who only passes it on tells whoever wrote it (the end-to-end argument)."""
        writer = letter.id[0]
        if writer != self.id and letter.to not in (to, -1) and not isinstance(letter, mail.Returned):
            self.post(writer, mail.as_a(mail.Returned, letter))
            return
        self.given_up += 1
        whole = (writer, letter.id[1], 0)  # without one of its lines an order never comes
        self.ctx.note(mail.GivenUp(whole, letter.to, self.ctx.name_of(to), tries, self.given_up))

    def post_to_a(self, role: str, letter: mail.Letter, which: int = 0) -> None:
        """Send a letter to one of those with a role, always the same for the same number; where there is none, it is
        given up at once."""
        there = self.ctx.peers(role)
        if there:
            self.post(there[which % len(there)], letter)
        else:
            self.give_up(-1, letter, 0)

    def transmit(self, to: int, letter: mail.Letter) -> None:
        """Put a letter on the wire, or let it wait for others that go the same way."""
        waiting = self.gathering.setdefault(to, [])
        if letter not in waiting:
            waiting.append(letter)
        if len(waiting) >= self.given.batch:
            self.send_off(to)
        elif len(waiting) == 1:
            self.ctx.set_timer(("bundle", to), GATHERING)

    def send_off(self, to: int) -> None:
        """Send what waits for `to`; over a connection, if there have to be any."""
        if self.given.pool and not self.connected.use(to):
            if to not in self.dialled.values():
                asked = self.ctx.request(to, mail.Connect(), timeout=self.patience, retries=self.given.retries)
                self.dialled[asked] = to
            return
        self.ctx.cancel_timer(("bundle", to))
        letters = self.gathering.pop(to, [])
        if letters:
            self.ctx.note(mail.Transmission(to, len(letters)))
            self.ctx.send(to, letters[0] if len(letters) == 1 else mail.Bundle(tuple(letters)))

    def on_request(self, sender: int, message: Any, request: IncomingRequest) -> None:
        """Somebody wants a connection."""
        self.ctx.reply(request, mail.Connect())

    def on_reply(self, correlation: int, sender: int, message: Any) -> None:
        """A connection is open; of too many, the one longest unused is closed."""
        if self.dialled.pop(correlation, None) is not None:
            self.connected.put(sender, True)
            self.ctx.note(mail.Connected(sender))
            self.send_off(sender)

    def on_no_reply(self, correlation: int, to: int, message: Any) -> None:
        """There is no connection: what waits for it is sent again by its own timer, or lost."""
        self.dialled.pop(correlation, None)
        self.gathering.pop(to, None)

    # Taking

    def on_bundle(self, sender: int, bundle: mail.Bundle) -> None:
        """Letters that travelled as one."""
        for letter in bundle.letters:
            self.on_message(sender, letter)

    def on_letter(self, sender: int, letter: mail.Letter) -> None:
        """Say that it came, and act on it as the delivery promises."""
        if not self.is_fit(letter) or not self.has_room(letter):
            return
        if self.given.delivery != "at-most-once":
            self.ctx.send(sender, mail.Receipt(letter.id))
        if self.takes(letter) and letter.to != self.id:
            self.act(sender, letter)

    def is_fit(self, letter: mail.Letter) -> bool:
        """Whether a letter can be true, and has not expired on its way: else it is as if it had not come. Whoever waits
        for a receipt will find out."""
        if not letter.is_sound(self.ctx.calendar.now, self.ctx.agents_so_far):
            return False
        if not letter.expires or self.ctx.now <= letter.expires:
            return True
        if self.given.delivery == "at-most-once":
            self.ctx.note(mail.Expired(letter.id, self.id))
        return False

    def has_room(self, letter: mail.Letter) -> bool:
        """Whether it can take one more. Where not, there is no receipt, so that the sender keeps it (back-pressure)."""
        return True

    def takes(self, letter: mail.Letter) -> bool:
        """Whether to act on a letter, which may have come before; one that is for others is only passed on."""
        is_new = self.taken.is_new(letter.id, None)
        acts = is_new or self.given.delivery == "at-least-once"
        if letter.to == self.id and is_new:
            self.ctx.note(mail.Delivered(letter, self.id, self.ctx.name_of(letter.id[0])))
        elif letter.to == self.id:
            self.ctx.note(mail.Duplicate(letter.id, self.id, acts))
        return acts if letter.to == self.id else is_new

    def act(self, sender: int, letter: mail.Letter) -> None:
        """What there is to do about a letter that is for others."""

    def on_receipt(self, sender: int, receipt: mail.Receipt) -> None:
        """A letter has come: forget it."""
        if self.unconfirmed.pop((sender, receipt.id), None) is not None:
            self.ctx.cancel_timer(("again", sender, receipt.id))
