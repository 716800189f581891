"""The parameters of the proof-of-work scenario."""

import math
from collections.abc import Collection
from functools import lru_cache
from typing import Annotated, ClassVar, Literal, Self

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.ignored_params import Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.pow.protocol.chain import ConsensusRules, target_for_bits
from scenarios.pow.protocol.fork_choice import ForkChoice

CLOSE_RACE_SHARE = 0.47  # from this share, a losing double spender mines for some 2,000 blocks before it gives up
MAX_REAL_BITS = 26  # a real search takes about half a minute per block at this difficulty


class PowParams(NetworkParams, frozen=True, kw_only=True):
    """The parameters of a proof-of-work run."""

    miners: Annotated[int, param("number of miners; each is a full node", low=2, high=2_000)] = 8
    interval: Annotated[
        float, param("mean time between blocks at the initial difficulty", unit="s", low=0.001, high=1e6)
    ] = 10.0
    mining: Annotated[
        Literal["real", "sampled"],
        param(
            "real: search for nonces with SHA-256; sampled: draw each search time from its exact distribution (faster)"
        ),
    ] = "real"
    bits: Annotated[
        float,
        param(
            "initial difficulty: a block takes 2^bits hashes on average; may be fractional; "
            f"at most {MAX_REAL_BITS} with mining=real",
            low=1,
            high=40,
        ),
    ] = 12.0
    retarget: Annotated[
        int, param("blocks between difficulty adjustments; 0 keeps the difficulty constant", low=0, high=100_000)
    ] = 0
    retarget_intervals: Annotated[
        Literal["all", "minus-one"],
        param(
            "all: time all N intervals of a retarget period; minus-one: time only N−1, as Bitcoin does, "
            "which rules out retarget=1"
        ),
    ] = "all"
    blocks: Annotated[
        int, param("end the run after this many blocks, including stale ones; 0 for no limit", low=0, high=10_000_000)
    ] = 0
    relay: Annotated[
        Literal["inventory", "direct"],
        param("inventory: announce blocks to neighbours, which request them; direct: send each block to every node"),
    ] = "inventory"
    transactions: Annotated[
        float, param("transactions per second in the whole network; 0 for none", low=0.0, high=1e4)
    ] = 0.5
    hashpower: Annotated[
        Literal["equal", "zipf"],
        param("equal: all miners have the same hash power; zipf: in the ratio 1 : 1/2 : 1/3 …"),
    ] = "equal"
    attacker: Annotated[
        Literal["none", "selfish", "double-spend"],
        param("the last miner's attack. none: honest; selfish: selfish mining; double-spend: repeated double spends"),
    ] = "none"
    attacker_share: Annotated[float, param("the attacker's share of the hash power", low=0.001, high=0.999)] = 0.3
    premined: Annotated[
        int, param("private blocks that a double-spender mines before paying; the papers assume 1", low=0, high=1)
    ] = 1
    gamma: Annotated[
        float,
        param("share of the honest hash power that a selfish miner's block reaches first in a tie", low=0.0, high=1.0),
    ] = 0.0
    confirmations: Annotated[
        int, param("blocks needed to confirm a transaction, counting its own", low=1, high=1_000)
    ] = 6
    retain: Annotated[
        int,
        param(
            "blocks to keep below the last block that all nodes share, at least confirmations; 0: keep all",
            low=0,
            high=100_000,
        ),
    ] = 0

    ignored_params: ClassVar[tuple[Ignored, ...]] = (
        Ignored("topology", when={"relay": "direct"}),
        Ignored("retarget_intervals", when={"retarget": 0}),
        Ignored("attacker_share", when={"attacker": "none"}),
        Ignored("premined", unless={"attacker": "double-spend"}, commands=("double-spend", "byzantine")),
        Ignored("gamma", unless={"attacker": "selfish"}, commands=("byzantine",)),
    )

    @property
    def fork_choice(self) -> ForkChoice:
        """The rule by which a node chooses among branches."""
        return ForkChoice(self)

    @property
    def consensus_rules(self) -> ConsensusRules:
        """The rules that make a block valid."""
        return ConsensusRules(
            sampled=self.mining == "sampled",
            target=target_for_bits(self.bits),
            interval=round(self.interval * SECOND),
            retarget=self.retarget,
            minus_one=self.retarget_intervals == "minus-one",
        )

    def hash_power_of(self, number: int) -> float:
        """Return a miner's hash power as a fraction of the initial total. Miners that join later get the average."""
        count = self.miners
        share = 1.0
        if number > count:
            return 1.0 / count
        if self.attacker != "none":
            if number == count:
                return self.attacker_share
            count -= 1
            share = 1.0 - self.attacker_share
        if self.hashpower == "equal":
            return share / count
        return share / number / _harmonic_number(count)

    @property
    def retains_too_few(self) -> bool:
        """Whether pruning would discard blocks that a confirmation still needs."""
        return 0 < self.retain < self.confirmations

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Let a preset's `retain` follow `confirmations`."""
        return replace(self, retain=self.confirmations) if self.retains_too_few and "retain" not in explicit else self

    def input_warnings(self) -> tuple[str, ...]:
        warnings: tuple[str, ...] = ()
        if self.attacker == "double-spend" and self.blocks and CLOSE_RACE_SHARE <= self.attacker_share < 0.5:
            warnings += (
                f"with attacker_share={self.attacker_share:g}, a double spend can last thousands of blocks, so the "
                f"run may not end at blocks={self.blocks}",
            )
        if self.attacker == "none" or self.attacker_share < 0.5:
            return warnings
        return (
            *warnings,
            f"attacker_share={self.attacker_share:g} gives the attacker at least half of the hash power, so it can "
            "revert any block, and transactions may never be confirmed",
        )


DEFAULT_FORK_CHOICE = PowParams().fork_choice
"""The rule for texts that are written before a run exists, such as the guide and the tutorials."""


@lru_cache(maxsize=16)
def _harmonic_number(count: int) -> float:
    """Return 1 + 1/2 + … + 1/`count`. Cached, because every miner's hash power needs it."""
    return math.fsum(1.0 / rank for rank in range(1, count + 1))
