"""`txn-list-append` and `txn-rw-register`: transactions of reads and writes on several keys."""

from collections.abc import Sequence
from typing import Any, ClassVar

from engine.base.plural import plural
from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.protocol import Body, brief, canonical
from scenarios.real_programs.node.workloads.dependencies import (
    ListHistory,
    RegisterHistory,
    TransactionHistory,
    ZeroRegisterHistory,
    is_placeholder,
)
from scenarios.real_programs.node.workloads.isolation import find_cycle
from scenarios.real_programs.node.workloads.models import ConsistencyModel, read_models
from scenarios.real_programs.node.workloads.workload import BatchChecker, ClientState, HistoryChecker, Workload


class IsolationChecker(BatchChecker):
    """Finds the anomalies that one of `models` forbids."""

    def __init__(self, history_class: type[TransactionHistory], models: Sequence[ConsistencyModel]) -> None:
        super().__init__()
        self.history_class = history_class
        self.models = models

    def check(self, calls: Sequence[Call]) -> Violation | None:
        history = self.history_class(calls)
        for found in history.anomalies():
            if any(found.anomaly in model.forbidden for model in self.models):
                return found
        for model in self.models:
            settled = history.committed
            if model.allows_dirty_reads:  # a pending transaction may still abort, although its writes were read
                settled = {index for index in settled if calls[index].outcome != "pending"}
            edges = [
                edge
                for edge in history.edges(model.read_order)
                if edge.source != edge.target and edge.source in settled and edge.target in settled
            ]
            if cycle := find_cycle(calls, edges, model):
                return cycle
        return None


class ReadWriteRegister(Workload):
    invariant = "isolation"
    help = "the transactions have no anomaly that the consistency models forbid"
    replies = {"txn": {"txn": list[tuple[str, Any, Any]]}}
    write_function: ClassVar[str] = "w"

    def __init__(self, params: NodeParams) -> None:
        super().__init__(params)
        self.models = read_models(params.consistency_models)

    @property
    def history_class(self) -> type[TransactionHistory]:
        return ZeroRegisterHistory if self.params.dialect == "maelstrom" else RegisterHistory

    def advice_on(self, reply: Body) -> str:
        is_tolerated = self.history_class is ZeroRegisterHistory
        if is_tolerated and any(is_placeholder(value) for _, _, value in reply["txn"]):
            return "a read returned 0 or -1 for a key that has no value; Maelstrom accepts that, but it should be null"
        return ""

    def new_checker(self) -> HistoryChecker:
        return IsolationChecker(self.history_class, tuple(self.models.values()))

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        operations = [
            ["r", generator.key_to_read(rng), None]
            if rng.chance(0.5)
            else [self.write_function, *generator.next_write(rng)]
            for _ in range(rng.between(1, self.params.max_txn_length))
        ]
        return {"type": "txn", "txn": operations}

    def check_reply(self, request: Body, reply: Body) -> str:
        if (problem := super().check_reply(request, reply)) or reply["type"] == "error":
            return problem
        if len(reply["txn"]) != len(request["txn"]):
            return f"expected {plural(len(request['txn']), 'operation')}, found {len(reply['txn'])}"
        for sent, returned in zip(request["txn"], reply["txn"], strict=True):
            fixed = 2 if sent[0] == "r" else 3
            if canonical(sent[:fixed]) != canonical(returned[:fixed]):
                return f"the operation {brief(sent)} came back as {brief(returned)}"
            if sent[0] == "r" and self.write_function == "append" and not isinstance(returned[2], list | None):
                return f"a read must return a list or null, found {brief(returned[2])}"
        return ""


class ListAppend(ReadWriteRegister):
    write_function = "append"

    @property
    def history_class(self) -> type[TransactionHistory]:
        return ListHistory
