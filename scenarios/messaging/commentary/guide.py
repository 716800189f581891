"""The guide to the messaging scenario."""

from collections.abc import Iterator

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import StoryStep
from scenarios.common.agent_names import names_of
from scenarios.messaging.commentary.stories import LostAck
from scenarios.messaging.queries.run import MessagingRun


def faults_to_try(sim: MessagingRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, endpoints = sim.params, names_of(sim, "endpoint")
    if len(endpoints) < 2 or params.delivery == "at-most-once" or not params.retries:  # each effect is about retries
        return
    first, second = endpoints[:2]
    if params.pattern != "queue":
        yield StoryStep(
            title="Lose messages",
            command="loss 50%",
            effect="Senders retry. A lost ack makes the receiver see a message twice, so duplicates increase.",
            causes="retried and duplicate 8 times",
            story=LostAck,
        )
    yield FaultToTry(
        title="Isolate an endpoint",
        command=f"partition {first} | *",
        effect=f"Messages to {first} stay pending while their senders retry with backoff.",
        stops=f"{first} delivered",
    )
    if params.pattern not in ("request", "queue"):
        yield FaultToTry(
            title="Drop all acks",
            command=f"byzantine {second} ungrateful",
            effect=f"Senders keep retrying, so {second} receives each message several times.",
            causes=f"{second} duplicate 5 times",
        )


GUIDE = Guide(
    summary=(
        "Endpoints exchange messages over an unreliable network. A sender that gets no ack cannot tell whether its "
        "message or the ack was lost, so it must risk either a loss or a duplicate. `pattern` selects direct "
        "messages, request/response, publish/subscribe, broadcast or a work queue."
    ),
    main_view=(
        "Each row follows one message over one hop: its attempts, its acks and the outcome. Under load the rows "
        "are a sample that favours messages with losses. The summary bar counts all messages; one that has expired "
        "or is a dead letter may also have been delivered. In a wide pane, a row starts with its topic, correlation "
        "id or batch. `steps` adds the latest translations, `cache` the cached responses, and `pool` the open "
        "connections. A queue also shows "
        "its workers, and publish/subscribe and broadcast show which agents have received each message."
    ),
    symbols={
        "█ ▒ ▞ ░": "in the summary bar: delivered, lost or dead-lettered, expired, pending",
        "▶1 ▶2": "the first delivery of a message, and a duplicate",
        "▶✓": "the ack arrives",
        "▷": "still in flight",
        "┈": "the sender waits for the ack",
        "✕": "a message or an ack is lost",
        "[ ]": "the selected message, or else the one that the status line follows",
        "╱": "a partition",
        "▄ ░": "in a queue: a worker has the task, or it waits",
        "✎ ·": "among the receivers: the sender, and an agent that is not addressed",
        "○ ■ ▣ ✕": "among the receivers: in flight, delivered, duplicate, given up (expired or a dead letter)",
    },
    faults_for=faults_to_try,
)
