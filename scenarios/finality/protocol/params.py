"""The parameters of the finality scenario, and those of its hybrid side."""

from typing import Annotated

from engine.declarations.params import NetworkParams, param
from scenarios.hybrid.protocol.casper import equal_stakes
from scenarios.hybrid.protocol.params import HybridParams


class FinalityParams(NetworkParams, frozen=True, kw_only=True):
    """The parameters that all sides share."""

    f: Annotated[int, param("faulty nodes that PBFT tolerates; there are 3f+1 nodes", low=1, high=33)] = 2
    interval: Annotated[float, param("mean time between mined blocks", unit="s", low=0.1, high=3600.0)] = 10.0
    transactions: Annotated[float, param("payments per second", low=0.01, high=100.0)] = 0.2
    confirmations: Annotated[int, param("confirmations that settle a payment under proof of work", low=1, high=100)] = 6
    checkpoint_every: Annotated[int, param("blocks between checkpoints on the hybrid side", low=1, high=100)] = 2
    retain: Annotated[
        int,
        param(
            "mined blocks to keep below the last block that all nodes share, at least confirmations; 0: keep all",
            low=0,
            high=100_000,
        ),
    ] = 0

    ignored_params = ()  # every parameter affects at least one side


class MiningValidatorParams(HybridParams, frozen=True, kw_only=True):
    """Hybrid parameters in which every miner is also a validator."""

    @property
    def stakes(self) -> dict[int, int]:
        return equal_stakes(0, self.miners)
