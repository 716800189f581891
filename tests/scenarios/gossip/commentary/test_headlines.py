"""The status line of a gossip run with warnings about a peer."""

import re

import pytest

from scenarios.gossip.commentary.why.hooks import REASONS
from swarmscope import simulate


@pytest.mark.integration
@pytest.mark.parametrize(
    ("command", "until", "expected"),
    [("crash a-0[6-9],a-1*", 21, ["4"]), ("freeze a-0[6-9],a-1*", 21, ["4"]), ("leave a-05", 90, [])],
)
def test_only_running_agents_whose_distrust_has_not_expired_avoid_a_peer(command, until, expected) -> None:
    params = {"agents": 12, "fanout": 2, "update_interval": 6, "share_reputation": True}
    sim = simulate("gossip", params, 1, until, script=f"at 1s byzantine a-05 silent\nat 20s {command}")
    assert (
        re.findall(r"a-05 is avoided by (\d+)", " ".join([line.texts[0] for line in REASONS.plain_headlines(sim)]))
        == expected
    )
