"""The status line of the security scenario: how the attack fares, or a missing broker."""

from collections.abc import Iterator

from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle
from scenarios.common.coordinator import missing_coordinator
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.protocol.messages import BROKER
from scenarios.security.queries.evidence import evidence_of
from scenarios.security.queries.run import SecurityRun

STATUS_RANK = 15  # below the headlines about recent key events and partitions


def headlines(sim: SecurityRun) -> Iterator[Headline]:
    """Yield the status line: how the attack fares."""
    attack = adversary_of(sim).attack
    if attack == "none":
        return
    score = evidence_of(sim).score
    brief = f"{plural(score.attempts, 'attempt')}, {score.accepted:,} accepted, {score.read:,} read"
    yield Headline(
        (f"Attack {attack}: {brief}", brief), "warn" if score.read or score.accepted else "good", STATUS_RANK
    )


def obstacles(sim: SecurityRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the broker can relay nothing."""
    effect, others = "no request or response is relayed", [agent for agent in sim.present() if agent != BROKER]
    return missing_coordinator(sim, BROKER, "broker", effect, peers=others, peer_noun="other agent")
