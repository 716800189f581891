"""Typed access to the agents of a run, for metrics, invariants and views."""

from engine.declarations.decorators import one_of
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.auditor import Auditor
from scenarios.security.protocol.authority import Authority
from scenarios.security.protocol.party import Party
from scenarios.security.queries.run import SecurityRun

CURIOUS = "curious"  # the mode of a party that follows the protocol, but shows the adversary its shares


def authority_of(sim: SecurityRun) -> Authority:
    return one_of(Authority, sim, m.AUTHORITY)


def auditor_of(sim: SecurityRun) -> Auditor:
    return one_of(Auditor, sim, m.AUDITOR)


def parties_of(sim: SecurityRun) -> list[Party]:
    """Return the parties that take part in the secret computation; none with `mode=tasks`."""
    return [agent for agent in sim.agents[m.FIRST_MEMBER :][: sim.params.parties] if isinstance(agent, Party)]


def true_totals(sim: SecurityRun) -> tuple[int, int] | None:
    """Return the sum of the parties' numbers and their votes for yes; None until all have chosen them."""
    secrets = [party.secret for party in parties_of(sim) if party.secret is not None]
    if len(secrets) < sim.params.parties:
        return None
    return sum([number for number, _ in secrets]), sum([vote for _, vote in secrets])


def computed_totals(sim: SecurityRun) -> tuple[int, int] | None:
    """Return the result of the first party that has one and follows the protocol, or None."""
    honest = [party for party in parties_of(sim) if party.id not in sim.lifecycle.misbehaved or party.mode == CURIOUS]
    return next((party.result for party in honest if party.result is not None), None)
