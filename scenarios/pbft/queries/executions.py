"""Counts the replicas that have executed each recent block."""

from msgspec import Struct, field

WINDOW = 256  # recent sequence numbers whose counts are kept


class ExecutionCounts(Struct):
    """The number of executions by sequence number and block. Byzantine replicas can cause several blocks per number."""

    counts: dict[tuple[int, str], int] = field(default_factory=dict)

    def add(self, seq: int, block: str) -> int:
        """Count an execution, and return the number of executions of this block."""
        self.counts[seq, block] = count = self.counts.get((seq, block), 0) + 1
        if seq % WINDOW == 0 and count == 1:
            self.counts = {key: kept for key, kept in self.counts.items() if key[0] > seq - WINDOW}
        return count
