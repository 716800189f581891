"""The lasting states in which no block is mined, or some miners cannot get the blocks of others."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.duration import brief_duration
from engine.base.viewdata.story_lines import ObstacleHeadline
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pow.commentary.miner_names import name_miners
from scenarios.pow.commentary.why.delays import relay_rule, timestamp_rule
from scenarios.pow.commentary.why.hash_power import RATE_RULE, describe_sides
from scenarios.pow.protocol.relay import max_timestamp_lead
from scenarios.pow.queries.cluster import hash_power_shares, running_miners
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import is_open_one_way, sides

OBSTACLE_RANK = 40  # below a fork, whose lengths say more


def obstacles(sim: PowRun) -> Iterator[ExplainedHeadline]:
    """Yield each obstacle with its reason. An eclipse is among the attacks."""
    if not sim.disturbed:
        return
    nodes = running_miners(sim)
    if not hash_power_shares(sim):
        text = "No running miner has hash power" if nodes else "No miner is running"
        yield _obstacle(RATE_RULE, text)
        return
    if len(sides(sim)) > 1:
        headline = ObstacleHeadline(_describe_split(sim), "warn", OBSTACLE_RANK, "heal" if sim.network.cuts else "")
        yield ExplainedHeadline(headline, lambda run: [*describe_sides(run)] or [by_rule(relay_rule(sim))])
    late = min(nodes, key=lambda node: node.ctx.now)
    early = max([node for node in nodes if node.power], key=lambda node: node.ctx.now)
    if early.ctx.now - late.ctx.now > (limit := max_timestamp_lead(late)):
        brief = f"{late.name} ignores the new blocks of {early.name}"
        full = f"{brief}, which are dated more than {brief_duration(limit)} ahead of its clock"
        yield _obstacle(timestamp_rule(late), full, brief)


def _obstacle(rule: str, *texts: str) -> ExplainedHeadline:
    return ExplainedHeadline(ObstacleHeadline(texts, "warn", OBSTACLE_RANK), lambda _: [by_rule(rule)])


def _describe_split(sim: PowRun) -> tuple[str, ...]:
    found = sides(sim)
    brief = f"The miners are split into {len(found):,} sides"
    if len(found) > 2:
        return (brief,)
    between = " and ".join([name_miners(sim, side) for side in sorted(found)])
    if sim.params.relay == "direct" and is_open_one_way(sim, found):
        return f"Blocks cross in only one direction between {between}", brief
    return f"No block can cross between {between}", brief
