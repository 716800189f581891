"""The story of a consumer's crash agrees with the offsets and the trace."""

import re

import pytest

from engine.runtime.events import MESSAGE
from scenarios.streams.protocol.messages import Assignment
from scenarios.streams.queries import accounting, cluster
from tests.support.first_story import SEEDS, drawn, first_story, notes_of, told_by
from tests.support.told_stories import check_rewinds_and_replay


@pytest.mark.parametrize("seed", SEEDS)
def test_another_consumer_resumes_at_the_committed_offset(seed):
    sim, stops = first_story("streams", seed)
    partition = re.search(r"records of (\S+) wait", next(stops).text)[1]
    start, crashed = sim.now, sim.ids["c-01"]
    assert partition in cluster.coordinator(sim).group.members[crashed].assigned
    assert any(line.startswith(f"[{partition}] ✕ c-01") for line in drawn(sim))

    assert f"c-01 is evicted and loses {partition}" in next(stops).brief
    assert [note.data.consumer for note in notes_of(sim, "evicted", start)] == [crashed]

    stop = next(stops)
    messages = [event[MESSAGE] for event in sim.trace.ring]
    offset = [
        one.offsets[partition].offset for one in messages if isinstance(one, Assignment) and partition in one.offsets
    ][-1]
    owner, lag = cluster.owners(sim)[partition], cluster.lag_of(sim, partition)
    assert stop.brief == f"{owner.name} took over {partition} at the committed offset {offset}; lag {lag}."
    waiting = [record.id for _, record in cluster.leader_log(sim, partition).records(offset, offset + lag)]

    stop = next(stops)
    assert lag > 0 and all(accounting.has_reached(sim, record, "answered") for record in waiting)
    assert cluster.coordinator(sim).offsets.positions[partition].offset >= offset + lag
    assert stop.brief.startswith(f"{partition}: {lag} record") and stop.tone == "good"
    assert sim.lifecycle.is_down(crashed)
    assert not list(stops)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "params"),
    [("at 2s crash b-1", {}), ("at 1s crash b-1;at 2s crash c-01", {}), ("at 2s crash c-01", {"consumers": 1})],
)
def test_other_faults_have_no_story(script, params):
    assert told_by("streams", script, 3, **params) == []


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("streams", 1, ["crash c-01", "restart c-01"])
