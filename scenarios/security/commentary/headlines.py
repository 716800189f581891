"""The status line of the security scenario."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from scenarios.security.checks.adversary import adversary_of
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
