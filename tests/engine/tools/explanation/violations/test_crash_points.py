"""A crash inside a handler is explained at the event that it stopped."""

import pytest

from tests.engine.tools.explanation.violations.queues import Queue, explained
from tests.support.explanations import assert_tells


@pytest.mark.integration(everywhere=True)
def test_the_stopped_event_has_what_happened_before_the_point_and_what_the_crash_erased(monkeypatch):
    def on_poll(self, sender, poll):
        if self.waiting:
            self.ctx.spawn("runner", job=self.waiting[0])
            self.ctx.crash_point("spawned")
            self.waiting.pop(0)

    monkeypatch.setattr(Queue, "on_poll", on_poll)
    sentences = explained("at 2.5s crash queue at spawned; at 4.2s restart queue")
    assert_tells(
        sentences,
        "queue receives Poll .* queue spawns runner4. Fault: queue crashes at the point “spawned”.*"
        r"restarts at 4.200s \(needed\). State of queue: waiting \[2\] → none",
        "runner4's Finish job=2 to queue is dropped because queue is down",
    )
    assert not any(text.startswith(("Fault", "Command")) for text in sentences)
