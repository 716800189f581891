"""The latest change of a chain's hash power, measured from the level that the run had just before it."""

from __future__ import annotations

from msgspec import Struct

from app.runs.control_run.harm import PairedReading


class HashPowerStep(Struct, frozen=True):
    """The hash power `before` and `after` a change, as multiples of the control's.

    Changes in one direction add up to one step, unless a new chart has started between them.
    """

    before: float = 1.0
    after: float = 1.0
    is_complete: bool = False
    """Whether it belongs to an earlier chart, so that the next change starts another step."""

    @property
    def change(self) -> float:
        """The fraction by which the hash power has risen. It is negative for a fall."""
        return self.after / self.before - 1

    def continued(self, last: PairedReading, reading: PairedReading) -> HashPowerStep:
        """Return the step at `reading`, which follows `last`. A return towards the level `before` is not a new step."""
        old, new = last.relative_hash_power, reading.relative_hash_power
        if new == old:
            return self
        if last.normal.hash_power != reading.normal.hash_power:  # a miner has joined both runs
            return HashPowerStep(1.0, new)
        if self.is_complete:
            return HashPowerStep(old or 1.0, new)
        if min(self.before, self.after) <= new <= max(self.before, self.after):
            return self
        has_turned = (new - self.before) * (self.after - self.before) < 0
        return HashPowerStep((old or 1.0) if has_turned else self.before, new)
