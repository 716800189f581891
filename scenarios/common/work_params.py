"""The parameters that central scheduling and the hierarchy share, and the timeouts that follow from them."""

from typing import Annotated

from engine.base.duration import SECOND
from engine.declarations.params import param
from scenarios.common.tasks import TaskParams

TOLERATED_HEARTBEATS = 3  # an agent that misses more heartbeats in a row is declared dead


class WorkParams(TaskParams, frozen=True, kw_only=True):
    """A task file and a heartbeat interval.

    Timeouts are counted in heartbeat intervals instead of clock time. An agent that was frozen therefore does not
    declare all others dead when it resumes.
    """

    heartbeat: Annotated[
        float, param("time between heartbeats; three may be missed in a row", unit="s", low=0.01, high=3600.0)
    ] = 1.0

    @property
    def heartbeat_us(self) -> int:
        """The heartbeat interval in µs."""
        return round(self.heartbeat * SECOND)

    @property
    def round_trip_us(self) -> int:
        """The median round-trip time in µs."""
        return 2 * round(self.latency * SECOND)

    @property
    def resend_after(self) -> int:
        """The heartbeat intervals after which an unconfirmed message counts as lost. They cover two round trips."""
        return 2 + 2 * self.round_trip_us // self.heartbeat_us

    @property
    def max_missed(self) -> int:
        """The heartbeat intervals for which an agent may be silent."""
        return TOLERATED_HEARTBEATS + 2 * self.round_trip_us // self.heartbeat_us
