"""PBFT as a component of another protocol: a short-lived group of any size that only orders requests."""

from typing import Any

from engine.protocols.authentication import Authenticated
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.protocol.rules import tolerated_faults

MAX_BATCH_SIZE = 64


class EmbeddedParams(PbftParams, frozen=True, kw_only=True):
    """The parameters of a group that may have one or two replicas more than 3f+1."""

    size: int = 4

    @property
    def replicas(self) -> int:
        return self.size


def embedded_params(size: int, *, timeout: float, latency: float) -> EmbeddedParams:
    """Return the parameters for a group of `size` replicas. `timeout` and `latency` are in seconds.

    A slow network lengthens the timeout. The group takes no checkpoints, so there is no state transfer
    and every replica executes every batch.
    """
    f = tolerated_faults(size)
    group = EmbeddedParams(
        size=size, f=f, checkpoint_interval=0, batch=MAX_BATCH_SIZE, timeout=timeout, latency=latency
    )
    return group.with_safe_timeout()


class EmbeddedReplica(Replica):
    """A replica that runs as a guest of another agent. Its host reads the ordered batches from `chain`."""

    def on_message(self, sender: int, message: Any) -> None:
        if isinstance(message, Authenticated):  # a host forwards any payload
            super().on_message(sender, message)

    def send_reply(self, client: int) -> None:
        """Send nothing, because the host decides the outcome of a request."""
