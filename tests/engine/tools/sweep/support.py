"""Sweeps whose results come from a function."""

from collections.abc import Callable
from typing import Annotated, Any, Literal

from engine.declarations.params import NetworkParams, param
from engine.tools.sweep.plan import make_plan
from engine.tools.sweep.samples import Samples, SweepMetric


class Params(NetworkParams, frozen=True, kw_only=True):
    heat: Annotated[float, param("temperature", low=0.0, high=100.0)] = 1.0
    size: Annotated[int, param("size", low=1, high=100)] = 1
    mode: Annotated[Literal["push", "pull"], param("direction")] = "push"


def sample_sweep(values: dict[str, Any], seeds: int, value: Callable[..., Any], *, theory: bool = False) -> Samples:
    """Return the samples of a sweep whose metric is `value(seed, **params)`."""
    samples = Samples(make_plan(Params, values, seeds), SweepMetric("speed"))
    for job in samples.plan.jobs():
        result = value(job.seed, **job.params)
        theory_values = {"speed": value(0.5, **job.params)} if theory else {}
        row = {
            "params": job.params,
            "seed": job.seed,
            "metrics": {"speed": result},
            "invariants": {},
            "theory": theory_values,
        }
        samples.add(row)
    return samples
