"""The status line of a Paxos run: why no value is chosen, and which timer the proposers wait for."""

from collections.abc import Iterator, Sequence
from itertools import islice

from engine.base.plural import plural
from engine.base.viewdata.main_view import Wait
from engine.base.viewdata.panes import Headline
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.parts.countdowns import soonest, status_texts, timer_countdown
from engine.views.stopped import running
from scenarios.common.coordinator import suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.multi import MultiProposer
from scenarios.paxos.protocol.proposer import IDLE, LEADING, Proposer
from scenarios.paxos.queries.run import PaxosRun

FAILED_BALLOTS_RANK = 50
LOST_LEADER_RANK = 45
DUEL_FAILED_BALLOTS = 2  # The status line appears when several proposers have failed this often,
LONE_FAILED_BALLOTS = 5  # or one has failed this often.


def headlines(sim: PaxosRun) -> Iterator[Headline]:
    """Yield a status line while ballots keep failing or the leader is unreachable, although there is a quorum."""
    proposers = [proposer for proposer in sim.alive(Proposer) if sim.is_up(proposer.id)]
    failing = [proposer for proposer in proposers if proposer.failed_ballots >= DUEL_FAILED_BALLOTS]
    if not any(reaches_quorum(sim, proposer) for proposer in proposers):
        return
    if len(failing) > 1 or any(proposer.failed_ballots >= LONE_FAILED_BALLOTS for proposer in failing):
        yield _failed_ballots_headline(sim, failing)
    elif stranded := [one for one in proposers if isinstance(one, MultiProposer) and _has_lost_leader(sim, one)]:
        yield from _lost_leader_headline(sim, stranded)


def _has_lost_leader(sim: PaxosRun, proposer: MultiProposer) -> bool:
    return proposer.phase == IDLE and not can_exchange(sim, proposer.id, proposer.leader)


def _lost_leader_headline(sim: PaxosRun, stranded: Sequence[MultiProposer]) -> Iterator[Headline]:
    """Yield a headline for the first proposer that has a timer running, because it has forwarded a value."""
    for proposer in stranded:
        if wait := _next_timeout([proposer]):
            leader = sim.name_of(proposer.leader)
            is_one_way = sim.is_up(proposer.leader) and not sim.network.blocks(proposer.id, proposer.leader)
            problem, state = ("does not hear", "silent") if is_one_way else ("cannot reach", "unreachable")
            texts = status_texts(f"{proposer.name} {problem} its leader {leader}", wait, f"{leader} {state}")
            yield Headline(texts, "warn", LOST_LEADER_RANK)
            return


def _next_timeout(proposers: Sequence[Proposer]) -> Wait | None:
    """Return the first backoff or quorum timeout of `proposers` to end."""
    actions = {"retry": "starts a ballot in", "timeout": "times out in"}
    return soonest(
        Wait((f"{proposer.name} {action}",), timer)
        for proposer in proposers
        for name, action in actions.items()
        if (timer := timer_countdown(proposer, name))
    )


def _failed_ballots_headline(sim: PaxosRun, failing: list[Proposer]) -> Headline:
    slot = min(proposer.first_unchosen for proposer in failing)
    brief = f"{sum(proposer.failed_ballots for proposer in failing):,} failed ballots for slot {slot}"
    ids = {proposer.id for proposer in failing}
    their_notes = (noted.data for noted in reversed(sim.trace.notes) if noted.agent in ids)
    latest = islice((note for note in their_notes if isinstance(note, (notes.Begins, notes.Preempted))), 2 * len(ids))
    is_duel = any(isinstance(note, notes.Preempted) for note in latest)
    cause = "proposers keep preempting each other" if is_duel else "too few acceptors respond"
    # While a ballot is in progress, its messages show what the proposers are waiting for.
    backoff = _next_timeout(failing) if all(proposer.phase == IDLE for proposer in failing) else None
    return Headline(status_texts(f"{brief}: {cause}", backoff, brief), "warn", FAILED_BALLOTS_RANK)


def obstacles(sim: PaxosRun) -> Iterator[Obstacle]:
    """Yield an obstacle if proposers are running, and none of them can get a value chosen."""
    proposers = running(sim, Proposer)

    def texts() -> tuple[str, ...]:
        reached = plural(max([_reached_acceptors(sim, proposer) for proposer in proposers]), "acceptor")
        quorum = max(sim.params.phase1_quorum, sim.params.phase2_quorum)
        return f"No quorum: a proposer gets replies from at most {reached} and needs {quorum}", "No quorum"

    if proposers and not any(reaches_quorum(sim, proposer) for proposer in proposers):
        yield Obstacle(Reach.ALL, texts, answer=suggested_repair(sim))


def _reached_acceptors(sim: PaxosRun, proposer: Proposer) -> int:
    return sum([can_exchange(sim, proposer.id, acceptor.id) for acceptor in sim.alive(Acceptor)])


def reaches_quorum(sim: PaxosRun, proposer: Proposer) -> bool:
    """Return whether `proposer` reaches the quorums that it needs. A leader has completed phase 1."""
    phase1 = 0 if proposer.phase == LEADING else sim.params.phase1_quorum
    return bool(_reached_acceptors(sim, proposer) >= max(phase1, sim.params.phase2_quorum))
