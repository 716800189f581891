"""The five phases of one request, with the votes that each replica holds."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from engine.base.duration import NEVER
from engine.base.viewdata.main_view import FALSE_MESSAGE
from engine.base.viewdata.main_view.phase_diagram import LaneState, PhaseColumn
from engine.protocols.replicated import Request
from engine.views.parts.replicated import execution_at
from engine.views.phases.elements import durations, quorum_rules
from engine.views.phases.traffic import Sent, Traffic, arrows
from scenarios.pbft.checks.faults import FORGED_RESULT
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.protocol.rules import Quorums
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.diagram.following import Followed
from scenarios.pbft.screen.versions import Versions


class NormalCase:
    """The phases of `request` in the latest view that proposed it before its result."""

    def __init__(self, sim: PbftRun, traffic: Traffic, request: Followed | None, versions: Versions) -> None:
        self._sim, self._traffic, self._request = sim, traffic, request
        self._id = request.id if request else None
        self._all_proposals = _proposals(traffic)
        self.proposal = self._find_proposal()
        self.view = self.proposal.view if self.proposal else cluster.current_view(sim)
        self.seq = self.proposal.seq if self.proposal else 0
        self.rivals = {one.message.digest: one.message for one in self._all_proposals if one.message.seq == self.seq}
        """A pre-prepare for each batch that was proposed with this sequence number, in any view."""
        self.letters: Mapping[bytes, str] = versions.letters(self.seq) if len(self.rivals) > 1 else {}

    def _find_proposal(self) -> m.PrePrepare | None:
        """Return the pre-prepare of the request. The replicas' logs have one that has left the trace."""
        if self._request is None:
            return None
        proposals = [one.message for one in self._all_proposals if one.time <= self._request.answered]
        proposals = [one for one in proposals if self._has_request(one)]
        if not proposals:
            slots = [slot for replica in cluster.replicas(self._sim) for slot in replica.log.values()]
            proposals = [slot.pre_prepare for slot in slots if slot.pre_prepare and self._has_request(slot.pre_prepare)]
        return max(proposals, key=lambda one: (one.view, -one.seq), default=None)

    def _has_request(self, proposal: m.PrePrepare) -> bool:
        return any(map(self._is_about_request, proposal.batch))

    def _is_about_request(self, message: Request | m.Reply) -> bool:
        return (message.client, message.timestamp) == self._id

    def _is_in_slot(self, message: m.PrePrepare | m.Prepare | m.Commit) -> bool:
        return message.seq == self.seq and message.view == self.view

    def _tag(self, message: Any) -> str:
        is_known = message.digest in self.rivals or (self.proposal and message.digest == self.proposal.digest)
        return self.letters.get(message.digest, "" if is_known else FALSE_MESSAGE)

    def phases(self) -> tuple[PhaseColumn, ...]:
        """Return the columns of the diagram."""
        quorums, traffic = self._sim.params.quorums, self._traffic
        everyone, primary = tuple(range(quorums.replicas)), cluster.primary_of(self._sim, self.view)
        requests = [one for one in traffic.of(Request, self._is_about_request) if one.source == one.message.client]
        proposals = [one for one in self._all_proposals if self._is_in_slot(one.message)]
        prepares, commits = [own(traffic.of(kind, self._is_in_slot)) for kind in (m.Prepare, m.Commit)]
        replies = [one for one in own(traffic.of(m.Reply, self._is_about_request)) if one.message.view >= self.view]
        is_resent = self._request is not None and any(one.time > self._request.sent for one in requests)
        times = self._durations(proposals, prepares, commits, replies)
        rows = list(self._replica_states())
        accepted, prepared, committed, executed = [
            tuple([state for row in rows if (state := row[phase])]) for phase in range(4)
        ]
        return (
            PhaseColumn(
                ("REQUEST", "REQ"),
                rules=("resent to all", "resent") if is_resent else (),
                arrows=arrows(requests),
                duration=times[0],
            ),
            PhaseColumn(
                ("PRE-PREPARE", "PRE-PREP", "PRE"),
                "violet",
                ("assigns a seq", "sets seq"),
                arrows=arrows(proposals),
                states=accepted,
                word_width=len("A"),
                duration=times[1],
            ),
            PhaseColumn(
                ("PREPARE",),
                "blue",
                _prepare_rules(quorums),
                tuple([one for one in everyone if one != primary]),
                arrows(prepares, self._tag),
                prepared,
                quorums.prepare,
                len("prepared"),
                times[2],
            ),
            PhaseColumn(
                ("COMMIT",),
                "good",
                quorum_rules(quorums.commit, quorums.replicas),
                everyone,
                arrows(commits, self._tag),
                committed,
                quorums.commit,
                len("committed"),
                times[3],
            ),
            PhaseColumn(
                ("REPLY",),
                "plain",
                (f"needs {quorums.reply} matching", f"needs {quorums.reply}"),
                everyone,
                arrows(replies, lambda reply: FALSE_MESSAGE if reply.result == FORGED_RESULT else ""),
                (*executed, *self._client_state()),
                quorums.reply,
                len("answered"),
                times[4],
            ),
        )

    def _durations(self, *phases: list[Sent]) -> list[int | None]:
        """Return the time from the first message of each phase to that of the next. Together they are the latency."""
        sent, answered = self._request[1:] if self._request else (NEVER, NEVER)
        is_honest = [replica.mode == "honest" for replica in cluster.replicas(self._sim)]
        votes = [[one for one in messages if is_honest[one.source]] for messages in phases[1:]]
        return durations(
            [sent, *[messages[0].time if messages else NEVER for messages in (phases[0], *votes)], answered]
        )

    def _replica_states(self) -> Iterator[list[LaneState | None]]:
        """Yield the state of each running honest replica in the phases from the pre-prepare to the reply."""
        for replica in cluster.replicas(self._sim):
            if self._id and replica.mode == "honest" and self._sim.is_up(replica.id):
                yield [*self._votes(replica), self._execution(replica, self._id)]

    def _votes(self, replica: Replica) -> tuple[LaneState | None, ...]:
        quorums, slot, execution = self._sim.params.quorums, replica.log.get(self.seq), execution_at(replica, self.seq)
        if slot is not None and slot.view == self.view:
            digest, is_prepared, is_committed = slot.digest, slot.prepared, slot.committed
            prepares, commits = 1 + slot.prepares.count(*slot.vote_key()), slot.commits.count(*slot.vote_key())
        elif execution is not None and execution.by_votes and execution.view == self.view:  # the log has moved on
            digest, is_prepared, is_committed = execution.block.digest, True, True
            prepares, commits = quorums.prepare, quorums.commit
        else:
            return None, None, None
        letter = self.letters.get(digest, "")

        def tally(votes: int, needed: int, word: str, is_complete: bool) -> LaneState:
            words = (word, "✓") if is_complete else ("", "")
            return LaneState(replica.id, *words, have=min(votes, needed), version=letter)

        return (
            LaneState(replica.id, letter, letter, version=letter) if letter else None,
            tally(prepares, quorums.prepare, "prepared", is_prepared),
            tally(commits, quorums.commit, "committed", is_committed) if commits else None,
        )

    def _execution(self, replica: Replica, request: RequestId) -> LaneState | None:
        if replica.bank.last_timestamp(request.client) < request.timestamp:
            return None
        execution = execution_at(replica, self.seq)
        is_copied = execution is not None and not execution.by_votes
        return LaneState(replica.id, "copied", "+", "warn") if is_copied else LaneState(replica.id, "executed", "✓")

    def _client_state(self) -> Iterator[LaneState]:
        if self._request is None:
            return
        client, need = self._sim.agents[self._request.id.client], self._sim.params.quorums.reply
        if self._request.answered < NEVER:
            yield LaneState(client.id, "answered", "✓", have=need)
        elif isinstance(client, Client) and (results := list(client.results.values())):
            yield LaneState(client.id, have=max(map(results.count, results)))


def own(messages: Iterable[Sent]) -> list[Sent]:
    """Return the `messages` that their author sent, and not those that another replica relayed or forged."""
    return [one for one in messages if one.source == one.message.replica]


def _prepare_rules(quorums: Quorums) -> tuple[str, ...]:
    """Return the wordings of the rule of the prepare phase, in which the pre-prepare is the primary's vote."""
    return (
        f"needs {quorums.prepare}; the pre-prepare is the primary's vote",
        f"needs {quorums.prepare}; the pre-prepare is one",
        f"needs {quorums.prepare - 1} + pre-prepare",
        *quorum_rules(quorums.prepare, quorums.replicas),
    )


def _proposals(traffic: Traffic) -> list[Sent]:
    """Return the pre-prepares that primaries sent, alone or inside a new-view."""
    carried = [one._replace(message=inner) for one in own(traffic.of(m.NewView)) for inner in one.message.pre_prepares]
    return sorted([*own(traffic.of(m.PrePrepare)), *carried], key=lambda one: one.time)
