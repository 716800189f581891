"""The seed as a parameter, so that forms and searches read it like any other number."""

from engine.base.numbers import MAX_SEED
from engine.declarations.params import ParamSpec

SEED = ParamSpec(
    name="seed",
    type="integer",
    default="",
    help="seed of all random choices; leave it empty for a new seed in each run",
    low=0,
    high=MAX_SEED,
)
