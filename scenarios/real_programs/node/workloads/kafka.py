"""`kafka`: append-only logs with offsets, which clients send to, poll and commit."""

import sys
from typing import Any

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body
from scenarios.real_programs.node.workloads.logs import LogChecker
from scenarios.real_programs.node.workloads.workload import ClientState, HistoryChecker, Workload

# As in `jepsen.tests.kafka`
REASSIGN_CHANCE = 1 / 64
UNSEEN_KEYS_CHANCE = 1 / 3  # that an assignment includes every log with unseen messages
FINAL_POLL_TIME = 10 * SECOND
FINAL_POLL_INTERVAL = SECOND // 5

MAX_POLLED_KEYS = 50  # in one request, so that a slow machine does not make it time out


class Consumer(ClientState):
    """A client of the logs. `last_seen` has the next offset to poll, for each key that is assigned to it.

    At the end, it polls all logs from the start, in rounds. A round lasts while its polls return messages.
    """

    final_deadline: int = 0  # the time in µs after which no round starts
    last_offsets: dict[str, int] = {}  # of the logs that the final polls have not read to their end
    round_keys: list[str] = []


class Kafka(Workload):
    invariant = "logs-consistent"
    help = "each offset holds one message, and polls return all acknowledged messages in order"
    replies = {
        "send": {"offset": int},
        "poll": {"msgs": dict[str, list[tuple[int, Any]]]},
        "commit_offsets": {},
        "list_committed_offsets": {"offsets": dict[str, int]},
    }
    has_final_reads = True
    max_final_failures = sys.maxsize  # the deadline ends the final polls

    def new_checker(self) -> HistoryChecker:
        return LogChecker()

    def new_client_state(self) -> ClientState:
        return Consumer()

    def with_defaults(self, request: Body, reply: Body) -> Body:
        if isinstance(logs := reply.get("msgs"), dict):
            reply = {**reply, "msgs": {key: [] if pairs is None else pairs for key, pairs in logs.items()}}
        return super().with_defaults(request, reply)

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        if client.follow_up:
            request, client.follow_up = client.follow_up, None
            return request
        if not client.last_seen or rng.chance(REASSIGN_CHANCE):
            keys = [generator.key_to_read(rng)]
            if rng.chance(UNSEEN_KEYS_CHANCE):
                keys += generator.keys_with_unseen_messages()
            client.last_seen = {str(key): client.last_seen.get(str(key), 0) for key in keys[:MAX_POLLED_KEYS]}
            return {"type": "list_committed_offsets", "keys": list(client.last_seen)}
        if rng.chance(0.5):
            key, message = generator.next_write(rng)
            return {"type": "send", "key": str(key), "msg": message}
        return {"type": "poll", "offsets": dict(client.last_seen)}

    def on_success(self, client: ClientState, call: Call, generator: Generator) -> None:
        if call.type == "send":
            generator.record_offsets(int(call.request["key"]), sent=call.reply["offset"])
        elif call.type == "poll":
            polled = _new_offsets(call)
            for key, offset in polled.items():
                generator.record_offsets(int(key), polled=offset)
                client.last_seen[key] = offset + 1
            if call.is_final:
                _continue_round(_consumer(client), call, polled)
            elif polled:
                client.follow_up = {"type": "commit_offsets", "offsets": polled}

    def on_failure(self, client: ClientState, call: Call) -> None:
        _consumer(client).round_keys = []

    def final_request(self, client: ClientState, generator: Generator) -> Body | None:
        consumer = _consumer(client)
        if not consumer.final_deadline:
            consumer.final_deadline = consumer.now + FINAL_POLL_TIME
            consumer.last_offsets = {str(key): offset for key, offset in generator.last_offsets().items()}
            consumer.last_seen = dict.fromkeys(consumer.last_offsets, 0)
        if not consumer.round_keys and consumer.now < consumer.final_deadline:
            consumer.round_keys = list(consumer.last_offsets)
        offsets = {key: consumer.last_seen[key] for key in consumer.round_keys[:MAX_POLLED_KEYS]}
        return {"type": "poll", "offsets": offsets} if offsets else None

    def final_request_delay(self, client: ClientState) -> int:
        consumer = _consumer(client)
        return FINAL_POLL_INTERVAL if consumer.last_offsets and not consumer.round_keys else 0


def _consumer(client: ClientState) -> Consumer:
    assert isinstance(client, Consumer)
    return client


def _new_offsets(poll: Call) -> dict[str, int]:
    """Return the highest offset of each requested log in which `poll` has advanced."""
    requested = poll.request["offsets"]
    highest = {key: max([offset for offset, _ in pairs]) for key, pairs in poll.reply["msgs"].items() if pairs}
    return {key: offset for key, offset in highest.items() if key in requested and offset >= requested[key]}


def _continue_round(consumer: Consumer, poll: Call, polled: dict[str, int]) -> None:
    """Remove the logs from the round that `poll` has read to their end, or in which it found nothing new."""
    for key in poll.request["offsets"]:
        if consumer.last_seen[key] > consumer.last_offsets[key]:
            del consumer.last_offsets[key]
        if key not in polled or key not in consumer.last_offsets:
            consumer.round_keys.remove(key)
