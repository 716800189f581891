"""The links that a release wrote, and those that people typed for it, open the same runs."""

import json

import pytest

from app.runs.links.reader import read_link, scenario_in_link
from tests.support.paths import RELEASES

LINKS = {
    f"{path.parent.name}-{number}": link
    for path in sorted(RELEASES.glob("*/links.txt"))
    for number, link in enumerate(path.read_text(encoding="utf-8").splitlines(), 1)
}
CORRECTED = [
    *(f"774cd732-{number}" for number in (1, 21)),  # `auction` and `scaling` with faults
    *(f"d4389ff5-3.11-{number}" for number in (1, 2, 3)),  # `pow` with sums of hash power
]
"""The links that replay differently because a result was corrected, by release and line."""

TYPED = [item for path in sorted(RELEASES.glob("*/typed-links.json")) for item in json.loads(path.read_bytes()).items()]


def with_scenario(name):
    """Return the id of a link's case. It names the scenario, so that `make test-scenario` skips the other links."""
    return f"{name}-{scenario_in_link(LINKS[name])}"


@pytest.mark.integration
@pytest.mark.parametrize("name", [name for name in LINKS if name not in CORRECTED], ids=with_scenario)
def test_a_link_verifies(name, run_cli):
    assert "the replay matches" in run_cli(f"replay {LINKS[name]} --verify").out


@pytest.mark.integration
@pytest.mark.parametrize("name", CORRECTED, ids=with_scenario)
def test_a_link_of_a_corrected_protocol_opens_with_a_notice(name, run_cli):
    assert "differs from the recorded run" in run_cli(f"replay {LINKS[name]} --verify", 1).err


@pytest.mark.parametrize(("link", "values"), TYPED, ids=[link for link, _ in TYPED])
def test_a_typed_link_sets_its_values(link, values):
    session = read_link(link)
    found = {name: getattr(session, name, None) or session.params[name] for name in values}
    assert {name: str(value) for name, value in found.items()} == {name: str(value) for name, value in values.items()}
