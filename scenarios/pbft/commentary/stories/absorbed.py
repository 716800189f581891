"""The rules by which PBFT absorbs a fault without a view change."""

from engine.base.duration import format_span
from engine.declarations.stories import Effect, Rule, Story, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.pbft.checks.faults import slow_delay
from scenarios.pbft.checks.recommendations import REQUEST_DELAYS
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.repair import describe_outvoted
from scenarios.pbft.commentary.stories.subject import tell_overlap
from scenarios.pbft.commentary.why import attacks
from scenarios.pbft.protocol.client import request_timeout
from scenarios.pbft.protocol.replica import status_interval
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun

RESPONSE_TIMEOUTS = 3  # the client's timer, then a backup's, and the wait for a request
LONG_RESPONSE_TIMEOUTS = 6  # loss or a Byzantine primary may spare several requests first
BRIEF_DEFENCES = {
    "two-faced": "Replicas execute only one request for each timestamp.",
    "replayer": "A replica counts each vote once, and ignores old views.",
    "forger": "A receiver rejects a message without a valid MAC or signature.",
}


class IdleAttack(Story):
    """A replica turns Byzantine in a mode that does nothing in its present role."""

    @classmethod
    def at_change(cls, sim: PbftRun, change: FaultOrRepair) -> IdleAttack | None:
        if change.effect is not Effect.LIES or len(change.agents) != 1 or cluster.byzantine_warning(sim):
            return None
        agent, primary = sim.agents[change.agents[0]], cluster.current_primary(sim)
        idle_modes = {"forger"} if agent is primary else {"unfair", "colluder"} - {primary.mode}
        return cls(sim) if agent.mode in idle_modes else None

    def open(self, sim: PbftRun) -> StoryStop:
        agent = sim.agents[self.change.agents[0]]
        role = "the primary" if cluster.is_primary(sim, agent) else "a backup"
        text = f"{self.change.cause}, but in that role it follows the protocol."
        return StoryStop(text, f"As {role}, {agent.name} had no occasion to attack.", tone="accent")


def response_time(sim: PbftRun) -> int:
    """Return the time (µs) within which a replica times out, if the faults make one do so."""
    is_likely = bool(sim.network.default_link.loss) or cluster.current_primary(sim).mode in attacks.BLOCKING_MODES
    return (LONG_RESPONSE_TIMEOUTS if is_likely else RESPONSE_TIMEOUTS) * sim.params.timeout_us


def _quorum(sim: PbftRun) -> str:
    return f"Each phase needs only {sim.params.quorums.describe_rounds()} of the {sim.params.replicas} votes."


def _silence(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    timeout, primary = format_span(request_timeout(sim.params)), cluster.current_primary(sim).id
    working, is_open = waiting.working_replicas(sim), sim.network.is_open
    clients = [one for one in cluster.clients(sim) if any(change.separates(one.id, other) for other in working)]
    if stopped := [one.name for one in clients if not sim.is_up(one.id)]:
        brief = f"No replica waited for {stopped[0]}, because a client has no vote."
        return StoryStop(f"{brief} A replica keeps only its last reply.", brief, tone="warn")
    replies = sim.params.quorums.reply
    if stranded := [one.name for one in clients if waiting.client_isolation(sim, one.id)]:
        brief = f"{stranded[0]} could not get the {replies} matching replies that it needs."
        return StoryStop(f"{brief} A client resends its request every {timeout}.", brief, tone="warn")
    if detoured := [one.name for one in clients if not is_open(one.id, primary)]:
        rule = f"A client resends to all after {timeout}, and a backup forwards it."
        brief = f"Only a backup could forward {detoured[0]}'s requests, after {timeout}."
        return StoryStop(f"{detoured[0]} could not reach the primary. {rule}", brief, tone="warn")
    if clients:
        return StoryStop(f"A client needs only {replies} matching replies, from any replicas.")
    if deaf := [one for one in working if not is_open(primary, one)]:
        return StoryStop(f"No pre-prepare reached {group.list_replicas(sim, deaf)}. {_quorum(sim)}", _quorum(sim))
    return StoryStop(f"{_quorum(sim)} The other links could carry enough of them.", _quorum(sim))


def _loss(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    interval = format_span(status_interval(sim.params))
    return StoryStop(f"{_quorum(sim)} A replica asks for missing ones again after {interval}.", _quorum(sim))


def _delay(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = f"Only a wait of {format_span(sim.params.timeout_us)} at a replica starts a view change."
    return StoryStop(f"A request takes {REQUEST_DELAYS} message delays. {brief}", brief)


def _duplicates(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = "A replica counts each vote once, and runs each request once."
    return StoryStop("A replica counts each vote once, and recognizes a repeated request by its timestamp.", brief)


def _clock(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    brief = "PBFT orders requests by sequence number, never by a clock."
    return StoryStop(f"{brief} A client's timestamp is only a counter.", brief)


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
        return StoryStop(attacks.DEFENCES[mode], BRIEF_DEFENCES[mode])
    if not is_primary:
        brief = f"A quorum of {sim.params.quorum} does not need the votes of {agent.name}."
        return StoryStop(f"{brief} Only matching votes and matching replies count.", brief)
    brief = f"{agent.name} stayed the primary, because no backup had timed out."
    if mode == "slow":
        delay, timeout = format_span(slow_delay(sim.params)), format_span(request_timeout(sim.params))
        reason = f"it held each request for {delay}, less than the {timeout} timeout"
        return StoryStop(f"{agent.name} stayed the primary, because {reason}.", brief, tone="warn")
    return StoryStop(brief, tone="warn")


def _repair(sim: PbftRun, change: FaultOrRepair) -> StoryStop:
    if outvoted := waiting.outvoted_replicas(sim):
        return describe_outvoted(outvoted[0])
    if restarted := [one.name for one in cluster.clients(sim) if change.has_restarted(sim, one.id)]:
        kept = f"{restarted[0]} had kept its timestamp on disk"
        return StoryStop(
            f"{kept}, so no replica mistook its new requests for repeats.", f"{kept}, so its requests count."
        )
    return tell_overlap(sim)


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
