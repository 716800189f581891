"""Traitor strategies. They can violate IC1 or IC2 only with more than m traitors, or in OM with n ≤ 3m."""

import re
from collections.abc import Collection, Iterator
from typing import Any

from engine.base.errors import CommandError
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Dictated, Misbehaviour, report_forgery, world_of
from engine.protocols.signing import secret_key, sign
from scenarios.generals.protocol.general import COMMANDER, General
from scenarios.generals.protocol.messages import MESSAGE_TYPES, Order, OrderMessage, Retreat

_CLAUSE = re.compile(r"(attack|retreat|nothing)(?: to (.+?))?(?: about (.+))?")


def forge(traitor: Agent, message: OrderMessage, order: Order) -> OrderMessage:
    """Return `message` with its order replaced by `order`.

    Traitors share their keys (A4), so their signatures are renewed. A loyal general's signature becomes invalid.
    """
    sim = world_of(traitor)
    forgery = MESSAGE_TYPES[order](message.campaign, message.path)
    signatures = []
    for position, (signer, signature) in enumerate(zip(message.path, message.signatures, strict=False)):
        if sim.agents[signer].mode == "honest":
            signatures.append(signature)
        else:
            signatures.append(sign(secret_key(sim.seed, sim.names[signer]), forgery.signed_bytes(position)))
    return forgery.but(signatures=tuple(signatures))


@will("send a random order in each message")
class Random(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: OrderMessage) -> OrderMessage:
        return forge(agent, message, agent.rng.choice(list(MESSAGE_TYPES)))


@will("send the opposite order to every general")
class Flip(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: OrderMessage) -> OrderMessage:
        return forge(agent, message, "retreat" if message.order == "attack" else "attack")


@will("send attack to some and retreat to others", detail="g1, g3 … get attack, and g2, g4 … retreat")
class Split(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: OrderMessage) -> OrderMessage:
        return forge(agent, message, "attack" if to % 2 else "retreat")


@will("send nothing")
class Silent(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: OrderMessage) -> None:
        return None


@will(
    "send a late retreat", when="the last round comes", detail="it goes to one loyal lieutenant, signed by the traitors"
)
class Ambush(Misbehaviour):
    def on_timer(self, agent: Agent, name: Any) -> bool:
        assert isinstance(agent, General)
        m = agent.params.m
        others = agent.other_lieutenants(())
        loyal = [other for other in others if world_of(agent).agents[other].mode == "honest"]
        if name == "round" and loyal and agent.campaign.round == m:
            accomplices = [other for other in others if other not in loyal][: m - 1]
            path = (COMMANDER,) if agent.id == COMMANDER else (COMMANDER, *accomplices, agent.id)
            blanks = (b"",) * len(path) if agent.params.algorithm == "sm" else ()
            forgery = forge(agent, Retreat(agent.campaign.number, path, blanks), "retreat")
            report_forgery(agent, loyal[0], forgery)
            self.say(agent, loyal[0], forgery)
        return True


@will(
    "send the orders that its rules give",
    detail="a rule is attack, retreat or nothing, optionally “to g1 g2” and “about g0 g3” (g3's report of g0's "
    "order); the first matching rule applies, and other messages are unchanged",
)
class Says(Dictated):
    def clauses(self) -> Iterator[tuple[Any, list[str], list[str]]]:
        """Yield the order, the recipients and the path of each rule. Raises CommandError for an invalid rule."""
        for clause in self.words.split(","):
            match = _CLAUSE.fullmatch(" ".join(clause.split()))
            if match is None:
                raise CommandError(f"invalid traitor rule {clause.strip()!r:.40}; try: attack to g1 g2, nothing to g3")
            yield match[1], (match[2] or "").split(), (match[3] or "").split()

    def check(self, names: Collection[str]) -> None:
        for _, recipients, about in self.clauses():
            if unknown := [name for name in (*recipients, *about) if name not in names]:
                raise CommandError(f"unknown general {unknown[0]!r:.40}; the generals are g0 to g{len(names) - 1}")
            if about and about[0] != "g0":
                raise CommandError(f"a path must start with the commander; try: about g0 {about[0]}")

    def outgoing(self, agent: Agent, to: int, message: OrderMessage) -> OrderMessage | None:
        path = [agent.ctx.name_of(general) for general in message.path[:-1]]
        for order, recipients, about in self.clauses():
            if (not recipients or agent.ctx.name_of(to) in recipients) and about in ([], path):
                return None if order == "nothing" else forge(agent, message, order)
        return message


MISBEHAVIOURS = (
    # A traitor that sends the same to every general cannot make them disagree.
    *[kind(breaks=("IC2",)) for kind in (Flip, Silent)],
    *[kind(breaks=("IC1", "IC2")) for kind in (Split, Random, Ambush)],
    Says(breaks=("IC1", "IC2"), words="retreat to g1, attack"),
)
