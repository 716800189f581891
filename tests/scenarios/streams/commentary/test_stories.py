"""The story of an evicted consumer agrees with the offsets and the trace."""

import re

import pytest

from engine.runtime.events import MESSAGE
from scenarios.streams.protocol.messages import Assignment
from scenarios.streams.queries import accounting, cluster, counters
from tests.support.first_story import SEEDS, drawn, first_story, notes_of
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay


@pytest.mark.parametrize("seed", SEEDS)
def test_another_consumer_resumes_at_the_committed_offset(seed):
    sim, stops = first_story("streams", seed)
    partition = next(stops).brief.split()[0]
    start, crashed = sim.now, sim.ids["c-01"]
    owned = list(cluster.coordinator(sim).group.members[crashed].assigned)
    assert partition in owned and len(owned) > 1
    assert any(line.startswith(f"[{partition}] ✕ c-01") for line in drawn(sim))

    assert "c-01 was evicted" in next(stops).brief
    assert [note.data.consumer for note in notes_of(sim, "evicted", start)] == [crashed]

    stop = next(stops)
    messages = [event[MESSAGE] for event in sim.trace.ring]
    offset = [
        one.offsets[partition].offset for one in messages if isinstance(one, Assignment) and partition in one.offsets
    ][-1]
    owner, lag = cluster.owners(sim)[partition], cluster.lag_of(sim, partition)
    assert stop.brief == f"{owner.name} took over {partition} at the committed offset {offset}."
    waiting = [record.id for _, record in cluster.leader_log(sim, partition).records(offset, offset + lag)]
    ends = {one: cluster.leader_log(sim, one).end.offset for one in owned}

    stop = next(stops)
    assert lag > 0 and all(accounting.has_reached(sim, record, "answered") for record in waiting)
    assert all(cluster.coordinator(sim).offsets.positions[one].offset >= end for one, end in ends.items())
    assert all(one in stop.text for one in owned)
    assert stop.tone == "good"
    assert sim.lifecycle.is_down(crashed)
    assert len(list(stops)) == 1  # the restart


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "params"),
    [("at 2s crash b-1", {}), ("at 1s crash coordinator;at 2s crash c-01", {}), ("at 2s crash c-01", {"consumers": 1})],
)
def test_no_takeover_is_told_if_none_can_come(script, params):
    assert not list(responses_to("streams", script, 3, **params)[1])


@pytest.mark.integration
@pytest.mark.parametrize(
    "fault",
    [
        "freeze c-01",
        "partition c-01 | *",
        "partition * > c-01",
        "loss 90% c-01 - coordinator",
        "crash c-01; at 4s crash c-02",
    ],
)
def test_any_fault_that_ends_a_session_leads_to_a_takeover(fault):
    sim, stops = responses_to("streams", f"at 3s {fault}", 30)
    assert stop_with(stops, "evicted c-0").note in notes_of(sim, "evicted")
    stop = stop_with(stops, "the group saved")
    owner, partition, offset = re.match(r"(\S+) \w+ \w+ (\S+) at the committed offset (\d+)", stop.brief).groups()
    assert cluster.owners(sim)[partition].name == owner
    assert cluster.coordinator(sim).offsets.positions[partition].offset == int(offset)


@pytest.mark.integration
def test_the_takeover_counts_the_records_that_are_processed_again():
    sim, stops = responses_to("streams", "at 3s partition c-01 > coordinator", 30, partitions=3)
    repeated = int(re.search(r"repeated (\d+) uncommitted", stop_with(stops, "took over").text)[1])
    before = counters.DUPLICATES.value(sim)
    stop_with(stops, "skipped none")
    assert counters.DUPLICATES.value(sim) - before == repeated > 1


@pytest.mark.integration
@pytest.mark.parametrize("timeout", [20, 45])
def test_retention_deletes_the_committed_offset_during_a_long_session_timeout(timeout):
    sim, stops = responses_to("streams", "at 10s crash c-01", 70, seed=0, retention=20, session_timeout=timeout)
    takeover, last = stop_with(stops, "took over"), next(stops)
    skip = last.note.data
    assert skip in [note.data for note in notes_of(sim, "skipped")]
    assert f"committed offset {skip.old}, but retention had deleted" in takeover.text
    assert f"skipped from offset {skip.old} to {skip.new} in {skip.partition}." in last.text


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("streams", 1, ["crash c-01", "restart c-01"])
