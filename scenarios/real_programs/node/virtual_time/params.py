"""The parameters of a test in virtual time."""

from typing import Annotated

from engine.declarations.params import param
from scenarios.real_programs.node.params import LATEST_REVISION, NodeParams

FIRST_REVISION = 2  # that had virtual time


class VirtualTimeParams(NodeParams, frozen=True, kw_only=True, cache_hash=True):
    init_timeout: Annotated[float, param("time for a node to answer init", unit="s", low=0, high=86_400)] = 10.0
    revision: Annotated[int, param("the rules of clients and network", low=FIRST_REVISION, high=LATEST_REVISION)] = (
        FIRST_REVISION
    )
