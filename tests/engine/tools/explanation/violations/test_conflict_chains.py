"""The causes of a violation pass through spawned agents, and include the earlier changes of its subject."""

import pytest

from tests.engine.tools.explanation.violations.queues import explained
from tests.support.explanations import assert_tells


@pytest.mark.integration
def test_a_violation_of_a_spawned_agent_leads_back_to_the_spawn_and_to_the_earlier_changes_of_its_job():
    assert_tells(
        explained("", "runs-once", 8, bug="adds-twice"),
        r"queue receives Poll .*jobs\[1\] \(status queued → running.* queue spawns runner3",
        "timer “run” of runner3 expires. runner3: ran job=1",
        r"timer “store 1” of queue expires.*jobs\[1\] \(status done → queued",
        "queue receives Poll .* queue spawns runner6",
        "timer “run” of runner6 expires. runner6: ran job=1",
    )
