"""A hunt warns about the user's parameters, and not about the variants that it chooses itself."""

import pytest

from app.runs.hunts.input_warnings import _parameter_warnings
from scenarios.registry import find


@pytest.mark.parametrize(("name", "params"), [("auction", {"rule": "english"}), ("scaling", {"policy": "budget"})])
def test_only_a_value_that_the_user_chose_gets_a_warning(name, params):
    assert _parameter_warnings(find(name), params)
    assert _parameter_warnings(find(name), {}) == []
