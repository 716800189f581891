"""The parameters of a run that watches Redis Streams."""

from typing import Annotated

from engine.declarations.params import param
from scenarios.real_programs.observed import ObservedParams


class RedisParams(ObservedParams, frozen=True, kw_only=True):
    server: Annotated[str, param("the server's address, without credentials")] = ""
    workers: Annotated[int, param("number of worker processes that Swarmscope starts", low=0, high=100)] = 0
    stuck_after: Annotated[
        float, param("time after its delivery at which a pending entry is stuck", unit="s", low=0.001, high=86_400)
    ] = 10.0

    @property
    def worker_names(self) -> list[str]:
        return [f"w{number}" for number in range(1, self.workers + 1)]
