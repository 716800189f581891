"""Each fault at an event has the effect and the length that it describes."""

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import TIME
from engine.tools.hunt.event_faults import EventFaults, Outages, next_event
from engine.tools.hunt.schedule import as_command
from scenarios.launch import launch
from tests.engine.tools.hunt.support import TIMEOUT, Bank
from tests.support.paths import ROOT

OUTAGES = Outages(40 * MILLISECOND, 400 * MILLISECOND)


def inject(sim, action, index=0):
    fault = list(EventFaults([action], OUTAGES).before_next_event(sim))[index]
    for command in fault.commands:
        sim.schedule(as_command(type(sim.scenario), command))
    return fault


def test_a_delayed_message_arrives_just_after_the_receivers_timeout():
    sim = launch(Bank, {}, 0)
    sim.run(events=3)
    inject(sim, "delay")
    sim.run_to(TIMEOUT)
    assert sim.agents[0].receipts == 0 and sim.messages["sent"] == 3
    sim.run_to(TIMEOUT + 1)
    assert sim.agents[0].receipts == 1


def test_a_delay_ignores_the_overdue_timers_of_a_frozen_receiver():
    sim = launch(Bank, {}, 0, "at 1ms freeze *\nat 1s thaw server")
    sim.run_to(1_000 * MILLISECOND)
    due = next_event(sim)[TIME]
    assert inject(sim, "delay").end == due + OUTAGES.long


@pytest.mark.parametrize("earlier_end", [None, 50 * MILLISECOND, 900 * MILLISECOND])
def test_an_isolation_and_an_earlier_partition_each_keep_their_length(earlier_end):
    script = "partition db-3 | db-4" + (f"\nat {earlier_end}us heal" if earlier_end else "")
    sim = launch(ROOT / "docs/examples/two_phase_commit.py", {}, 0, script)
    sim.run(events=6)
    end = inject(sim, "isolate", 1).end  # of the coordinator, with the long outage
    for time in (50 * MILLISECOND, end - 1, end, 900 * MILLISECOND):
        sim.run_to(time)
        assert sim.network.blocks(0, 1) == (time < end)
        assert sim.network.blocks(3, 4) == (earlier_end is None or time < earlier_end)
