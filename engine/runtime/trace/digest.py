"""The running digest: two runs with the same digest had the same events.

Every event adds a record of 25 bytes, and each block of 1,024 records is hashed together with the previous hash. The
digest does not depend on how the run was divided into slices.
"""

from hashlib import blake2b
from struct import Struct
from zlib import crc32

from engine.runtime.events import NOBODY, Kind

RECORD = Struct("<qqIIB")  # time, number, target, source, kind
BLOCK = 1024 * RECORD.size


class Digest:
    """A hash chain over event records. Append records to `unhashed`, and call `hash_full_blocks` from time to time."""

    __slots__ = ("chain", "unhashed")

    def __init__(self) -> None:
        self.chain = b""
        self.unhashed = bytearray()

    def hash_full_blocks(self) -> None:
        """Hash all full blocks."""
        unhashed = self.unhashed
        start = 0
        while len(unhashed) - start >= BLOCK:
            hasher = blake2b(self.chain, digest_size=32)
            hasher.update(unhashed[start : start + BLOCK])
            self.chain = hasher.digest()
            start += BLOCK
        del unhashed[:start]

    def add_command(self, now: int, text: str) -> None:
        """Add the record of a command executed at `now` (µs). It includes a checksum of the command's `text`."""
        self.unhashed += RECORD.pack(now, 0, NOBODY, crc32(text.encode()), Kind.COMMAND)

    def hexdigest(self) -> str:
        """Return the digest of all events so far, as 32 hexadecimal digits."""
        self.hash_full_blocks()
        hasher = blake2b(self.chain, digest_size=16)
        hasher.update(self.unhashed)
        return hasher.hexdigest()

    def state(self) -> tuple[bytes, bytes]:
        """Return the hash chain and the unhashed records for a checkpoint."""
        return self.chain, bytes(self.unhashed)

    def load(self, state: tuple[bytes, bytes]) -> None:
        """Restore the hash chain and the unhashed records from a checkpoint."""
        self.chain = state[0]
        self.unhashed[:] = state[1]  # in place, because the event loop holds a reference
