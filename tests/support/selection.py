"""Select tests by node id, for the option `--scenario`."""

import re


def is_for_scenario(test: str, name: str) -> bool:
    """Return whether a test is in the scenario's folder, or is a generic test whose parameters name the scenario."""
    if folder := re.match(r"tests/scenarios/(\w+)/", test):
        return folder[1] == name.replace("-", "_")
    parameters = test.partition("[")[2]
    return re.search(rf"\b{re.escape(name)}\b", parameters) is not None
