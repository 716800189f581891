"""A Raft server (Figure 2): its state, leader election, log replication and commitment."""

from typing import Any, Literal

from engine.base.duration import NEVER, SECOND, parse_range
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.log import Entry, Log
from engine.protocols.store import Command
from scenarios.raft.protocol import former_names, notes, reads, reconfiguration, rules, snapshots, transfer
from scenarios.raft.protocol.client import NOBODY, Answer, Ask, Redirect
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.messages import (
    Appended,
    AppendEntries,
    Heard,
    Heartbeat,
    RequestVote,
    Snapshot,
    Vote,
    commands_in,
)
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.rules import QUORUM

RaftState = Literal["follower", "pre-candidate", "candidate", "leader"]


def _is_leader(server: Server) -> bool:
    return server.raft_state == "leader"


class Server(Agent):
    """A follower, candidate or leader. Durations are in µs, and times are readings of `ctx.steady`."""

    durable = ("term", "voted_for", "log", "snapshot")

    def __init__(self, params: RaftParams) -> None:
        self.params = params
        self.min_election_timeout, self.max_election_timeout = parse_range(params.election_timeout)
        self.heartbeat_interval = max(1, round(params.heartbeat * SECOND))

        # Persistent state on all servers
        self.term = 0
        self.voted_for = NOBODY
        self.log = Log()
        self.snapshot = Snapshot()

        # Volatile state on all servers
        self.raft_state: RaftState = "follower"
        self.leader = NOBODY
        self.commit_index = 0
        self.last_applied = 0
        self.store = self.snapshot.store.copy()  # the state machine
        self.members = Membership()  # the latest configuration in the log, committed or not
        self.members_index = 0  # the index of that entry
        self.election_timer_start = 0
        self.election_timeout = 0
        self.last_leader_contact = -NEVER
        self.leader_clock = 0  # the latest send time of a request from the current leader, on the leader's clock
        self.restarted_at = -NEVER
        self.removed_as_of = (-1, -1)  # the term and index in the latest Removed notice

        # Volatile state on candidates
        self.votes: set[int] = set()
        self.rejections: set[int] = set()

        self.reset_leader_state()

    def reset_leader_state(self) -> None:
        """Initialize the volatile state on leaders, at the start and after each election that this server wins."""
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}
        self.inflight: dict[int, list[int]] = {}  # by follower: the last index of each unacknowledged request
        self.probing: set[int] = set()  # followers whose match index is not known yet
        self.snapshot_sent_at: dict[int, int] = {}  # by follower: when the latest snapshot was sent to it
        self.snapshot_timeout: dict[int, int] = {}  # by follower that has not answered that snapshot: how long to wait
        self.last_ack: dict[int, int] = {}  # by follower: the send time of the latest request that it answered
        self.term_start_index = 0  # the index of this leader's no-op entry
        self.pending_reads: list[reads.PendingRead] = []
        self.transfer_target = NOBODY
        self.transfer_deadline = 0
        self.target_voters: tuple[int, ...] = ()  # the voters once all membership changes are complete
        self.catch_up: dict[int, reconfiguration.CatchUp] = {}  # by learner

    # Rules for all servers

    def on_start(self) -> None:
        """Load the snapshot. The server learns from the leader which later entries are committed."""
        self.commit_index = self.last_applied = self.snapshot.index
        self.store = self.snapshot.store.copy()
        self.reload_members()
        self.reset_election_timer()

    def on_restart(self) -> None:
        persistent_state = self.term, self.voted_for, self.log
        self.term, self.voted_for, self.log = self.ctx.choose("persistent state", persistent_state)
        self.on_start()
        # It may have acknowledged a leader just before the crash, and that leader's lease may depend on it.
        self.last_leader_contact = self.restarted_at = self.ctx.steady

    def on_message(self, sender: int, message: Any) -> None:
        """Convert to follower if the message has a higher term (§5.1), then call its handler."""
        if message.term > self.term and not self.ignores_term_of(sender, message):
            self.become_follower(message.term, f"{self.ctx.name_of(sender)} is in term {message.term}")
        super().on_message(sender, message)

    def on_timer(self, name: Any) -> None:
        if name == "heartbeat":
            self.tick_heartbeat()
        else:
            self.tick_election()

    def become_follower(self, term: int, reason: str = "") -> None:
        """Convert to follower in `term`, the current or a higher one. A leader reports `reason` for stepping down."""
        was_leader = self.raft_state == "leader"
        self.raft_state = "follower"
        if term > self.term:
            self.term = term
            self.voted_for = NOBODY
            self.leader = NOBODY
            self.ctx.note(notes.NewTerm(term))
        if was_leader:
            self.leader = NOBODY
            self.pending_reads = []
            self.ctx.cancel_timer("heartbeat")
            self.ctx.note(notes.StepsDown(term, reason))
            self.reset_election_timer()

    # Leader election (§5.2)

    def reset_election_timer(self) -> None:
        """Restart the election timer with a random timeout, to avoid split votes."""
        self.election_timer_start = self.ctx.steady
        self.election_timeout = self.rng.between(self.min_election_timeout, self.max_election_timeout)
        self.ctx.set_timer("election", self.election_timeout)

    def tick_election(self) -> None:
        """Start an election if the election timeout has elapsed without a message from the leader."""
        remaining = self.election_timer_start + self.election_timeout - self.ctx.steady
        if remaining > 0 and not self.ctx.is_timer_fired:
            self.ctx.set_timer("election", remaining)
        elif self.can_campaign:
            self.start_election(pre_vote=self.params.prevote)
        else:
            self.reset_election_timer()
            reconfiguration.ask_to_join(self)

    def start_election(self, *, pre_vote: bool = False, transfer_deadline: int = 0) -> None:
        """Increment the term, vote for this server, and send RequestVote to all other voters.

        With `pre_vote`, only ask whether they would vote, so that a server that cannot win raises no terms (thesis
        §9.6). `transfer_deadline` comes from TimeoutNow, if the leader has asked for this election.
        """
        election_term = self.term + 1
        if not pre_vote:
            self.term = election_term
            self.voted_for = self.id
        self.raft_state = "pre-candidate" if pre_vote else "candidate"
        self.leader = NOBODY
        self.votes = {self.id}
        self.rejections = set()
        self.reset_election_timer()
        self.ctx.note(notes.Stands(election_term, pre_vote))
        last_term, last_index = self.last_entry
        is_transfer = transfer_deadline > 0
        request = RequestVote(election_term, last_index, last_term, pre_vote, is_transfer, transfer_deadline)
        for peer in self.members.servers:
            if peer != self.id and self.members.has_vote(peer):
                self.ctx.send(peer, request)
        self.count_votes()

    def on_request_vote(self, candidate: int, request: RequestVote) -> None:
        """Grant one vote per term, to the first candidate whose log is at least as up-to-date as ours (§5.4.1)."""
        if candidate in self.members.removed:
            reconfiguration.notify_removed(self, candidate)
        is_disruptive = self.is_disruptive(candidate, request)
        if is_disruptive and request.term > self.term:
            return
        if request.tentative:
            can_vote = request.term > self.term
        else:
            can_vote = request.term >= self.term and self.voted_for in (NOBODY, candidate)
        granted = can_vote and self.is_up_to_date(request) and not is_disruptive
        if granted and not request.tentative:
            self.voted_for = candidate
            self.reset_election_timer()
        self.ctx.send(candidate, Vote(request.term if granted else self.term, granted, request.tentative))

    def is_up_to_date(self, request: RequestVote) -> bool:
        """Return whether the log of the candidate that sent `request` is at least as up-to-date as ours (§5.4.1)."""
        return rules.is_up_to_date((request.last_term, request.last_index), self.last_entry)

    @property
    def last_entry(self) -> rules.LastEntry:
        """The term and the index of the last entry in the log."""
        return self.log.term_at(self.log.last), self.log.last

    def is_disruptive(self, candidate: int, request: RequestVote) -> bool:
        """Return whether to disregard `request` because the current leader is active.

        This always applies to a removed server, which would otherwise depose every leader (§6), and to a pre-vote
        (thesis §9.6). It applies to all candidates with CheckQuorum, as in etcd, and with lease reads, which depend on
        it (thesis §6.4.1).
        """
        if request.transfer and transfer.may_override_lease(self, request.transfer_deadline):
            return False
        return self.may_disregard(candidate, request) and self.has_active_leader

    def may_disregard(self, candidate: int, request: RequestVote) -> bool:
        """Return whether an active leader is a reason to disregard `request`."""
        applies = self.params.check_quorum or self.params.reads == "lease" or candidate not in self.members.servers
        return applies or request.tentative

    def ignores_term_of(self, sender: int, message: Any) -> bool:
        """Return whether a higher term in `message` comes from a pre-vote or a disruptive candidate."""
        if isinstance(message, Vote):
            return message.tentative and message.granted
        return isinstance(message, RequestVote) and (message.tentative or self.is_disruptive(sender, message))

    def on_vote(self, voter: int, vote: Vote) -> None:
        if self.raft_state != ("pre-candidate" if vote.tentative else "candidate"):
            return
        election_term = self.term + 1 if vote.tentative else self.term
        if vote.granted and vote.term == election_term:
            self.votes.add(voter)
        elif not vote.granted and vote.term == self.term:
            self.rejections.add(voter)
        self.count_votes()

    def count_votes(self) -> None:
        """Win the election or pre-vote with a quorum. End a pre-vote once a quorum is out of reach, as etcd does.

        Refusals do not end an election (Figure 2), because they can answer the requests of an earlier term.
        """
        if self.members.is_quorum(self.votes):
            if self.raft_state == "pre-candidate":
                self.start_election()
            else:
                self.become_leader()
        elif self.raft_state == "pre-candidate" and not self.members.is_quorum(
            {*self.members.servers} - self.rejections
        ):
            self.raft_state = "follower"

    def become_leader(self) -> None:
        """Reinitialize the leader state and append a no-op entry, whose commit also commits earlier terms (§8)."""
        self.raft_state = "leader"
        self.leader = self.id
        self.reset_leader_state()
        self.term_start_index = self.log.last + 1
        self.target_voters = self.members.target_voters
        self.reload_members()
        self.ctx.note(notes.Elected(self.term, len(self.votes), len(self.members.voters)))
        self.ctx.cancel_timer("election")
        self.ctx.set_timer("heartbeat", self.heartbeat_interval)
        self.append_entry(None)

    # Log replication: the leader (§5.3)

    def on_ask(self, client: int, request: Ask) -> None:
        """Serve a client request on the leader, or redirect the client to the leader (§8)."""
        command = request.command
        if self.raft_state == "leader":
            transfer.abort_if_expired(self)
        if transfer.is_in_progress(self):
            self.ctx.send(client, Redirect(command.serial, NOBODY))
        elif self.raft_state != "leader":
            self.ctx.send(client, Redirect(command.serial, self.leader_hint()))
        elif command.call == "read" and self.params.reads != "log":
            reads.start_read(self, command)
        else:
            self.append_entry(command)

    def leader_hint(self) -> int:
        """Return the server that a client should try next, or NOBODY if it should wait for an election.

        A removed server does not hear of new leaders, so it names a random voter of its last configuration.
        """
        leader = NOBODY if self.leader in self.members.removed else self.leader
        is_outside = self.is_removed or self.id in self.members.removed
        if not is_outside or (leader != NOBODY and self.has_active_leader):
            return leader
        return self.rng.choice([voter for voter in self.members.voters if voter != self.id] or [NOBODY])

    def append_entry(self, payload: Command | Membership | None) -> None:
        """Append an entry in the current term and replicate it."""
        self.log.append(Entry(self.term, payload))
        self.match_index[self.id] = self.log.last
        self.ctx.note(notes.Received(self.log.last, self.term, (payload,) if isinstance(payload, Command) else ()))
        if isinstance(payload, Membership):
            self.reload_members()
        self.replicate_to(*self.next_index)
        self.advance_commit_index()

    def replicate_to(self, *peers: int) -> None:
        """Send each of `peers` the entries that it lacks, as far as the pipeline allows (thesis §10.2)."""
        request = None
        for peer in peers:
            while self.next_index[peer] <= self.log.last and len(self.inflight[peer]) < (
                1 if peer in self.probing else self.params.pipeline  # A snapshot starts probing.
            ):
                request = self.send_append(peer, request)

    def send_append(self, peer: int, request: AppendEntries | None = None) -> AppendEntries | None:
        """Send and return one AppendEntries request, or send the snapshot if the entries have been compacted.

        `request` was just sent to another follower. Followers with the same next index share one message.
        """
        prev_index = self.next_index[peer] - 1
        if prev_index < self.log.start:
            snapshots.send_snapshot(self, peer)
            return None
        if request is None or request.prev_index != prev_index:
            prev_term = self.log.term_at(prev_index)
            entries = self.log.entries_from(prev_index + 1, self.params.batch)
            request = AppendEntries(self.term, prev_index, prev_term, entries, self.commit_index, self.ctx.steady)
        self.ctx.send(peer, request)
        last_index = prev_index + len(request.entries)
        self.inflight[peer].append(last_index)
        if peer not in self.probing:
            self.next_index[peer] = last_index + 1
        return request

    def tick_heartbeat(self) -> None:
        """Send heartbeats. With CheckQuorum, step down if no quorum has responded in time (thesis §6.2)."""
        if self.params.check_quorum:
            has_lost_quorum = self.quorum_ack_time() + self.max_election_timeout < self.ctx.steady
            if self.ctx.choose("step down", has_lost_quorum):
                self.become_follower(self.term, f"no response from a {QUORUM}")
                return
        self.ctx.set_timer("heartbeat", self.heartbeat_interval)
        self.send_heartbeats()
        transfer.abort_if_expired(self)
        reconfiguration.advance_change(self)

    def send_heartbeats(self) -> None:
        """Send an empty AppendEntries to each follower. Followers with the same next index share one message."""
        heartbeats: dict[int, Heartbeat] = {}
        for peer, index in self.next_index.items():
            if index not in heartbeats:
                prev_term = self.log.term_at(index - 1)
                heartbeats[index] = Heartbeat(self.term, index - 1, prev_term, (), self.commit_index, self.ctx.steady)
            self.ctx.send(peer, heartbeats[index])

    def on_appended(self, peer: int, response: Appended) -> None:
        """Update the progress of `peer` from its AppendEntries response, and send it more entries."""
        if self.raft_state != "leader" or response.term < self.term or peer not in self.next_index:
            return
        if response.sent > self.last_ack[peer]:
            self.last_ack[peer] = response.sent
        if not self.is_stale(peer, response):
            if response.success:
                self.record_match(peer, response.index)
            else:
                self.decrement_next_index(peer, response)
        if self.pending_reads:
            reads.answer_ready_reads(self)
        # A commit above may have removed the peer, or this leader, from the cluster.
        if self.next_index.get(peer, NEVER) <= self.log.last and self.raft_state == "leader":
            self.replicate_to(peer)

    on_heard = on_appended

    def is_stale(self, peer: int, response: Appended) -> bool:
        """Return whether `response` answers a request that a later snapshot or probe has superseded.

        As in etcd, an acknowledgement ends the wait for a snapshot only if the log can continue from it. A
        rejection ends it only after a timeout, because heartbeats overtake a slow transfer.
        """
        snapshot_sent_at = self.snapshot_sent_at.get(peer, -NEVER)
        if response.success:
            return response.sent < snapshot_sent_at and response.index < self.log.start
        may_precede_snapshot = response.sent < snapshot_sent_at + self.snapshot_timeout.get(peer, 0)
        return may_precede_snapshot or (peer in self.probing and response.index != self.next_index[peer] - 1)

    def record_match(self, peer: int, index: int) -> None:
        """Record that the log of `peer` matches up to `index`, and commit what a quorum has."""
        if peer in self.probing:
            self.probing.remove(peer)
            self.snapshot_timeout.pop(peer, None)
            self.inflight[peer] = []
        while self.inflight[peer] and self.inflight[peer][0] <= index:
            del self.inflight[peer][0]
        if index >= self.next_index[peer]:
            self.next_index[peer] = index + 1
        if index > self.match_index[peer]:
            self.match_index[peer] = index
            if index > self.commit_index:
                self.advance_commit_index()
        if peer == self.transfer_target:
            transfer.send_timeout_now(self)

    def decrement_next_index(self, peer: int, rejection: Appended) -> None:
        """Probe `peer` further back after a failed consistency check, skipping all entries of a conflicting term."""
        self.probing.add(peer)
        self.inflight[peer] = []
        # Only a follower with a faulty disk rejects entries that it has acknowledged. Retrying those would never end.
        has_lost_entries = rejection.index <= self.match_index[peer] and rejection.sent == self.last_ack[peer]
        known_match = 0 if has_lost_entries else self.match_index[peer]
        possible_match = self.log.last_possible_match(min(rejection.hint, rejection.index - 1), rejection.hint_term)
        self.next_index[peer] = max(known_match, possible_match) + 1

    # Log replication: followers (§5.3)

    def on_append_entries(self, leader: int, request: AppendEntries) -> None:
        """Handle AppendEntries. The numbers are those of the receiver implementation in Figure 2."""
        reply = Appended if request.entries else Heard
        prev_index = request.prev_index
        # 1. Reply false if the leader's term is stale.
        if request.term < self.term:
            self.ctx.send(leader, reply(self.term, False, prev_index, request.sent))
            return
        self.accept_leader(leader, request.sent)
        match_index = prev_index + len(request.entries)
        if prev_index < self.commit_index:  # Committed entries always match, and may have been compacted.
            match_index = self.commit_index
        # 2. Reply false if the log has no entry at prev_index whose term is prev_term.
        elif prev_index > self.log.last or self.log.term_at(prev_index) != request.prev_term:
            hint = self.log.last_possible_match(prev_index, request.prev_term)
            self.ctx.send(leader, reply(self.term, False, prev_index, request.sent, hint, self.log.term_at(hint)))
            return
        # 3 and 4. Delete conflicting entries, and append the new ones.
        elif request.entries:
            self.merge_entries(prev_index, request.entries)
        # 5. Advance the commit index, but not beyond the entries that are known to match.
        if request.commit > self.commit_index:
            self.commit_to(min(request.commit, match_index))
        self.ctx.send(leader, reply(self.term, True, match_index, request.sent))

    on_heartbeat = on_append_entries

    def accept_leader(self, leader: int, sent: int) -> None:
        """Recognize `leader` for the current term and postpone the election timeout. A candidate gives up.

        `sent` is the send time of its request, on the leader's clock.
        """
        self.election_timer_start = self.last_leader_contact = self.ctx.steady
        if self.leader != leader:
            self.become_follower(self.term, f"{self.ctx.name_of(leader)} is also leader of term {self.term}")
            self.leader = leader
            self.leader_clock = sent
            self.ctx.note(notes.Follows(self.term, leader))
        elif sent > self.leader_clock:
            self.leader_clock = sent

    def merge_entries(self, prev_index: int, entries: tuple[Entry, ...]) -> None:
        """Store `entries` after `prev_index`. Truncate the log only at a conflict, because requests can be stale."""
        log = self.log
        index = prev_index + 1
        while entries and log.term_at(index) == entries[0].term:
            index += 1
            entries = entries[1:]
        if entries and index <= log.last:
            self.ctx.note(notes.Overwrites(index, log.last - index + 1, self.requests_from(index)))
            log.truncate(index)
        members_may_change = self.members_index >= index
        for entry in entries:
            log.append(entry)
            if isinstance(entry.what, Membership):
                members_may_change = True
        if members_may_change:
            self.reload_members()

    def requests_from(self, index: int) -> tuple[str, ...]:
        """Name the clients' requests in the log from `index` on, for a note. A retried request is named once."""
        commands = commands_in(self.log.entries_from(index, len(self.log)))
        return tuple({f"request {one.serial} of {self.ctx.name_of(one.client)}": None for one in commands})

    # Committing and applying entries (§5.3, §5.4)

    def advance_commit_index(self) -> None:
        """Commit the highest entry that a quorum has stored, if it is from the current term (§5.4.2)."""
        index = self.members.quorum_value(self.match_index)
        if index <= self.commit_index:
            return
        if self.ctx.choose("is committed", rules.counts_replicas(self.log.term_at(index), self.term)):
            self.commit_to(index)

    def commit_to(self, index: int) -> None:
        """Set the commit index and apply the newly committed entries in order. The leader responds to their clients."""
        self.commit_index = index
        first = self.last_applied + 1
        is_leader = self.raft_state == "leader"
        answered = []
        while self.last_applied < index:
            self.last_applied = applied = self.last_applied + 1
            command = self.log[applied].what
            if isinstance(command, Command):
                outcome = self.store.apply(command, applied)
                if is_leader:
                    self.ctx.send(command.client, Answer(command.serial, outcome))
                    answered.append(command)
        self.ctx.note(notes.Committed(self.term, first, index, tuple(answered)))
        if self.pending_reads:
            reads.answer_ready_reads(self)
        if is_leader and first <= self.members_index <= index:
            reconfiguration.on_committed(self)
        if self.params.snapshot_every and index - self.snapshot.index >= self.params.snapshot_every:
            snapshots.take_snapshot(self)

    # Configuration and quorums

    @property
    def is_removed(self) -> bool:
        """Whether this server knows that its removal is committed, from its log or from another server."""
        if rules.is_up_to_date(self.removed_as_of, self.last_entry):
            return True
        return self.id in self.members.removed and self.members_index <= self.commit_index

    @property
    def can_campaign(self) -> bool:
        """Whether this server is a voter, or was one before a change that it does not know to be committed.

        Until its removal is committed, it may be the only server that can win an election (thesis §4.2.2).
        """
        if self.is_removed:
            return False
        if self.members.has_vote(self.id):
            return True
        if self.members_index <= self.commit_index:
            return False
        previous, _ = self.members_at(self.members_index - 1)
        return previous.has_vote(self.id)

    @property
    def has_active_leader(self) -> bool:
        """Whether this server is the leader, or has heard from one within the minimum election timeout."""
        return self.raft_state == "leader" or self.ctx.steady - self.last_leader_contact < self.min_election_timeout

    def members_at(self, index: int) -> tuple[Membership, int]:
        """Return the configuration in effect at `index`, and the index of its entry or of the snapshot."""
        entries, offset = self.log.entries, self.log.start + 1
        for position in range(index, self.snapshot.index, -1):
            payload = entries[position - offset].what
            if isinstance(payload, Membership):
                return payload, position
        return self.snapshot.members, self.snapshot.index

    def reload_members(self) -> None:
        """Switch to the latest configuration in the log, even if it is not committed (§6).

        A leader also initializes its replication state for each new member.
        """
        self.members, self.members_index = self.members_at(self.log.last)
        if self.raft_state != "leader":
            return
        for peer in self.members.servers:
            if peer not in self.next_index and peer != self.id:
                self.next_index[peer] = self.term_start_index
                self.match_index[peer] = 0
                self.inflight[peer] = []
                self.last_ack[peer] = self.ctx.steady
                self.probing.add(peer)

    def quorum_ack_time(self) -> int:
        """Return the latest time at which a quorum is known to have accepted this server as leader."""
        self.last_ack[self.id] = self.ctx.steady
        return self.members.quorum_value(self.last_ack)

    # Handlers of the extensions

    on_install_snapshot = snapshots.on_install_snapshot
    on_add_server = reconfiguration.on_add_server
    on_removed = reconfiguration.on_removed
    on_timeout_now = transfer.on_timeout_now

    # Labels and former names

    display = AgentDisplay(
        Field("state", "follower, candidate or leader", "raft_state"),
        Field("currentTerm", "the latest term that it has seen", "term"),
        Field("votedFor", "the candidate it voted for in this term", "voted_for"),
        Field("log", "commands, each with its term"),
        Field("commitIndex", "the highest entry known to be committed", "commit_index"),
        Field("lastApplied", "the highest entry applied to the store", "last_applied"),
        Field("nextIndex", "the next entry to send to each server", "next_index", "agent: _", when=_is_leader),
        Field("matchIndex", "the highest entry known on each server", "match_index", "agent: _", when=_is_leader),
        Field(
            "votesGranted",
            "the servers that voted for it",
            "votes",
            when=lambda agent: agent.raft_state.endswith("candidate"),
        ),
        Field("leaderId", "the leader of this term, if known", "leader", when=lambda agent: not _is_leader(agent)),
        Field("configuration", "the servers that form the cluster", "members"),
        # A heartbeat moves the deadline without setting this timer again, so it can fire before the timeout.
        timers={"election": "election timer check", "heartbeat": "heartbeat interval"},
        formats={
            "agent": "voted_for leader transfer_target votes rejections probing target_voters voters old learners "
            "leaving removed",
            "time": "election_timer_start last_leader_contact transfer_deadline received_at sent "
            "started_at restarted_at "
            "leader_clock deadline",
            "duration": "min_election_timeout max_election_timeout election_timeout heartbeat_interval",
            "agent: time": "last_ack snapshot_sent_at",
            "agent: duration": "snapshot_timeout",
        },
    )
    renamed_attributes = former_names.SERVER
