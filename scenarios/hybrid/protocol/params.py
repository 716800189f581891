"""The parameters of the hybrid scenario, in addition to those of proof of work."""

from typing import Annotated, Literal

from engine.declarations.ignored_params import Ignored
from engine.declarations.params import param
from scenarios.hybrid.protocol.casper import equal_stakes
from scenarios.hybrid.protocol.fork_choice import CheckpointFirst
from scenarios.pow.protocol.confirmations import blocks_to_confirm
from scenarios.pow.protocol.fork_choice import ForkChoice
from scenarios.pow.protocol.params import PowParams


class HybridParams(PowParams, frozen=True, kw_only=True):
    """The parameters of a hybrid run."""

    mode: Annotated[
        Literal["gadget", "committee"],
        param("gadget: validators finalize checkpoints with Casper FFG; committee: recent miners run PBFT"),
    ] = "gadget"
    miners: Annotated[int, param("number of miners", low=2, high=2_000)] = 4
    validators: Annotated[int, param("gadget: number of validators, with equal stakes", low=1, high=1_000)] = 4
    checkpoint_every: Annotated[int, param("epoch length: blocks between checkpoints", low=1, high=10_000)] = 3
    window: Annotated[int, param("committee: number of seats, one per recent block", low=4, high=400)] = 4

    ignored_params = (
        *PowParams.ignored_params,
        Ignored("validators", unless={"mode": "gadget"}),
        Ignored("retain", unless={"mode": "gadget"}),
        Ignored("window", unless={"mode": "committee"}),
    )

    @property
    def fork_choice(self) -> ForkChoice:
        """The rule of proof of work, after the justified checkpoint."""
        return CheckpointFirst(self)

    @property
    def retains_too_few(self) -> bool:
        return self.mode == "gadget" and super().retains_too_few  # with a committee, nothing is pruned

    @property
    def stakes(self) -> dict[int, int]:
        """The deposit of each validator by agent id. Validators' ids follow the miners'."""
        return equal_stakes(self.miners, self.validators if self.mode == "gadget" else 0)

    @property
    def tolerated_validators(self) -> int:
        """The largest number of validators with less than a third of the stake."""
        return max(0, len(self.stakes) - 1) // 3

    @property
    def tolerated_miners(self) -> int:
        """The number of Byzantine miners tolerated: 0 with a committee, where one can win a third of the seats."""
        return self.miners // 2 if self.mode == "gadget" else 0

    @property
    def min_finality_lag(self) -> int:
        """The minimum number of blocks after a checkpoint before it can be finalized."""
        return self.checkpoint_every if self.mode == "gadget" else blocks_to_confirm(self.confirmations)
