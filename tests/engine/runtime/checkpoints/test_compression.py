"""Compression against a base keeps only the differences, however large the base is."""

from random import Random

import pytest

from engine.runtime.checkpoints.compression import compress, decompress


@pytest.mark.parametrize("size", [2_000, 200_000, 5_000_000])
def test_a_delta_is_a_small_part_of_incompressible_data(size):
    base = Random(0).randbytes(size)
    data = base[: size // 2] + b"changed" + base[size // 2 :]
    delta = compress(data, base)
    assert len(delta) < size / 20
    assert decompress(delta, base) == data
