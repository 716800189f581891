"""The links that a release wrote, and those that people typed for it, open the same runs."""

import json

import pytest

from app.runs.links.reader import read_link
from tests.support.paths import RELEASES

LINKS = [
    pytest.param(link, id=f"{path.parent.name}-{number}")
    for path in sorted(RELEASES.glob("*/links.txt"))
    for number, link in enumerate(path.read_text(encoding="utf-8").splitlines(), 1)
]
TYPED = [item for path in sorted(RELEASES.glob("*/typed-links.json")) for item in json.loads(path.read_bytes()).items()]


@pytest.mark.integration
@pytest.mark.parametrize("link", LINKS)
def test_a_link_verifies(link, run_cli):
    assert "the replay matches" in run_cli(f"replay {link} --verify").out


@pytest.mark.parametrize(("link", "values"), TYPED, ids=[link for link, _ in TYPED])
def test_a_typed_link_sets_its_values(link, values):
    session = read_link(link)
    found = {name: getattr(session, name, None) or session.params[name] for name in values}
    assert {name: str(value) for name, value in found.items()} == {name: str(value) for name, value in values.items()}
