"""The Byzantine behaviours of knowledge sources."""

from typing import Any

from msgspec.structs import replace

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, world_of
from scenarios.blackboard.protocol.entries import Claim, Proposal
from scenarios.blackboard.protocol.source import MAX_RATING, Source
from scenarios.blackboard.protocol.sudoku.grid import digits_in, grid_of
from scenarios.blackboard.queries.run import BlackboardRun

FLOOD_ENTRIES = 25  # per activation


@will("falsify its contributions", detail="it changes the first digit or observation of each")
class Wrong(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "proposal" or usual is None or not usual.claims or not isinstance(agent, Source):
            return usual
        first, *others = usual.claims
        return replace(usual, claims=(replace(first, value=self._false_value(agent, first)), *others))

    def _false_value(self, source: Source, claim: Claim) -> int:
        """Return another value for `claim`. A digit that fits the cell is preferred, because it is noticed later."""
        if claim.kind == "observation":
            sim: BlackboardRun = world_of(source)
            return (claim.value + 1) % sim.params.hypotheses
        if claim.kind not in ("digit", "guess"):
            return claim.value
        candidates = digits_in(grid_of(source.replica.entries).candidates[claim.cell])
        fallback = claim.value if claim.kind == "guess" else claim.value % 9 + 1
        return next((digit for digit in candidates if digit != claim.value), fallback)


@will("flood the board with useless entries", detail="it claims the highest rating, and adds 25 to each contribution")
class Flood(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "rating":
            return MAX_RATING
        if question != "proposal":
            return usual
        proposal = usual or Proposal()
        return replace(proposal, claims=(*proposal.claims, *[Claim("remark")] * FLOOD_ENTRIES))


MISBEHAVIOURS = (Wrong(role="source", breaks=()), Flood(role="source", breaks=()))
