"""A compact set of message ids, for deduplication."""

from msgspec import Struct, field

from scenarios.messaging.protocol.messages import Id

BLOCK_BITS = 256


class IdBitmap(Struct):
    """An exact set of ids, stored as bitmaps of consecutive sequence numbers.

    A receiver cannot forget an id, because a sender that was down may retry at any later time.
    """

    count: int = 0
    blocks: dict[Id, int] = field(default_factory=dict)  # (sender, block number, part) → bitmap

    def add(self, id: Id) -> bool:
        """Add an id, and return whether it is new."""
        key, bit = _block_and_bit(id)
        bitmap = self.blocks.get(key, 0)
        if bitmap & bit:
            return False
        self.blocks[key] = bitmap | bit
        self.count += 1
        return True

    def __contains__(self, id: Id) -> bool:
        key, bit = _block_and_bit(id)
        return bool(self.blocks.get(key, 0) & bit)

    def __len__(self) -> int:
        return self.count


def _block_and_bit(id: Id) -> tuple[Id, int]:
    """Return the key of the id's block, and its bit in that block."""
    origin, number, part = id
    block, offset = divmod(number, BLOCK_BITS)
    return (origin, block, part), 1 << offset
