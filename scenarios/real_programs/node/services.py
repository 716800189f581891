"""The services that nodes can build on: three key-value stores and a timestamp oracle."""

from typing import Any, NamedTuple

from engine.declarations.agent import Agent
from scenarios.real_programs.node.notes import ServiceReplied
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.protocol import Body, ErrorCode, addresses, brief, canonical, error_body, packet_from
from scenarios.real_programs.node.revision1 import agents as revision1

OMITTED_FIELDS = {"key": None, "value": None, "from": None, "to": None}  # Maelstrom reads a missing field as null
STALE_VERSIONS = 32  # how many updates `seq-kv` may lag behind
LWW_REPLICAS = 5
LWW_CLOCK_SKEW = 10_000  # µs


class Entry(NamedTuple):
    """A stored value, and the version or timestamp of its write."""

    version: int
    value: Any


class Service(Agent):
    """Answers each request at once. A subclass implements `execute`, and its data survives a crash."""

    def __init__(self, params: NodeParams) -> None:
        self.params = params

    def on_message(self, sender: int, message: Any) -> None:
        request = message.read_body()
        if self._is_reply(request):  # answering a reply could start an endless exchange
            return
        reply = self.execute(message.src, request)
        if "msg_id" in request:
            reply["in_reply_to"] = request["msg_id"]
        self.ctx.send(addresses(self.params).get(message.src, sender), packet_from(self.name, reply))
        self.ctx.note(ServiceReplied())

    def _is_reply(self, body: Body) -> bool:
        if self.params.revision == 1:
            return revision1.is_reply(body)
        kind = str(body.get("type"))  # many programs also put an empty `in_reply_to` into their requests
        return kind == "error" or kind.endswith("_ok")

    def execute(self, client: str, request: Body) -> Body:
        """Execute the `request` of `client`, and return the reply."""
        raise NotImplementedError


class TimestampOracle(Service):
    """`lin-tso`: each `ts` request gets a larger integer."""

    durable = ("issued",)

    def __init__(self, params: NodeParams) -> None:
        super().__init__(params)
        self.issued = 0

    def execute(self, client: str, request: Body) -> Body:
        if request.get("type") != "ts":
            return error_body(ErrorCode.NOT_SUPPORTED, "this service supports only ts")
        self.issued += 1
        return {"type": "ts_ok", "ts": self.issued - 1}


class KeyValueService(Service):
    """A store with `read`, `write` and `cas`. A subclass decides which version of a key a request sees."""

    def execute(self, client: str, request: Body) -> Body:
        if request.get("type") not in ("read", "write", "cas"):
            return error_body(ErrorCode.NOT_SUPPORTED, "this service supports only read, write and cas")
        if self.params.revision == 1 and (error := revision1.missing_field_error(request)):
            return error
        return self.execute_on_key(client, canonical(request.get("key")), OMITTED_FIELDS | request)

    def execute_on_key(self, client: str, key: str, request: Body) -> Body:
        """Execute a valid `request`, and return the reply."""
        raise NotImplementedError


def _apply(request: Body, entry: Entry | None, version: int) -> tuple[Body, Entry | None]:
    """Execute `request` on `entry`. Return the reply, and the new entry with `version` if the request writes one."""
    if request["type"] == "write":
        return {"type": "write_ok"}, Entry(version, request["value"])
    if entry is None and not (request["type"] == "cas" and request.get("create_if_not_exists")):
        return error_body(ErrorCode.KEY_DOES_NOT_EXIST, "the key does not exist"), None
    if entry is not None and request["type"] == "read":
        return {"type": "read_ok", "value": entry.value}, None
    if entry is not None and canonical(entry.value) != canonical(request["from"]):
        text = f"the value is {brief(entry.value)}, not {brief(request['from'])}"
        return error_body(ErrorCode.PRECONDITION_FAILED, text), None
    return {"type": "cas_ok"}, Entry(version, request["to"])


class LinearizableStore(KeyValueService):
    """`lin-kv`: every request sees the latest value."""

    durable = ("entries",)

    def __init__(self, params: NodeParams) -> None:
        super().__init__(params)
        self.entries: dict[str, Entry] = {}

    def execute_on_key(self, client: str, key: str, request: Body) -> Body:
        reply, written = _apply(request, self.entries.get(key), 0)
        if written:
            self.entries[key] = written
        return reply


class SequentialStore(KeyValueService):
    """`seq-kv`: a request that changes nothing may see an old state, but none older than its client has seen."""

    durable = ("histories", "version", "seen")

    def __init__(self, params: NodeParams) -> None:
        super().__init__(params)
        self.histories: dict[str, list[Entry]] = {}  # oldest first
        self.version = 0  # the number of updates to all keys
        self.seen: dict[str, int] = {}  # the latest version that each client has seen

    def execute_on_key(self, client: str, key: str, request: Body) -> Body:
        history = self.histories.setdefault(key, [])
        version = self.rng.between(max(self.seen.get(client, 0), self.version - STALE_VERSIONS), self.version)
        old = next((entry for entry in reversed(history) if entry.version <= version), None)
        reply, written = _apply(request, old, version)
        if written and not (old and canonical(old.value) == canonical(written.value)):  # the past cannot change
            reply, written = _apply(request, history[-1] if history else None, self.version + 1)
            if written:
                self.version += 1
                history.append(written)
                del history[: -STALE_VERSIONS - 1]
            version = self.version
        self.seen[client] = version
        return reply


class LastWriteWinsStore(KeyValueService):
    """`lww-kv`: a random replica serves each request, after one replica has gossiped to another."""

    durable = ("replicas",)

    def __init__(self, params: NodeParams) -> None:
        super().__init__(params)
        self.replicas: list[dict[str, Entry]] = [{} for _ in range(LWW_REPLICAS)]

    def execute_on_key(self, client: str, key: str, request: Body) -> Body:
        self._gossip()
        index = self.rng.below(LWW_REPLICAS)
        replica = self.replicas[index]
        old = replica.get(key)
        clock = self.ctx.now + self.rng.below(LWW_CLOCK_SKEW)
        ticks = max(clock, old.version // LWW_REPLICAS + 1 if old else 0)
        reply, written = _apply(request, old, ticks * LWW_REPLICAS + index)  # the index breaks ties
        if written:
            replica[key] = written
        return reply

    def _gossip(self) -> None:
        source, target = self.rng.sample(self.replicas, 2)
        for key, entry in source.items():
            if key not in target or target[key].version < entry.version:
                target[key] = entry


SERVICE_CLASSES: dict[str, type[Service]] = {
    "lin-kv": LinearizableStore,
    "seq-kv": SequentialStore,
    "lww-kv": LastWriteWinsStore,
    "lin-tso": TimestampOracle,
}
