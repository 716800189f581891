"""The bugs of the modelled protocols, each with a run that proves it. The descriptions are the answer key.

Each source is the public report on which a bug is modelled. The protocols simplify the reported systems, and a comment
says where a report differs in its cause or effect.
"""

from tests.bugs.textbook.bugs import Bug

BUGS = (
    Bug(
        "agent-graph",
        "joins-early",
        "A restarted runner takes an unfinished parallel branch for a skipped one, and drafts with only one input.",
        invariant="all-sources",
        seed=0,
        script=("drop invoke runner > model", "at 3s crash runner", "at 3.5s restart runner"),
        until=10,
        source="https://github.com/strands-agents/harness-sdk/pull/3390",
    ),
    # In the report, the answers to parallel interrupts are confused, without a fault.
    Bug(
        "agent-graph",
        "resumes-any",
        "The runner applies a repeated approval of an earlier turn to the review that it now waits for.",
        invariant="only-approved",
        seed=0,
        script=("when reviewed partition runner > reviewer", "at 12s heal"),
        until=25,
        source="https://github.com/langchain-ai/langgraph/issues/6533",
    ),
    # In the report, the node that runs again repeats its side effect.
    Bug(
        "agent-graph",
        "runs-ahead",
        "The runner uses a draft before it is saved, so after a crash it writes another and sends that under the "
        "first one's approval.",
        invariant="only-approved",
        seed=0,
        script=("at 200ms partition runner > store", "at 4s crash runner", "at 4.5s heal", "at 4.5s restart runner"),
        until=20,
        source="https://github.com/langchain-ai/langgraph/issues/8039",
    ),
    Bug(
        "agent-graph",
        "forgets-interrupt",
        "A restarted runner does not restore the review that it was waiting for, and ignores the reviewer's answer.",
        invariant="all-summarized",
        seed=0,
        script=("at 4s crash runner", "at 4.5s restart runner"),
        source="https://github.com/NeoLabs-Systems/NeoAgent/issues/86",
    ),
    Bug(
        "agent-graph",
        "waits-for-skipped",
        "A restarted runner makes the summary wait for the send node, which a rejection has skipped.",
        invariant="all-summarized",
        seed=0,
        script=(
            "when reviewed 2 times partition model > runner",
            "at 15s crash runner",
            "at 16s heal",
            "at 16s restart runner",
        ),
        source="https://github.com/strands-agents/harness-sdk/pull/3069",
    ),
    # The report shows a record that is skipped after a rebalance; its author had not found the cause.
    Bug(
        "consumer-group",
        "commits-fetched",
        "A consumer commits the offset that it has fetched but not yet processed, so the next owner skips records.",
        invariant="no-gap",
        seed=0,
        script=("at 5.3s crash c1", "at 7s restart c1"),
        until=25,
        source="https://github.com/BEagle1984/silverback/issues/253",
    ),
    Bug(
        "consumer-group",
        "keeps-position",
        "A consumer that gets a partition back resumes from its own old position, and commits that lower offset.",
        invariant="no-rewind",
        seed=0,
        script=("at 5s partition c2 | *", "at 22s heal"),
        until=30,
        source="https://github.com/cakesolutions/scala-kafka-client/issues/157",
    ),
    # In the report, the member keeps joining again, but it still seems to consume.
    Bug(
        "consumer-group",
        "keeps-member-id",
        "A consumer whose session has expired keeps joining with its old member id, which the coordinator rejects.",
        invariant="all-joined",
        seed=0,
        script=("at 5s partition c2 | *", "at 13s heal"),
        source="https://github.com/kafka4beam/brod/issues/177",
    ),
    # In the report, a request timeout ends the wait.
    Bug(
        "consumer-group",
        "join-not-rechecked",
        "The coordinator does not complete a rebalance when the session of the last awaited member expires.",
        invariant="all-committed",
        seed=0,
        script=("at 5s crash c2", "at 6s restart c2"),
        source="https://github.com/streamnative/kop/pull/380",
    ),
    Bug(
        "consumer-group",
        "stays-paused",
        "A consumer pauses fetching for a commit from before a rebalance, and does not resume when that commit fails.",
        invariant="all-committed",
        seed=0,
        script=("at 5s hold commit c1 > coordinator", "at 8s crash c2", "at 9s restart c2", "at 18s unhold"),
        source="https://github.com/confluentinc/librdkafka/issues/2933",
    ),
    # This bug has no report. The source describes the race, and the check with which Temporal prevents the loss.
    Bug(
        "durable-workflow",
        "closes-anyway",
        "The server closes a run although a signal arrived after the closing workflow task had started.",
        invariant="no-lost-order",
        seed=0,
        script=("when handled latency 8s server > worker", "at 20s latency default"),
        until=30,
        source="https://github.com/temporalio/temporal/issues/1289",
    ),
    Bug(
        "durable-workflow",
        "forgets-requests",
        "The server forgets a run's request ids when the run closes, so a retried signal starts a second run.",
        invariant="handled-once",
        seed=0,
        script=("partition server > client", "at 15s heal"),
        until=25,
        source="https://github.com/temporalio/temporal/pull/11968",
    ),
    # In the report, the lost timeout is that of the activity's heartbeat.
    Bug(
        "durable-workflow",
        "timer-not-restored",
        "A restarted server does not restore the timeout of a started activity, so it never retries one whose result "
        "is lost.",
        invariant="all-closed",
        seed=0,
        script=("deliver activity-task", "crash server", "at 15s restart server"),
        source="https://github.com/temporalio/temporal/pull/771",
    ),
    # In the report, a timeout ends the wait.
    Bug(
        "durable-workflow",
        "stays-sticky",
        "A workflow task waits without a timeout on the sticky queue of a worker that has restarted with a new queue.",
        invariant="all-closed",
        seed=0,
        script=("deliver commands", "crash worker", "at 12s restart worker"),
        source="https://github.com/temporalio/sdk-python/issues/783",
    ),
    # In the report, the dropped task causes only a delay.
    Bug(
        "durable-workflow",
        "drops-task",
        "The server refuses to close a run because a signal has arrived, but schedules no workflow task for it.",
        invariant="all-closed",
        seed=0,
        script=("when handled 3 times latency 8s server > worker", "at 35s latency default"),
        source="https://github.com/temporalio/temporal/pull/2720",
    ),
    Bug(
        "job-controller",
        "expectation-expires",
        "The controller stops waiting to see a pod that it has created, and creates another from its stale cache.",
        invariant="no-extra-pod",
        seed=0,
        script=("at 2.5s partition api > controller", "at 12s heal"),
        until=15,
        source="https://github.com/kubernetes/kubernetes/issues/129795",
    ),
    Bug(
        "job-controller",
        "counts-twice",
        "The controller counts a released pod again, because its stale cache still shows the pod as succeeded.",
        invariant="true-count",
        seed=0,
        script=("at 9.5s loss 50% api > controller", "at 30s loss 0% api > controller"),
        until=30,
        source="https://github.com/kubernetes/kubernetes/issues/105200",
    ),
    # In the report, a user or the garbage collector deletes the finished pod.
    Bug(
        "job-controller",
        "releases-first",
        "The controller releases a finished pod before it records the pod in the job's status, so a crash loses the "
        "completion and an extra pod runs.",
        invariant="no-extra-pod",
        seed=0,
        script=("at 9.5s crash controller", "at 10s restart controller"),
        until=50,
        source="https://github.com/kubernetes/kubernetes/issues/81227",
    ),
    Bug(
        "job-controller",
        "waits-for-event",
        "The controller waits forever to see a pod that was created and evicted while its watch was interrupted.",
        invariant="job-completes",
        seed=6,
        script=("at 1.5s partition controller | *", "at 3s crash node", "at 15s heal", "at 15s restart node"),
        source="https://github.com/openkruise/kruise/issues/1785",
    ),
    Bug(
        "job-controller",
        "never-relists",
        "The controller keeps watching from a resource version that has expired, instead of listing the pods again.",
        invariant="job-completes",
        seed=0,
        script=("at 1.5s partition controller | *", "at 25s heal"),
        source="https://github.com/folio-pro/kdashboard/issues/59",
    ),
)
