"""The status line of a proof-of-work run: whether the chain has forked, and how attacks stand."""

from collections.abc import Iterator
from functools import partial

from engine.base.tone import Tone
from engine.base.viewdata.panes import Headline
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from scenarios.pow.commentary.attack_headlines import attack_headlines
from scenarios.pow.commentary.obstacles import describe_branches
from scenarios.pow.commentary.why.branches import explain_fork
from scenarios.pow.protocol.notes import Fork
from scenarios.pow.queries.forks import branch_lengths, competing_trees, fork_height_of
from scenarios.pow.queries.run import PowRun

FORK_RANK = 45


def explained_headlines(sim: PowRun) -> Iterator[ExplainedHeadline]:
    """Yield each headline with its reason."""
    yield from attack_headlines(sim)
    yield from _fork_headlines(sim)


def _fork_headlines(sim: PowRun) -> Iterator[ExplainedHeadline]:
    """Yield a headline with the branch lengths if nodes follow competing branches."""
    trees = competing_trees(sim)
    if len(trees) < 2:
        return
    fork_height = fork_height_of(trees)
    full = f"Fork: {describe_branches(trees)}"
    answer = "heal" if sim.network.cuts else ""
    is_routine = branch_lengths(trees)[1] == 1 and all(span.is_setup for span in sim.fault_log.spans.active())
    if is_routine and sim.fault_log.stories.current:  # it would be taken for the fork that the story follows
        return
    tone: Tone = "accent" if is_routine else "warn"  # as for the reorg that will end it
    headline = Headline((full, "Fork"), tone, FORK_RANK, answer, _event_of_fork(sim, fork_height + 1))
    yield ExplainedHeadline(headline, partial(explain_fork, trees=trees))


def _event_of_fork(sim: PowRun, height: int) -> int:
    """Return the event in which a miner found the latest rival block at `height`, or 0 if the trace lacks it."""
    notes = (note for note in reversed(sim.trace.notes) if isinstance(note.data, Fork))
    return next((note.index for note in notes if note.data.height == height), 0)
