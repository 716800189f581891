"""How many replicas each step of PBFT needs, and which replica is the primary (Castro & Liskov 1999, §4).

The agents decide by these rules, and every view and sentence takes its numbers and formulas from here.
"""

from collections.abc import Mapping
from functools import cache

from msgspec import Struct


class Threshold(Struct, frozen=True):
    """A number of replicas in terms of f, the number that may be faulty. Its text is the formula, such as `2f+1`."""

    times_f: int
    plus: int

    def size(self, f: int) -> int:
        """Return the number of replicas."""
        return self.times_f * f + self.plus

    def __str__(self) -> str:
        multiple = "f" if self.times_f == 1 else f"{self.times_f}f"
        return f"{multiple}{self.plus:+}" if self.plus else multiple


GROUP = Threshold(3, 1)

# Any two of these quorums share a correct replica.
PREPARE = Threshold(2, 1)  # matching votes that make a batch prepared; the pre-prepare is the primary's (§4.2)
COMMIT = Threshold(2, 1)  # matching commits that make a prepared batch committed-local (§4.2)
CHECKPOINT = Threshold(2, 1)  # matching checkpoint messages that make a checkpoint stable (§4.3)
VIEW_CHANGE = Threshold(2, 1)  # view-changes from which a primary starts its view (§4.4)

# Each of these includes a correct replica.
REPLY = Threshold(1, 1)  # matching replies with which a client accepts a result (§4.1)
JOIN = Threshold(1, 1)  # view-changes that make a replica join in, without a timeout (§4.5.2)
REPORT = Threshold(1, 1)  # matching reports with which a batch, a state or a view counts as real

PREPARE_MESSAGES = Threshold(PREPARE.times_f, PREPARE.plus - 1)  # without the pre-prepare


class Quorums(Struct, frozen=True):
    """The size of each threshold in a group of `replicas`."""

    replicas: int
    prepare: int
    commit: int
    checkpoint: int
    view_change: int
    reply: int
    join: int
    report: int

    @property
    def request(self) -> int:
        """The replicas that must take part for a request to execute."""
        return max(self.prepare, self.commit)

    @property
    def overlap(self) -> int:
        """The fewest replicas that the quorums of two requests share. If all are Byzantine, both can execute."""
        return 2 * self.request - self.replicas

    def in_phase(self, *, is_prepared: bool) -> int:
        """Return the votes that a batch needs in its present phase."""
        return self.commit if is_prepared else self.prepare

    def describe_rounds(self, *, with_view_change: bool = False) -> str:
        """Return the votes that each round needs, as `describe_sizes` does."""
        view_change = {"view change": self.view_change} if with_view_change else {}
        return describe_sizes({"prepare": self.prepare, "commit": self.commit, **view_change})


@cache
def quorums_of(f: int, replicas: int) -> Quorums:
    """Return the thresholds of a group. If it is larger than it must be, its quorums grow and keep their overlap."""
    extra = (replicas - GROUP.size(f) + 1) // 2
    return Quorums(
        replicas,
        prepare=PREPARE.size(f) + extra,
        commit=COMMIT.size(f) + extra,
        checkpoint=CHECKPOINT.size(f) + extra,
        view_change=VIEW_CHANGE.size(f) + extra,
        reply=REPLY.size(f),
        join=JOIN.size(f),
        report=REPORT.size(f),
    )


def tolerated_faults(replicas: int) -> int:
    """Return the largest f for a group of `replicas`."""
    return (replicas - GROUP.plus) // GROUP.times_f


def describe_sizes(sizes: Mapping[str, int | Threshold]) -> str:
    """Return the size that all the named steps share, or else each one's, as in `3 (prepare) or 4 (commit)`."""
    if len(set(sizes.values())) == 1:
        return str(next(iter(sizes.values())))
    return " or ".join([f"{size} ({step})" for step, size in sizes.items()])


ROUNDS = describe_sizes({"prepare": PREPARE, "commit": COMMIT})

# The primary

PRIMARY_RULE = "The replicas take turns as primary."
PRIMARY = "v mod n"


def primary_of(view: int, replicas: int) -> int:
    """Return the id of the primary of `view`."""
    return view % replicas
