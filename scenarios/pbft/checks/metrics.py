"""The metrics of a PBFT run, and the observers that count notes for them and add group-level notes."""

from engine.base.duration import seconds
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, one_of, percentile
from engine.declarations.scenario import Scenario
from engine.declarations.work import AgentMargin
from engine.runtime.events import SOURCE
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import with_secondary
from engine.views.parts.replicated import summarize_requests
from scenarios.common.quorum_margin import quorum_margin
from scenarios.pbft.protocol import notes, rules
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.messages import Commit, NewView, Prepare, PrePrepare, ViewChange
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster, counters, observed
from scenarios.pbft.queries.executions import ExecutionCounts
from scenarios.pbft.queries.run import PbftRun


class PbftMetrics(Scenario):
    """The metrics and observers of `Pbft`."""

    params: PbftParams
    rate_window = 3.0

    # Observers

    @hears(notes.Answered)
    def record_latency(self, sim: PbftRun, noted: Noted[notes.Answered]) -> None:
        counters.LATENCY.add(sim, seconds(noted.time - one_of(Client, sim, noted.agent).arrivals[0]))
        counters.ANSWER_RATE.tick(sim)

    @hears(notes.AsksAll)
    def count_resent_request(self, sim: PbftRun, noted: Noted[notes.AsksAll]) -> None:
        counters.RESENT_REQUESTS.add(sim)

    @hears(notes.Multicast)
    def count_multicast(self, sim: PbftRun, noted: Noted[notes.Multicast]) -> None:
        if sent := counters.SENT.get(noted.data.what):
            sent.add(sim, noted.data.copies)

    @hears(notes.HoldsBack)
    def count_watermark_stall(self, sim: PbftRun, noted: Noted[notes.HoldsBack]) -> None:
        counters.WATERMARK_STALLS.add(sim)

    @hears(notes.Rejects)
    def count_rejection(self, sim: PbftRun, noted: Noted[notes.Rejects]) -> None:
        """Count a rejected message. Report the first three, and then every hundredth."""
        total = counters.REJECTED.add(sim)
        if sim.record and (delivery := sim.trace.ring.at(noted.index)):  # only the status line reads this
            counters.REJECTED_FROM.per(delivery[SOURCE]).add(sim)
        if total < 4 or total % 100 == 0:
            sim.note(noted.agent, observed.Rejected(noted.data.what, noted.data.claims, total))

    @hears("join")
    def report_non_member(self, sim: PbftRun, noted: Noted) -> None:
        """Say that a replica that joins takes no part, because the group is fixed."""
        if sim.agents[noted.agent].role == "replica":
            sim.note(noted.agent, observed.JoinedAsNonMember(self.params.replicas))

    @hears("crash")
    def count_crash(self, sim: PbftRun, noted: Noted) -> None:
        counters.REPLICA_CRASHES.add(sim, isinstance(sim.agent(noted.agent), Replica))

    @hears(notes.Executed)
    def count_execution(self, sim: PbftRun, noted: Noted[notes.Executed]) -> None:
        """Count the replicas that have executed a block, and report the block when they are a quorum."""
        executed: notes.Executed = noted.data
        quorums = sim.params.quorums
        count = sim.meters.records[ExecutionCounts].add(executed.seq, executed.block)
        counters.REPLIES.add(sim, len(executed.requests))
        # This many replicas always execute a block themselves. The rest may skip it by state transfer.
        if count == quorums.report:
            counters.ORDERED.add(sim, len(executed.requests))
        if count == quorums.request:
            new_keys = {request[:2] for request in executed.requests}
            batch = cluster.replicas(sim)[noted.agent].chain[-1].block.batch
            new_requests = [request for request in batch if (request.client, request.timestamp) in new_keys]
            summary = summarize_requests(sim, new_requests)
            keys = tuple([observed.RequestKey(sim.name_of(one.client), one.timestamp) for one in new_requests])
            sim.note(
                noted.agent, observed.Final(executed.seq, summary, count, sim.params.replicas, executed.digest, keys)
            )

    @hears(notes.WantsView)
    def count_view_change(self, sim: PbftRun, noted: Noted[notes.WantsView]) -> None:
        """Report the first view-change for a view, with its cause."""
        view = noted.data.view
        if counters.VIEW_CHANGES_FOR.per(view).add(sim) > 1:
            return
        old_primary = cluster.primary_of(sim, noted.data.before)
        if noted.data.joins:
            cause = f"received {rules.JOIN} view-changes"
        elif old_primary == noted.agent:
            cause = "timed out as primary"
        else:
            cause = f"timed out waiting for {sim.names[old_primary]}"
        sim.note(noted.agent, observed.ViewChange(view, cluster.primary_of(sim, view), 1, cause))

    @hears(notes.HoldsQuorum)
    def report_view_change_quorum(self, sim: PbftRun, noted: Noted[notes.HoldsQuorum]) -> None:
        view = noted.data.view
        if counters.QUORUMS_FOR.per(view).add(sim) == 1:
            sim.note(noted.agent, observed.ViewChange(view, noted.agent, noted.data.count, ""))

    @hears(notes.NewView)
    def count_replaced_primary(self, sim: PbftRun, noted: Noted[notes.NewView]) -> None:
        old_primary = cluster.primary_of(sim, noted.data.view - 1)
        counters.LIVE_PRIMARIES_REPLACED.add(sim, sim.lifecycle.is_alive(old_primary))

    @hears(notes.CutsLog)
    def report_stable_checkpoint(self, sim: PbftRun, noted: Noted[notes.CutsLog]) -> None:
        if noted.data.seq > counters.LAST_STABLE.value(sim, 0):
            counters.LAST_STABLE.set(sim, noted.data.seq)
            sim.note(noted.agent, observed.Stable(noted.data.seq, sim.params.quorums.checkpoint))

    # Metrics

    requests = counter(notes.Asked, "requests sent by clients", row=Row("requests", place=10))
    committed = counter(
        counters.ANSWERED,
        f"requests for which the client received {rules.REPLY} matching replies",
        counts_operations=True,
        row=Row("answered", place=1),
    )

    @metric(
        theory="2n(n−1) for n replicas, without batching: Castro & Liskov 1999",
        cumulative=True,
        row=Row("msgs/request", place=7),
    )
    def messages_per_request(self, sim: PbftRun) -> float | None:
        """pre-prepares, prepares and commits per request, excluding retransmissions"""
        return _messages_per_request(sim, client_messages=0)

    @metric(row=Row("view", place=8, summary_place=1))
    def view(self, sim: PbftRun) -> int:
        """the current view; its primary is replica (view mod n)"""
        return cluster.current_view(sim)

    view_changes = counter(
        counters.VIEW_CHANGES,
        "new views that their primary has started",
        row=Row("view changes", place=2, summary_place=2),
    )

    commit_latency_p50 = percentile(
        counters.LATENCY.name,
        0.5,
        f"median time from a request's arrival at its client to {rules.REPLY} matching replies",
        theory="five message delays: request, pre-prepare, prepare, commit, reply",
        open_arrivals=cluster.open_arrivals,
        row=Row("latency p50", place=3),
    )

    commit_latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from a request's arrival at its client to its result",
        open_arrivals=cluster.open_arrivals,
        row=Row("latency p95", place=11),
    )

    @metric(unit="/s", cumulative=True, row=Row("throughput", place=4))
    def throughput(self, sim: PbftRun) -> float:
        """requests answered per second, over the whole run"""
        return self.committed(sim) / sim.seconds if sim.now else 0.0

    @live_metric(unit="/s", replaces="throughput")
    def recent_throughput(self, sim: PbftRun) -> float:
        """requests answered per second"""
        return counters.ANSWER_RATE.value(sim)

    @metric(row=Row("checkpoint", place=12))
    def checkpoint_height(self, sim: PbftRun) -> int:
        """sequence number of the latest stable checkpoint"""
        return max([replica.last_stable for replica in cluster.correct_replicas(sim)])

    rejected_messages = counter(
        counters.REJECTED, "messages discarded as forged or invalid", row=Row("rejected", place=5, summary_place=3)
    )

    @metric(theory="18f²+9f+2 for 3f+1 replicas, without batching", cumulative=True, row=Row("all msgs/req"))
    def messages_per_request_total(self, sim: PbftRun) -> float | None:
        """messages_per_request plus the client's request and the replies"""
        return _messages_per_request(sim, client_messages=self.requests(sim) + counters.REPLIES.value(sim))

    view_change_messages = counter(
        counters.SENT[ViewChange],
        "view-change messages, excluding retransmissions",
        theory="(n−1)² per crashed primary, for n replicas",
        row=Row("VIEW-CHANGEs"),
    )
    new_view_messages = counter(
        counters.SENT[NewView],
        "new-view messages, excluding retransmissions",
        theory="n−1 per view, for n replicas",
        row=Row("NEW-VIEWs"),
    )
    resent_messages = counter(
        notes.SendsAgain, "messages retransmitted between replicas", row=Row("peer resends", place=6, summary_place=4)
    )
    state_transfers = counter(
        notes.CatchesUp, "checkpoints that a lagging replica fetched and installed", row=Row("state fetches", place=13)
    )

    @live_metric(in_table=False)
    def usable_replicas(self, sim: PbftRun) -> AgentMargin:
        """running, correct replicas that can form a quorum"""
        return quorum_margin(sim, "replicas", range(sim.params.replicas), sim.params.quorum, is_all_to_all=True)

    @metric(row=Row("height", place=9))
    def height(self, sim: PbftRun) -> int:
        """highest sequence number executed on 2f+1 replicas; each is one block of the chain"""
        return cluster.replica_group(sim).highest_final_seq

    def metric_views(self, sim: PbftRun) -> tuple[MetricView, ...]:
        """Return the rows. The rejected messages are secondary until there is one."""
        rows = super().metric_views(sim)
        return with_secondary(rows, [row.name for row in rows if (row.name, row.value) == ("rejected_messages", "0")])


def _messages_per_request(sim: PbftRun, client_messages: int) -> float | None:
    ordering_messages = sum([counters.SENT[kind].value(sim) for kind in (PrePrepare, Prepare, Commit)])
    ordered = counters.ORDERED.value(sim)
    return (ordering_messages + client_messages) / ordered if ordered else None
