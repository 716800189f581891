"""The transactions of release 0.2.0: uniformly chosen keys from a window that moves with time."""

from engine.base.streams import Stream
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body
from scenarios.real_programs.node.workloads import transactions
from scenarios.real_programs.node.workloads.workload import ClientState

REQUESTS_PER_KEY = 12
ACTIVE_KEYS = 5
MAX_OPERATIONS = 4  # in one transaction


class ReadWriteRegister(transactions.ReadWriteRegister):
    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        first_key = self.first_active_key(client, REQUESTS_PER_KEY)
        keys = [first_key + rng.below(ACTIVE_KEYS) for _ in range(rng.between(1, MAX_OPERATIONS))]
        operations = [
            ["r", key, None] if rng.chance(0.5) else [self.write_function, key, self.unique_value(client)]
            for key in keys
        ]
        return {"type": "txn", "txn": operations}


class ListAppend(ReadWriteRegister, transactions.ListAppend):
    pass
