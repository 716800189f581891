"""The parameter `scale`, which multiplies every time of a protocol: its timers, workload, latency and horizon."""

from typing import Annotated

import msgspec

from swarmscope import SECOND, NetworkParams, Scenario, param

Latency = Annotated[float, param("median delay of a link", unit="s", low=0, high=3600)]


class ScaledParams(NetworkParams, frozen=True, kw_only=True):
    scale: Annotated[float, param("factor for all times", low=0.01, high=100)] = 1.0

    def with_derived_defaults(self, explicit):
        """Scale the default latency. A latency that the user sets is not scaled."""
        return self if "latency" in explicit else msgspec.structs.replace(self, latency=self.latency * self.scale)

    def scaled(self, seconds):
        """Return `seconds` times the scale, in µs."""
        return round(seconds * self.scale * SECOND)


class ScaledScenario(Scenario):
    """A scenario whose `horizon` is multiplied by the scale."""

    def __init__(self, params=None):
        super().__init__(params)
        self.horizon = type(self).horizon * self.params.scale
