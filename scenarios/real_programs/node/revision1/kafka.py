"""The `kafka` workload of release 0.2.0, whose final polls cover only the most recent keys."""

from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body
from scenarios.real_programs.node.workloads import kafka
from scenarios.real_programs.node.workloads.logs import LogChecker
from scenarios.real_programs.node.workloads.workload import ClientState, HistoryChecker, Workload

REQUESTS_PER_KEY = 40
ACTIVE_KEYS = 4
FINAL_KEYS = 20  # the most recent keys, which each client polls from the start at the end
MAX_FINAL_POLLS = 100  # for each client
MAX_RECOVERY_S = 1.0


class PartialLogChecker(LogChecker):
    """Allows unseen messages, because the clients do not poll for all of them."""

    def check_unseen(self, calls: list[Call]) -> Violation | str:
        polls = [call.reply["msgs"] for call in calls if call.type == "poll" and call.outcome == "ok"]
        has_messages = any(pairs for logs in polls for pairs in logs.values())
        if polls and not has_messages and any(call.type == "send" and call.outcome == "ok" for call in calls):
            return "no poll returned a message, although sends were acknowledged"
        return ""


class Kafka(Workload):
    invariant = kafka.Kafka.invariant
    help = kafka.Kafka.help
    replies = kafka.Kafka.replies
    has_final_reads = True

    @property
    def recovery_s(self) -> float:
        return min(self.params.recovery, MAX_RECOVERY_S)

    def new_checker(self) -> HistoryChecker:
        return PartialLogChecker()

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        if client.follow_up:
            request, client.follow_up = client.follow_up, None
            return request
        first_key = self.first_active_key(client, REQUESTS_PER_KEY)
        keys = [str(first_key + index) for index in range(ACTIVE_KEYS)]
        client.last_seen = {key: client.last_seen.get(key, 0) for key in keys}  # the next offset to poll
        if rng.chance(0.55):
            return {"type": "send", "key": rng.choice(keys), "msg": self.unique_value(client)}
        if rng.chance(0.2):
            return {"type": "list_committed_offsets", "keys": keys}
        return {"type": "poll", "offsets": dict(client.last_seen)}

    def final_request(self, client: ClientState, generator: Generator) -> Body | None:
        if not client.final_requests:
            end = self.first_active_key(client, REQUESTS_PER_KEY) + ACTIVE_KEYS
            client.last_seen = {str(key): 0 for key in range(max(0, end - FINAL_KEYS), end)}
        client.final_requests += 1
        if client.has_finished_final_reads or client.final_requests > MAX_FINAL_POLLS:
            return None
        return {"type": "poll", "offsets": dict(client.last_seen)}

    def on_success(self, client: ClientState, call: Call, generator: Generator) -> None:
        if call.type == "list_committed_offsets":  # continue like a consumer that has been reassigned
            client.last_seen = {key: max(0, call.reply["offsets"].get(key, 0)) for key in client.last_seen}
        elif call.type == "poll":
            polled = {key: pairs[-1][0] for key, pairs in call.reply["msgs"].items() if pairs}
            polled = {key: offset for key, offset in polled.items() if key in client.last_seen}
            client.last_seen |= {key: offset + 1 for key, offset in polled.items()}
            client.follow_up = {"type": "commit_offsets", "offsets": polled} if polled else None
            client.has_finished_final_reads = call.is_final and not polled
