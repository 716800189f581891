"""Logarithm, exponential, power and normal quantile that round the same on every machine.

The C library's log, exp and pow may differ in the last bit from one platform to the next, and one microsecond of
difference would make two runs with the same seed diverge.
"""

import math
from decimal import ROUND_HALF_EVEN, Context, Decimal, DivisionByZero, InvalidOperation, Overflow, localcontext
from functools import lru_cache

DECIMALS = Context(50, ROUND_HALF_EVEN, -999_999, 999_999, 1, 0, [], [InvalidOperation, DivisionByZero, Overflow])
"""The context for all decimal arithmetic. It takes nothing from the program's own context or from `DefaultContext`."""
_SQRT_HALF = 0.7071067811865476
_LN2_HIGH = 0.6931471803691238  # 33 significant bits: exact when multiplied by an exponent
_LN2_LOW = 1.9082149292705877e-10
_ATANH_COEFFICIENTS = tuple(1.0 / denominator for denominator in range(21, 0, -2))

# The coefficients of Acklam's rational approximations, highest power first.
_TAIL_NUMERATOR = (
    -7.784894002430293e-03,
    -3.223964580411365e-01,
    -2.400758277161838,
    -2.549732539343734,
    4.374664141464968,
    2.938163982698783,
)
_TAIL_DENOMINATOR = (7.784695709041462e-03, 3.224671290700398e-01, 2.445134137142996, 3.754408661907416, 1.0)
_CENTRE_NUMERATOR = (
    -3.969683028665376e01,
    2.209460984245205e02,
    -2.759285104469687e02,
    1.383577518672690e02,
    -3.066479806614716e01,
    2.506628277459239,
)
_CENTRE_DENOMINATOR = (
    -5.447609879822406e01,
    1.615858368580409e02,
    -1.556989798598866e02,
    6.680131188771972e01,
    -1.328068155288572e01,
    1.0,
)


def ln(x: float) -> float:
    """Return the natural logarithm of `x` > 0, within 3 units in the last place (series of atanh)."""
    mantissa, exponent = math.frexp(x)
    if mantissa < _SQRT_HALF:
        mantissa *= 2.0
        exponent -= 1
    s = (mantissa - 1.0) / (mantissa + 1.0)
    square = s * s
    total = 0.0
    for coefficient in _ATANH_COEFFICIENTS:
        total = total * square + coefficient
    return exponent * _LN2_HIGH + (2.0 * s * total + exponent * _LN2_LOW)


def exp(x: float) -> float:
    """Return e^`x` for |x| ≤ 700, within 2 units in the last place (Taylor series after range reduction)."""
    n = round(x / (_LN2_HIGH + _LN2_LOW))
    r = (x - n * _LN2_HIGH) - n * _LN2_LOW
    total = 1.0
    for k in range(18, 0, -1):
        total = 1.0 + total * r / k
    return math.ldexp(total, n)


@lru_cache(maxsize=256)  # a backoff asks for the same few powers for every message
def power(base: float, exponent: float) -> float:
    """Return `base` ≥ 0 to the power of `exponent`. The operator `**` calls the C library for floats.

    It rounds only once, from 50 decimal digits, so it nearly always equals the result of a good C library.
    """
    with localcontext(DECIMALS) as context:
        return float(context.power(Decimal(base), Decimal(exponent))) if exponent else 1.0


def normal_quantile(p: float) -> float:
    """Return the standard normal quantile of 0 < `p` < 1, with a relative error below 1.2e-9 (P. J. Acklam, 2003)."""
    if p > 0.5:
        return -normal_quantile(1.0 - p)
    if p < 0.02425:
        q = math.sqrt(-2.0 * ln(p))
        return _polynomial(_TAIL_NUMERATOR, q) / _polynomial(_TAIL_DENOMINATOR, q)
    q = p - 0.5
    r = q * q
    return _polynomial(_CENTRE_NUMERATOR, r) * q / _polynomial(_CENTRE_DENOMINATOR, r)


def _polynomial(coefficients: tuple[float, ...], x: float) -> float:
    """Evaluate a polynomial at `x` by Horner's rule."""
    total = 0.0
    for coefficient in coefficients:
        total = total * x + coefficient
    return total
