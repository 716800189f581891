"""The vote matrix: the votes that each replica holds, and its view-change timer while a request is late."""

from collections.abc import Mapping

from engine.base.tone import Tone
from engine.base.viewdata.main_view import PhaseCell, PhaseGrid, PhaseRow
from engine.protocols.quorums import Votes, highest_reached_by_quorum
from engine.runtime.liveness.stalls import stall_of
from engine.views.parts.replicated import execution_at
from engine.views.stopped import stopped_label
from scenarios.common.silence import hears_everyone
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.versions import Versions

PHASES = ("pre-prepare", "prepare", "commit", "execute")
SHOWN_SEQUENCE_NUMBERS = 4


def vote_matrix(sim: PbftRun, versions: Versions) -> PhaseGrid:
    """Return each replica's votes in each phase, around the oldest sequence number that has yet to execute."""
    replicas = cluster.replicas(sim)
    view = cluster.current_view(sim)
    primary = cluster.primary_of(sim, view)
    awaits_timer = waiting.awaits_timer(sim)
    shows_timers = awaits_timer and not stall_of(sim)  # during a stall, a countdown would promise an end
    shown, focus = _shown_sequence_numbers(sim)
    if not awaits_timer:  # the batches before a conflict are about to execute
        focus = next((seq for seq in shown if seq >= focus and len(versions.letters(seq)) > 1), focus)
    rows = [
        PhaseRow(
            id=replica.id,
            name=replica.name,
            health=sim.health(replica.id),
            crowned=replica.id == primary,
            note=_status(sim, replica, view),
            cells=tuple([phase_cells(replica, seq, versions.letters(seq)) for seq in shown]),
            tone=_tone(sim, replica),
            timer=waiting.view_change_timer(replica) if shows_timers and sim.is_up(replica.id) else None,
        )
        for replica in replicas
    ]
    return PhaseGrid(
        title=f"View {view}, primary {sim.names[primary]}, quorum {sim.params.quorum} of {len(replicas)}",
        phases=PHASES,
        requests=tuple([f"seq {seq}" for seq in shown]),
        rows=tuple(rows),
        banner=_view_change_banner(sim, view),
        focus=focus - shown.start,
    )


def _shown_sequence_numbers(sim: PbftRun) -> tuple[range, int]:
    """Return the sequence numbers to show, and the oldest that most running correct replicas have not executed.

    A replica that is cut off or Byzantine therefore neither holds the view back nor takes it along.
    """
    is_up = sim.is_up
    live = [replica for replica in cluster.replicas(sim) if is_up(replica.id)] or cluster.replicas(sim)
    correct = [replica for replica in cluster.correct_replicas(sim) if is_up(replica.id)] or live
    newest = max([max(replica.last_executed, replica.highest_seen) for replica in live])
    executed = highest_reached_by_quorum([replica.last_executed for replica in correct], len(correct) // 2 + 1)
    focus = min(newest, executed + 1)
    first = max(1, min(focus, newest - SHOWN_SEQUENCE_NUMBERS + 1))
    return range(first, min(newest + 1, first + SHOWN_SEQUENCE_NUMBERS)), focus


def _status(sim: PbftRun, replica: Replica, view: int) -> str:
    """Return the note beside a replica's row; empty while it takes part in the current `view`."""
    if stopped := stopped_label(sim, replica.id):
        return stopped.text
    if replica.view_pending and replica.mode == "silent":
        return f"→ view {replica.view}, silent"
    if replica.view_pending:
        votes = cluster.held_view_changes(replica, replica.view)
        return f"→ view {replica.view}, {votes} of {sim.params.quorums.view_change} votes"
    if waiting.is_cut_off(sim, replica.id):
        return "cannot send" if hears_everyone(sim, replica.id) else "cut off"
    return "" if replica.view == view else f"view {replica.view}"


def _tone(sim: PbftRun, replica: Replica) -> Tone:
    if not sim.is_up(replica.id):
        return "dim"
    if replica.view_pending:
        return "warn"
    return "accent" if replica.is_primary else "plain"


def _view_change_banner(sim: PbftRun, view: int) -> str:
    """Describe the pending view with the most support, or return "" if no view after `view` is pending."""
    live = [replica for replica in cluster.correct_replicas(sim) if sim.is_up(replica.id)]
    views = [replica.view for replica in live if replica.view_pending and replica.view > view]
    if not views or waiting.outvoted_replicas(sim):
        return ""
    target = max(sorted(set(views)), key=views.count)
    votes = cluster.votes_at_primary(sim, target)
    quorum, heir = sim.params.quorums.view_change, cluster.primary_of(sim, target)
    primary = sim.names[heir]
    if stopped := stopped_label(sim, heir):
        return f"view {view} → {target}: its primary {primary} is {stopped.text}"
    if heir in waiting.silent_replicas(sim):
        return f"view {view} → {target}: its primary {primary} is silent"
    if votes >= quorum and stall_of(sim):
        return f"view {view} → {target}: no valid new-view from {primary}"
    if votes >= quorum:
        return f"view {view} → {target}: waiting for the new-view from {primary}"
    return f"view {view} → {target}: its primary {primary} needs {quorum} votes"  # each row has its own count


def phase_cells(replica: Replica, seq: int, letters: Mapping[bytes, str]) -> tuple[PhaseCell | None, ...]:
    """Return the replica's progress with `seq` in each of `PHASES`. `letters` names the versions of `seq`.

    The pre-prepare counts as the primary's prepare. A batch that the replica committed by votes shows full
    certificates, even after log truncation or a view change. A prepared certificate stays through a view change, until
    the batch prepares again (§4.4).
    """
    quorums = replica.params.quorums
    slot = replica.log.get(seq)
    is_executed = replica.last_executed >= seq
    execution = execution_at(replica, seq) if is_executed else None
    executed = PhaseCell(int(is_executed), 1, version=letters.get(execution.block.digest, "") if execution else "")
    if execution is not None and execution.by_votes:
        digest = execution.block.digest
        votes = [_votes_in_view(one, execution.view) for one in (slot.prepares, slot.commits)] if slot else [{}, {}]
        phases = zip(votes, (quorums.prepare, quorums.commit), strict=True)
        certificates = [_vote_cell({**counts, digest: needed}, digest, needed, letters) for counts, needed in phases]
        return executed, *certificates, executed
    if slot is None:  # it may have caught up by state transfer or by commit claims
        return None, None, None, executed if is_executed else None
    view = _latest_view(slot)
    prepares, commits = _votes_in_view(slot.prepares, view), _votes_in_view(slot.commits, view)
    accepted = slot.pre_prepare.digest if slot.pre_prepare else None
    if accepted is not None:
        prepares[accepted] = prepares.get(accepted, 0) + 1
    prepare_cell = _vote_cell(prepares, accepted, quorums.prepare, letters)
    kept = slot.last_prepared
    if kept is not None and not slot.prepared and accepted in (None, kept.digest):
        prepare_cell = PhaseCell(quorums.prepare, quorums.prepare, version=letters[kept.digest], is_kept=True)
    pre_prepare_cell = PhaseCell(0, 1) if accepted is None else PhaseCell(1, 1, version=letters[accepted])
    return pre_prepare_cell, prepare_cell, _vote_cell(commits, accepted, quorums.commit, letters), executed


def _latest_view(slot: Slot) -> int:
    """Return the view of the slot's pre-prepare, or else that of its latest votes."""
    if slot.pre_prepare is not None:
        return slot.view
    return max([view for view, _ in (*slot.prepares, *slot.commits)], default=0)


def _votes_in_view(votes: Votes, view: int) -> dict[bytes, int]:
    return {digest: voters.bit_count() for (vote_view, digest), voters in votes.items() if vote_view == view}


def _vote_cell(
    counts: Mapping[bytes, int], digest: bytes | None, quorum: int, letters: Mapping[bytes, str]
) -> PhaseCell:
    """Sort the vote `counts` into those for `digest`, for other versions, and for no batch at all.

    Without a `digest`, the version with the most votes takes its place.
    """
    true = {one: counts[one] for one in letters if one in counts}
    wrong = sum(counts.values()) - sum(true.values())
    if digest is None:
        digest = max(true, key=true.__getitem__, default=b"")
    have = min(quorum, true.pop(digest, 0))
    others = "".join([letters[one] * count for one, count in true.items()])
    return PhaseCell(have, quorum, wrong, letters.get(digest, ""), others)
