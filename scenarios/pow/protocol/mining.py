"""The search for a block (Nakamoto 2008, section 4): a real nonce search in virtual time, or a sampled search time."""

from __future__ import annotations

from statistics import median_high
from typing import TYPE_CHECKING

from msgspec import Struct
from msgspec.structs import replace

from engine.base.portable_math import ln
from scenarios.pow.protocol import chain
from scenarios.pow.protocol.chain import Block, Header

if TYPE_CHECKING:
    from scenarios.pow.protocol.miner import Miner

TICKS_PER_INTERVAL = 16  # a real search refreshes its block template this often per block interval
MAX_NONCES_PER_TICK = 1 << 16
NONCE_SPACE = 1 << 32
FEW_NONCES_PER_TICK = 32  # below this, each hash takes so long that its timing must be randomized
MAX_SEARCH_US = 1 << 60


class BlockSearch(Struct):
    """The part of a miner that searches for the next block. A crash discards its state.

    The timer "find" ends a successful search, and "tick" an unsuccessful one.
    """

    _hashes_per_us: float  # the initial hash rate of the whole network
    target: int = 0  # 0 while not mining
    candidate: Block | None = None  # the block template of the current tick
    next_nonce: int = 0  # the next nonce to try, or the winning one
    nonces: int = 0  # tried in the current search
    duration: int = 0  # of the current search, in µs

    def start(self, miner: Miner) -> None:
        """Start or continue mining on the current tip."""
        if not miner.rules.sampled:
            self.stop(miner)
            self._search_nonces(miner)
        elif self.target != miner.tree.tip.next_target or miner.ctx.is_enough:
            self.stop(miner)
            self._sample_search(miner)
        else:  # keep the search, but count its hashes so far in case the miner leaves
            miner.hashes = self.hashes_done(miner)
            self.duration = miner.ctx.remaining_work("find")

    def on_reseed(self, miner: Miner) -> None:
        """Restart the search from a random nonce, so that the new seed also changes who finds the next block."""
        if self.target:
            self.stop(miner)
            self.next_nonce = 0 if miner.rules.sampled else miner.rng.below(NONCE_SPACE)
            self.start(miner)

    def hashes_done(self, miner: Miner) -> float:
        """Return the number of hashes computed so far, or the expected number if mining is sampled."""
        work = next((name for name in ("find", "tick") if name in miner.ctx.works), None)
        if work is None:
            return miner.hashes
        return miner.hashes + self._hashes_in(miner, self.duration - miner.ctx.remaining_work(work))

    def _hashes_in(self, miner: Miner, elapsed_us: int) -> float:
        """Return the number of hashes in the first `elapsed_us` of the current search."""
        if miner.rules.sampled:
            return elapsed_us * self._hashes_per_us * miner.power
        return float(elapsed_us * self.nonces // self.duration)

    def stop(self, miner: Miner) -> None:
        """Stop the current search and count its hashes."""
        miner.hashes = self.hashes_done(miner)
        self.target = 0
        miner.ctx.cancel_timer("find")
        miner.ctx.cancel_timer("tick")

    def finish(self, miner: Miner, found: bool) -> None:
        """Complete the block if the search `found` one, and start the next search."""
        miner.hashes += self._hashes_in(miner, self.duration)
        self.target = 0
        if not found:
            self._search_nonces(miner)
        elif not miner.ctx.is_enough:
            block = self.candidate or self._block_template(miner)
            nonce = chain.sampled_nonce(block.header) if miner.rules.sampled else self.next_nonce
            self.candidate = None
            miner.strategy.block_found(miner, replace(block, header=replace(block.header, nonce=nonce)))
            self.start(miner)

    def finish_with_block(self, miner: Miner) -> None:
        """Continue an unsuccessful real search until a nonce meets the target, and complete the block."""
        assert self.candidate is not None
        first = self.next_nonce
        nonce = chain.search_nonces(self.candidate.header, first, NONCE_SPACE - first)
        if nonce is not None:
            miner.hashes += nonce - first + 1
            self.next_nonce = nonce
        self.finish(miner, found=nonce is not None)

    def _sample_search(self, miner: Miner) -> None:
        """Draw the time to the next block from the exponential distribution.

        The distribution is memoryless, so a new tip with the same target needs no new draw.
        """
        target = miner.tree.tip.next_target
        rate = self._hashes_per_us * miner.power * chain.success_probability(target)
        if rate > 0.0 and not miner.ctx.is_enough:
            self._start_search_timer(miner, "find", target, miner.rng.exponential(1.0 / rate))

    def _search_nonces(self, miner: Miner) -> None:
        """Try one tick's nonces at once, and schedule the result for its virtual time within the tick."""
        rate = self._hashes_per_us * miner.power
        if rate <= 0.0 or miner.ctx.is_enough:
            return
        count = max(1, min(MAX_NONCES_PER_TICK, int(rate * miner.rules.interval / TICKS_PER_INTERVAL)))
        self.candidate = block = self._block_template(miner)
        first = self.next_nonce if self.next_nonce + count < NONCE_SPACE else 0
        nonce = chain.search_nonces(block.header, first, count)
        self.next_nonce = first + count if nonce is None else nonce
        self.nonces = count if nonce is None else nonce - first + 1
        # A real miner is many machines whose hashes finish at different times. If a few slow hashes finished in
        # lockstep, all miners would find blocks simultaneously, and a new tip would waste the interrupted hash.
        hashes = float(self.nonces)
        if count < FEW_NONCES_PER_TICK:
            product = 1.0  # −ln of a product of uniform variables is a sum of exponential ones
            for _ in range(self.nonces):
                product *= 1.0 - miner.rng.uniform()
            hashes = -ln(product)
        self._start_search_timer(miner, "tick" if nonce is None else "find", block.header.target, hashes / rate)

    def _start_search_timer(self, miner: Miner, name: str, target: int, duration_us: float) -> None:
        self.target = target
        self.duration = max(1, round(min(MAX_SEARCH_US, duration_us)))
        miner.ctx.work(name, self.duration)

    def _block_template(self, miner: Miner) -> Block:
        """Return a block template on the tip, with transfers from the mempool and nonce 0."""
        tip = miner.tree.tip
        contents = tip.height + 1, miner.id, miner.address, miner.strategy.select_transfers(miner)
        time = max(miner.ctx.now, median_high(tip.times) + 1)
        last = self.candidate
        if last is not None and (last.height, last.miner, last.reward_to, last.transfers) == contents:
            merkle_root = last.header.root  # most ticks change only the time
        else:
            merkle_root = chain.merkle_root_of(*contents)
        return Block(Header(tip.id, merkle_root, time, tip.next_target, 0), *contents)
