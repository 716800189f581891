"""The guide to the raft scenario."""

from collections.abc import Iterator

from engine.base.duration import MILLISECOND, SECOND, format_duration, parse_range
from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM, VIOLATION
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.raft.commentary.stories.elections import LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import Rejoin
from scenarios.raft.commentary.stories.outages import SlowNetwork
from scenarios.raft.protocol.rules import QUORUM, spare_servers
from scenarios.raft.queries.counters import ANSWERED
from scenarios.raft.queries.run import RaftRun

SHOWN_ANSWERS = 4  # before the first fault, so that the logs have entries to lose


def _is_serving(sim: RaftRun) -> bool:
    return ANSWERED.value(sim) >= SHOWN_ANSWERS


def faults_to_try(sim: RaftRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params = sim.params
    if spare_servers(len(names_of(sim, "server"))) < 1:  # the followers are no quorum
        return
    lead_in = LeadIn(_is_serving, 3, "a leader that serves clients") if sim.scenario.is_endless else None
    yield StoryStep(
        title="Crash the leader",
        command="crash leader",
        effect="A follower times out, and wins the next election.",
        causes="leader_changes > {start.leader_changes}",
        story=LeaderStops,
        lead_in=lead_in,
    )
    heal = StoryStep(
        title="Heal",
        command="heal",
        effect="The old leader steps down. It sees the higher term.",
        causes="steps-down",
        story=Rejoin,
    )
    yield StoryStep(
        title="Isolate the leader",
        command="partition",
        effect=f"The {QUORUM} elects a new leader.",
        causes="leader_changes > {start.leader_changes}",
        story=LeaderCutOff,
        lead_in=lead_in,
        then=None if params.check_quorum else heal,  # with CheckQuorum, it steps down before the heal
    )
    if not params.prevote:  # PreVote keeps the term from rising
        _, longest_timeout = parse_range(params.election_timeout)
        latency = format_duration(longest_timeout + 100 * MILLISECOND)
        yield StoryStep(
            title="Slow the network",
            command=f"latency {latency}",
            effect="Each election times out. The votes arrive too late.",
            causes="split_votes > {start.split_votes + 2}",
            timeout=10 * longest_timeout / SECOND,
            story=SlowNetwork,
        )


GUIDE = Guide(
    summary=(
        "Raft keeps identical copies of a log on servers that may crash. The servers elect a leader for each term, "
        f"and the leader commits an entry once a {QUORUM} has stored it. Clients use the log as a key-value store."
    ),
    main_view=(
        "Each row is one server's log, and each tile is an entry, labelled with its term. Solid tiles are "
        "committed. During a partition, `A` or `B` gives the server's side. Under loss or duplication, the "
        "sequence diagram labels each entry that a follower is sent again."
    ),
    symbols={
        "░": "the edges of an entry that is not known to be committed by this server",
        "━╸─": "the election timer: the heavy part runs down, and a heartbeat resets it; the shortest expires first",
        "♛": "the leader with the highest term; in the sequence diagram: its election",
        "● ○ ✕": "a candidate's votes: granted, still needed for a quorum, and rejected",
        "▴": "the leader's `matchIndex` for this server",
        "[ ]": "the server and the entry that the status line is about",
        "⇄": "a configuration entry",
        "◂": "the log ends further left, or a snapshot has replaced those entries",
        "▽ ↶ ↥": "in the sequence diagram: a leader steps down, a server deletes entries or installs a snapshot",
    },
    charts=(SEQUENCE_DIAGRAM, VIOLATION),
    faults_for=faults_to_try,
)
