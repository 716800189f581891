"""Named streams of random numbers. The seed and the name determine a stream, and one counter is its whole state.

Each stream hashes (seed, name, counter). So a draw from one stream never shifts another, a checkpoint of a stream is
one integer, and a run is the same on every machine and Python version. Words have 30 bits, because Python stores such
an integer in one digit. They are buffered in an array, so that the buffers of a thousand agents fit into the
processor's cache (docs/evidence/performance.md).
"""

import sys
from array import array
from collections.abc import MutableSequence, Sequence
from hashlib import blake2b, shake_128
from struct import Struct

from engine.base.portable_math import ln

_BITS = 30
_RANGE = 1 << _BITS
MAX_WORD = _RANGE - 1
_BLOCK_WORDS = 84  # per block; at 4 bytes each, they fill exactly two SHAKE128 blocks
_CLEAR_TOP_BITS = bytes(byte & 0x3F for byte in range(256))  # clears the two highest bits of a byte
_pack_block_id = Struct("<32sQ").pack  # key, counter


class Stream:
    """An endless sequence of 30-bit random words.

    `words` holds the rest of the current block and is consumed from its end. The array is never replaced, so callers
    may keep a reference to it.
    """

    __slots__ = ("_block", "_key", "_skip", "words")

    def __init__(self, seed: int, name: str) -> None:
        self.words = array("I")
        self.reset(seed, name)

    def reset(self, seed: int, name: str) -> None:
        """Restart as the stream for `seed` and `name`, at its first word."""
        self._key = blake2b(f"{seed}/{name}".encode(), digest_size=32).digest()
        self.position = 0

    def reseed(self, seed: int) -> None:
        """Reseed the stream: the same seed gives the same words, whatever was drawn before."""
        self._key = blake2b(str(seed).encode(), key=self._key, digest_size=32).digest()
        self.position = 0

    @property
    def position(self) -> int:
        """The number of words drawn so far. Set it to rewind or to skip ahead."""
        return self._block * _BLOCK_WORDS + self._skip - len(self.words)

    @position.setter
    def position(self, value: int) -> None:
        self._block, self._skip = divmod(value, _BLOCK_WORDS)  # the next block, and the words to skip in it
        del self.words[:]

    def refill(self) -> int:
        """Generate the next block and return its first word. Call it only when `words` is empty."""
        words = self.words
        block = bytearray(shake_128(_pack_block_id(self._key, self._block)).digest(4 * _BLOCK_WORDS))
        block[3::4] = block[3::4].translate(_CLEAR_TOP_BITS)  # the words are little-endian
        words.frombytes(block)
        if sys.byteorder == "big":
            words.byteswap()
        del words[_BLOCK_WORDS - self._skip :]
        self._block += 1
        self._skip = 0
        return words.pop()

    def word(self) -> int:
        """Return 30 random bits."""
        return self.words.pop() if self.words else self.refill()

    def below(self, n: int) -> int:
        """Return a uniformly distributed integer from 0 to `n` − 1, for any n ≥ 1."""
        try:
            word = self.words.pop()
        except IndexError:
            word = self.refill()
        drawn = word % n
        if word - drawn > _RANGE - n:  # beyond the last whole multiple of n
            return self._below(n)
        return drawn

    def _below(self, n: int) -> int:
        """Draw as `below` does, from as many words as `n` needs, and at least two. One word would bias the result."""
        count = max(2, -(-n.bit_length() // _BITS))
        limit = (1 << _BITS * count) - n
        while True:
            number = 0
            for _ in range(count):
                number = number << _BITS | self.word()
            drawn = number % n
            if number - drawn <= limit:
                return drawn

    def between(self, low: int, high: int) -> int:
        """Return an integer from `low` to `high`, inclusive."""
        if high < low:
            raise ValueError(f"there is no number from {low} to {high}")
        return low + self.below(high - low + 1)

    def uniform(self) -> float:
        """Return a float in [0, 1) with 53 random bits."""
        words = self.words
        high = words.pop() if words else self.refill()
        low = words.pop() if words else self.refill()
        return (high * 8388608.0 + (low >> 7)) / 9007199254740992.0

    def chance(self, probability: float) -> bool:
        """Return True with the given `probability`, from 0 to 1."""
        return self.uniform() < probability

    def exponential(self, mean: float) -> float:
        """Return an exponentially distributed number with the given `mean`, such as a gap in a Poisson process."""
        return -mean * ln(1.0 - self.uniform())

    def choice[T](self, items: Sequence[T]) -> T:
        """Return a random element of `items`, which must not be empty."""
        return items[self.below(len(items) or 1)]

    def sample[T](self, items: Sequence[T], k: int) -> list[T]:
        """Return `k` distinct elements of `items` in random order (sparse Fisher–Yates), for 0 ≤ k ≤ len(items)."""
        if not 0 <= k <= len(items):
            raise ValueError(f"cannot draw {k} of {len(items)}")
        moved: dict[int, int] = {}
        drawn = []
        for i in range(k):
            j = i + self.below(len(items) - i)
            drawn.append(items[moved.get(j, j)])
            moved[j] = moved.get(i, i)
        return drawn

    def shuffle[T](self, items: MutableSequence[T]) -> None:
        """Shuffle `items` in place."""
        for i in range(len(items) - 1, 0, -1):
            j = self.below(i + 1)
            items[i], items[j] = items[j], items[i]
