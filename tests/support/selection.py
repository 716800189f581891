"""Select the tests of one scenario for the option `--scenario`, and the cases of a test for `make test`."""

import re

import pytest


def is_for_scenario(test: str, name: str) -> bool:
    """Return whether a test is in the scenario's folder, or is a generic test whose parameters name the scenario."""
    if folder := re.match(r"tests/scenarios/(\w+)/", test):
        return folder[1] == name.replace("-", "_")
    parameters = test.partition("[")[2]
    return re.search(rf"\b{re.escape(name)}\b", parameters) is not None


def quick_if(is_kept: bool) -> tuple[pytest.MarkDecorator, ...]:
    """Return the marks of a case that `make test` runs only if it `is_kept`. The release checks run it either way."""
    return () if is_kept else (pytest.mark.integration(everywhere=True),)
