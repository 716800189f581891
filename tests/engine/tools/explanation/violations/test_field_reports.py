"""Sentences that are true but would mislead, in the protocols of the field reports. `hunt` found the scripts."""

import pytest

from tests.bugs.field_reports import PROTOCOLS
from tests.support.explanations import assert_tells, checked_report, played

pytestmark = pytest.mark.integration


def explained(label, invariant, script, seconds):
    protocol, bug = label.split(":")
    history = played(PROTOCOLS[protocol], {"bug": bug}, 0, script.replace("; ", "\n"), seconds)
    report = checked_report(history, invariant)
    return [*[text for _, text in report.summary], report.remark]


def test_an_earlier_message_that_was_dropped_is_not_called_late():
    script = "at 15s drop pubrel sensor > broker; at 20.13s drop pubcomp broker > sensor"
    sentences = explained("mqtt:publishes-again", "exactly-once", script, 26)
    assert_tells(sentences, r".*Pubcomp packet_id=6 .*, sent earlier, is dropped")
    assert not any("has not arrived" in text for text in sentences)


def test_a_reading_is_not_looked_up_among_the_connections():
    sentences = explained("mqtt:old-keep-alive", "all-complete", "at 2.1s drop ping subscriber > broker", 30)
    assert_tells(sentences, r"Final state of broker .*readings \[4: 4")
    assert not any("has no entry" in text for text in sentences)


def test_a_lost_timer_that_is_set_later_is_not_blamed_on_the_restart():
    script = "at 7s crash collector; at 7.000001s restart *"
    sentences = explained("image-registry:restores-read-only", "all-pushed", script, 30)
    assert_tells(sentences, r"Fault: crash collector, with an immediate restart.* loses timer “sweep”(\.|$)")
