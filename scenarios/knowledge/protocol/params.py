"""The parameters of the knowledge scenario."""

import re
from typing import Annotated, Literal

from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.knowledge.protocol.datasets import BUILT_IN, dataset_excerpt

_TRUST_HELP = "trust in a1, a2 and so on, from 0 to 1; the last value applies to all later agents"
_JOINS_HELP = "what extends a chain of facts. known: any known fact; stated: only a single link"
_SHARE = re.compile(r"0|0?\.[0-9]+|1(?:\.0+)?")


class KnowledgeParams(NetworkParams, frozen=True, kw_only=True):
    """The agents, their facts, and how they gossip and reason."""

    agents: Annotated[int, param("number of agents", low=2, high=1000)] = 6
    dataset: Annotated[str, param(f"the initial facts: {', '.join(BUILT_IN)} or a Turtle file")] = "workshop"
    rate: Annotated[
        float, param("generated assertions and retractions per second, in total; 0: none", low=0.0, high=1000.0)
    ] = 0.5
    duration: Annotated[
        float, param("time for which facts are generated; 0: no limit", unit="s", low=0.0, high=86_400.0)
    ] = 20.0
    trust: Annotated[str, param(_TRUST_HELP)] = "0.9,0.8,0.7,0.6,0.5"
    interval: Annotated[float, param("time between an agent's gossip exchanges", unit="s", low=0.01, high=3600.0)] = (
        0.25
    )
    joins: Annotated[Literal["known", "stated"], param(_JOINS_HELP)] = "known"

    ignored_params = (Ignored("duration", when={"rate": 0.0}, hint="no facts are generated"),)

    def file_parameters(self) -> tuple[str, ...]:
        return () if self.dataset in BUILT_IN else ("dataset",)

    def input_excerpts(self) -> dict[str, str]:
        """Return what the run uses of each input. See `scenarios.inputs.excerpts`."""
        excerpt = None if self.dataset in BUILT_IN else dataset_excerpt(self.dataset)
        return {} if excerpt is None else {"dataset": excerpt}

    def trust_values(self) -> tuple[float, ...]:
        """Return the numbers in `trust`. Raises ParameterError."""
        words = re.findall(r"[^\s,;]+", self.trust)
        if not words or not all(map(_SHARE.fullmatch, words)):
            raise ParameterError(
                f"trust={abbreviate(self.trust)} is invalid: give numbers from 0 to 1 for a1, a2 and so on, "
                "as in 0.9,0.5"
            )
        return tuple(map(float, words))
