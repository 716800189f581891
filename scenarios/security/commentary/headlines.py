"""The status line of the security scenario."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import ObstacleHeadline
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.protocol import messages as m
from scenarios.security.queries.evidence import evidence_of
from scenarios.security.queries.run import SecurityRun

STATUS_RANK = 15  # below the headlines about recent key events and partitions
OUTAGE_RANK = 45


def headlines(sim: SecurityRun) -> Iterator[Headline]:
    """Yield the status line: how the attack fares, or why no request arrives."""
    if not sim.lifecycle.is_up(m.BROKER):
        brief = "The broker is not running"
        yield ObstacleHeadline((f"{brief}: no request or response is relayed", brief), "warn", OUTAGE_RANK)
    attack = adversary_of(sim).attack
    if attack == "none":
        return
    score = evidence_of(sim).score
    brief = f"{plural(score.attempts, 'attempt')}, {score.accepted:,} accepted, {score.read:,} read"
    yield Headline(
        (f"Attack {attack}: {brief}", brief), "warn" if score.read or score.accepted else "good", STATUS_RANK
    )
