"""The parameters of the generals scenario, and the bounds that the paper derives from them."""

from math import perm
from typing import Annotated, Literal

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import ParameterError
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from engine.runtime.topology.latency import from_model, quantiles
from scenarios.generals.protocol.messages import Order

MAX_MESSAGES = 1_000_000  # per campaign; nearly all of them are in flight at once
MAX_SIGNED_STEPS = 100_000_000  # in every round of SM, each general examines the messages of all others
Strategy = Literal["random", "flip", "split", "silent", "ambush"]


class GeneralsParams(NetworkParams, frozen=True, kw_only=True):
    """The number of generals, the algorithm and the traitors."""

    generals: Annotated[
        int,
        param(
            f"number of generals, including the commander g0; with algorithm=om, at most {MAX_MESSAGES:,} messages",
            low=2,
            high=1_000,
        ),
    ] = 7
    m: Annotated[int, param("number of traitors that the algorithm is set up to tolerate", low=0, high=1_000)] = 2
    traitors: Annotated[
        int, param("actual number of traitors among the generals; the seed selects them", low=0, high=1_000)
    ] = 1
    algorithm: Annotated[Literal["om", "sm"], param("om: oral messages; sm: signed messages")] = "om"
    strategy: Annotated[
        Strategy,
        param(
            "what traitors send. random: a random order; flip: the opposite order; split: different orders to odd "
            "and even generals; silent: nothing; ambush: a retreat to one lieutenant in the last round"
        ),
    ] = "random"
    order: Annotated[Order, param("the commander's order: attack or retreat")] = "attack"
    commander: Annotated[
        Literal["any", "loyal", "traitor"],
        param("any: the commander may be a traitor; loyal: it never is; traitor: it always is"),
    ] = "any"
    order_interval: Annotated[
        float, param("time between orders, which alternate; 0: a single order", unit="s", low=0.0, high=3600.0)
    ] = 0.0
    topology: Annotated[str, param("links in the drawing only; every general can reach every other")] = "mesh"

    ignored_params = (UNUSED_TOPOLOGY, Ignored("strategy", when={"traitors": 0}))

    @property
    def round_length(self) -> int:
        """The length of a round in µs. It exceeds every delay, so a missing message is detectable (§6, A3)."""
        slowest = quantiles(from_model(self.latency_model, round(self.latency * SECOND)))[-1]
        return (slowest * 4 // 3 // MILLISECOND + 1) * MILLISECOND

    @property
    def tolerated_traitors(self) -> int:
        """The number of traitors for which IC1 and IC2 are proven (theorems 1 and 2)."""
        return self.m if self.algorithm == "sm" or self.generals > 3 * self.m else 0

    @property
    def spare(self) -> int:
        """The number of further traitors that would bring the total to m."""
        return max(0, self.m - self.traitors)

    @property
    def message_count(self) -> int:
        """The number of messages if all generals are loyal: (n−1)(n−2)…(n−k) in round k. SM stops after round 2."""
        rounds = self.m + 1 if self.algorithm == "om" else min(self.m + 1, 2)
        return sum(perm(self.generals - 1, k) for k in range(1, rounds + 1))

    def check(self) -> None:
        """Raise ParameterError if the number of traitors is impossible or the run would be too large."""
        fewest = int(self.commander == "traitor")
        most = self.generals - (self.commander == "loyal")
        if not fewest <= self.traitors <= most:
            setting = f"generals={self.generals} and commander={self.commander}"
            raise ParameterError(f"traitors={self.traitors} is out of range: with {setting}, use {fewest} to {most}")
        if self.message_count > MAX_MESSAGES:
            raise ParameterError(
                f"OM({self.m}) with {self.generals} generals needs more than {MAX_MESSAGES:,} messages; "
                "use fewer generals, a smaller m, or algorithm=sm"
            )
        max_m = MAX_SIGNED_STEPS // self.generals**2 - 1
        if self.algorithm == "sm" and self.m > max_m:
            raise ParameterError(
                f"SM({self.m}) with {self.generals} generals is too large to simulate; "
                f"use m={max_m} or less, or fewer generals"
            )
