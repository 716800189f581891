"""Shamir's secret sharing (1979) over a prime field, with error correction by the Berlekamp–Welch algorithm.

The secret is the value at 0 of a polynomial of degree t, and a party's share is the value at its own x. Any t shares
fit every secret equally well, and t + 1 shares determine it.
"""

from collections.abc import Mapping, Sequence

from engine.base.streams import Stream

PRIME = (1 << 31) - 1

Points = Mapping[int, int]
"""Shares, by x."""


def evaluate(coefficients: Sequence[int], x: int, prime: int = PRIME) -> int:
    """Return the value at `x` of a polynomial whose constant coefficient comes first."""
    value = 0
    for coefficient in reversed(coefficients):
        value = (value * x + coefficient) % prime
    return value


def share(secret: int, threshold: int, parties: int, rng: Stream, prime: int = PRIME) -> dict[int, int]:
    """Return shares of `secret` for x = 1 to `parties`. Any `threshold` of them reveal nothing."""
    coefficients = [secret, *[rng.below(prime) for _ in range(threshold)]]
    return {x: evaluate(coefficients, x, prime) for x in range(1, parties + 1)}


def interpolate(points: Points, at: int = 0, prime: int = PRIME) -> int:
    """Return the value `at` some x of the polynomial of lowest degree through `points` (Lagrange's formula)."""
    value = 0
    for x, y in points.items():
        numerator = denominator = 1
        for other in points:
            if other != x:
                numerator = numerator * (at - other) % prime
                denominator = denominator * (x - other) % prime
        value += y * numerator * pow(denominator, -1, prime)
    return value % prime


def decode(points: Points, threshold: int, prime: int = PRIME) -> int | None:
    """Return the secret if 2t + 1 of `points` lie on one polynomial of degree t, the `threshold`; otherwise None.

    With at most t false shares, t + 1 of those points are true, so the result is correct. 3t + 1 points always suffice.
    """
    errors = min(threshold, len(points) - 2 * threshold - 1)
    if errors < 0:
        return None
    # Find Q of degree t + errors, and a monic E of degree `errors`, with Q(x) = y·E(x). E is 0 at each false share.
    rows = [
        [pow(x, power, prime) for power in range(threshold + errors + 1)]
        + [-y * pow(x, power, prime) % prime for power in range(errors)]
        + [y * pow(x, errors, prime) % prime]
        for x, y in points.items()
    ]
    solution = _solve(rows, prime)
    if solution is None:
        return None
    locator = [*solution[threshold + errors + 1 :], 1]
    true_points = {x: y for x, y in points.items() if evaluate(locator, x, prime)}
    basis = dict(list(true_points.items())[: threshold + 1])
    if any(interpolate(basis, x, prime) != y % prime for x, y in true_points.items()):
        return None
    return interpolate(basis, 0, prime)


def _solve(rows: list[list[int]], prime: int) -> list[int] | None:
    """Return a solution of the augmented matrix `rows`, or None. Gauss–Jordan elimination modifies the matrix."""
    unknowns = len(rows[0]) - 1
    pivots: list[int] = []
    for column in range(unknowns):
        rank = len(pivots)
        found = next((index for index in range(rank, len(rows)) if rows[index][column]), None)
        if found is None:
            continue
        rows[rank], rows[found] = rows[found], rows[rank]
        inverse = pow(rows[rank][column], -1, prime)
        pivot = rows[rank] = [value * inverse % prime for value in rows[rank]]
        for index, row in enumerate(rows):
            if index != rank and row[column]:
                rows[index] = [(value - row[column] * other) % prime for value, other in zip(row, pivot, strict=True)]
        pivots.append(column)
    if any(row[-1] for row in rows[len(pivots) :]):
        return None
    values = {column: row[-1] for column, row in zip(pivots, rows, strict=False)}
    return [values.get(column, 0) for column in range(unknowns)]
