"""The rules by which PBFT absorbs a fault without a view change."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import Effect, Rule, Story, StoryStop, fitting_brief
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pbft.checks.faults import slow_delay
from scenarios.pbft.commentary.obstacles import describe_stranded
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.why import attacks
from scenarios.pbft.commentary.why.requests import DELAY_RULE
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.protocol.replica import Replica, status_interval
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

RESPONSE_TIMEOUTS = 3  # the client's timer, then a backup's, and the wait for a request
LONG_RESPONSE_TIMEOUTS = 6  # loss or a Byzantine primary may spare several requests first


class IdleAttack(Story):
    """A replica turns Byzantine in a mode that does nothing in its present role."""

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> IdleAttack | None:
        if change.effect is not Effect.LIES or len(change.agents) != 1 or cluster.byzantine_warning(sim):
            return None
        agent, primary = sim.agents[change.agents[0]], _primary(sim)
        idle_modes = {"forger"} if agent is primary else {"unfair", "colluder"} - {primary.mode}
        return cls(sim) if agent.mode in idle_modes else None

    def open(self, sim: PbftRun) -> StoryStop:
        agent = sim.agents[self.change.agents[0]]
        role = "the primary" if cluster.is_primary(sim, agent) else "a backup"
        idle = f"{agent.name} is {role}, so it follows the protocol for now."
        return StoryStop(f"{self.change.full_cause}. {idle}", idle, tone="accent")


def response_time(sim: PbftRun) -> int:
    """Return the time (µs) within which a replica times out, if the faults make one do so."""
    is_likely = bool(sim.network.default_link.loss) or _primary(sim).mode in attacks.BLOCKING_MODES
    return (LONG_RESPONSE_TIMEOUTS if is_likely else RESPONSE_TIMEOUTS) * sim.params.timeout_us


def _primary(sim: PbftRun) -> Replica:
    return cluster.replicas(sim)[cluster.primary_of(sim, cluster.current_view(sim))]


def _quorum(sim: PbftRun) -> str:
    return f"Each phase needs only {sim.params.quorums.describe_rounds()} of the {sim.params.replicas} votes."


def _silence(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    timeout, primary = format_span(request_timeout(sim.params)), _primary(sim).id
    working, is_open = waiting.working_replicas(sim), sim.network.is_open
    clients = [one for one in cluster.clients(sim) if any(change.separates(one.id, other) for other in working)]
    if stranded := waiting.stranded_clients(sim) if clients else []:
        return _stranded_clients(sim, stranded)
    if stopped := [one.name for one in clients if not sim.lifecycle.is_up(one.id)]:
        brief = f"No replica waits for {stopped[0]}, which sends no requests now."
        return StoryStop(f"{brief} A replica keeps only the last reply for each client.", brief, tone="accent")
    if detoured := [one.name for one in clients if not is_open(one.id, primary)]:
        brief = f"Each request of {detoured[0]} waits {timeout}, until a backup forwards it."
        resends = f"so it resends each request to all after {timeout}, and a backup forwards it"
        return StoryStop(f"{detoured[0]} cannot reach the primary, {resends}.", brief, tone="warn")
    if clients:
        return StoryStop(f"A client needs only {sim.params.quorums.reply} matching replies, from any replicas.")
    if deaf := [one for one in working if not is_open(primary, one)]:
        names = group.list_replicas(sim, deaf)
        copies = f"No pre-prepare reaches {names}, which must copy each batch from the others."
        return StoryStop(f"{copies} {_quorum(sim)}", _quorum(sim))
    return StoryStop(f"{_quorum(sim)} The other links carry enough of them.", _quorum(sim))


def _stranded_clients(sim: PbftRun, stranded: list[Client]) -> StoryStop:
    full, *briefs = [f"{clause}." for clause in describe_stranded(sim, stranded)]
    rule = "The replicas do not wait for a client."
    if any(sim.lifecycle.is_up(client.id) for client in stranded):
        timeout, replies = format_span(request_timeout(sim.params)), sim.params.quorums.reply
        rule = f"A client resends a request every {timeout} until {replies} replies match, and queues its later ones."
    return StoryStop(f"{full} {rule}", fitting_brief(full, *briefs), tone="warn", names_harm=True)


def _loss(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    interval = format_span(status_interval(sim.params))
    return StoryStop(f"{_quorum(sim)} A replica that lacks some for {interval} asks for them again.", _quorum(sim))


def _delay(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    timers = f"No replica's {format_span(sim.params.timeout_us)} timer has run out."
    return StoryStop(DELAY_RULE if waiting.changing_replicas(sim) else f"{DELAY_RULE} {timers}", DELAY_RULE)


def _duplicates(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = "A replica counts each vote once, and executes each request once."
    return StoryStop(f"{brief} It knows a repeated request by its client's timestamp.", brief)


def _clock(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = "PBFT orders requests by sequence numbers, and never by a clock."
    return StoryStop(f"{brief} A timestamp is a counter, and a timer measures only a duration.", brief)


def _pace(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = "PBFT replaces a slow primary only if a request times out."
    return StoryStop(f"{_quorum(sim)} {brief}", brief)


def _lies(sim: PbftRun, change: FaultOrRepair) -> StoryStop | None:
    agent = sim.agents[change.agents[0]]
    mode, is_primary = agent.mode, cluster.is_primary(sim, agent)
    is_unchecked = mode == "forger" and sim.params.authentication == "none"
    if mode not in attacks.ACTIONS or is_unchecked or cluster.byzantine_warning(sim) or not group.can_commit(sim):
        return None
    if mode in attacks.DEFENCES:
        return StoryStop(attacks.DEFENCES[mode], f"The replicas ignore the extra messages of {agent.name}.")
    if not is_primary:
        return StoryStop(attacks.backup_defence(sim, mode), f"The backup {agent.name} cannot hold up a request.")
    stays = f"No backup has timed out, so {agent.name} stays the primary."
    if mode == "slow":
        delay, timeout = format_span(slow_delay(sim.params)), format_span(request_timeout(sim.params))
        holds = f"{agent.name} holds each request for {delay}, less than the {timeout} timeout."
        return StoryStop(f"{holds} {stays}", stays, tone="warn")
    return StoryStop(f"{stays} {attacks.PRIMARY_DEFENCES.get(mode, '')}".strip(), stays, tone="warn")


def _repair(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    view, working = cluster.current_view(sim), waiting.working_replicas(sim)
    voters = [one for one in cluster.replicas(sim) if one.id in working and one.view == view and not one.view_pending]
    count = f"{len(voters)} of {sim.params.replicas} replicas"
    brief = f"{count} vote in view {view}, and a quorum needs {sim.params.quorum}."
    if outvoted := waiting.outvoted_replicas(sim):
        return StoryStop(
            f"{brief} {outvoted[0].name} has asked for the next view, and votes only once that starts.", brief
        )
    if restarted := [one.name for one in cluster.clients(sim) if change.has_restarted(sim, one.id)]:
        kept = f"{restarted[0]} kept its timestamp and its queue on disk."
        return StoryStop(f"{kept} So no replica takes a new request for a repeat.", kept)
    return StoryStop(f"{brief} {group.GUARANTEE}", brief)


RULES: dict[Effect, Rule] = {
    Effect.SILENCE: _silence,
    Effect.LOSS: _loss,
    Effect.DELAY: _delay,
    Effect.DUPLICATES: _duplicates,
    Effect.CLOCK: _clock,
    Effect.PACE: _pace,
    Effect.LIES: _lies,
    Effect.REPAIR: _repair,
}
