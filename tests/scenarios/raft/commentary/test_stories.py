"""Checks each stop of Raft's stories, and the marks in the main view, against the run at that moment."""

import re

import pytest

from engine.base.duration import SECOND
from scenarios.raft.commentary.stories.elections import Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.protocol import notes
from scenarios.raft.queries import cluster
from scenarios.raft.screen import views
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.registry import draw

pytestmark = pytest.mark.integration

SUGGESTED = [LeaderStops, Rejoin, LeaderCutOff, Rejoin, SlowNetwork, Election]
FOLLOWER_CRASHES = "at 0.9s crash 1 of state:follower; at 2s crash 2 of state:follower; at 3.5s restart *"
FAULTS_AND_REPAIRS = (
    "crash leader",
    "crash 2 of state:follower",
    "restart *",
    "partition leader,c-1 | *",
    "partition s1,s2 | s3,s4 | s5",
    "partition * > leader",
    "heal",
    "latency 400ms",
    "latency 10ms",
    "freeze leader",
    "thaw *",
    "add-server",
)


def check_claims(sim, text):
    """Compare each claim in `text` with the run. Return the number of claims."""
    claims = []

    def claim(pattern):
        found = re.search(pattern, text)
        claims.append(found)
        return found

    def server(name):
        return sim.agents[sim.ids[name]]

    def noted(name, kind):
        return [note.data for note in sim.trace.notes if note.agent == sim.ids[name] and isinstance(note.data, kind)]

    if found := claim(r"(s\d+), the leader of term (\d+), crashed"):
        assert noted(found[1], notes.Elected)[-1].term == int(found[2]) and sim.lifecycle.is_down(sim.ids[found[1]])
    if found := claim(r"(s\d+) .*asks for votes for term (\d+)"):
        assert int(found[2]) in [stands.term for stands in noted(found[1], notes.Stands)]
    if found := claim(r"(s\d+) heard from no leader for ([\d.]+) s"):
        assert float(found[2]) * SECOND <= sim.now - server(found[1]).last_leader_contact + SECOND // 100
    if found := claim(r"(s\d+) wins term (\d+) with (\d+) of (\d+)"):
        assert notes.Elected(*map(int, found.groups()[1:])) in noted(found[1], notes.Elected)
    if found := claim(r"^(s\d+).* commits entry (\d+).*: (\d+) of \d+ servers"):
        leader, index = server(found[1]), int(found[2])
        copies = [one for one in cluster.servers(sim) if one.log.term_at(index) == leader.term]
        assert leader.commit_index >= index and len(copies) >= int(found[3]) > len(leader.members.voters) // 2
    if found := claim(r"(s\d+) .*cannot commit entry (\d+)"):
        assert server(found[1]).commit_index < int(found[2]) <= server(found[1]).log.last
    if found := claim(r"(s\d+) .*cannot commit entry (\d+): it needs (\d+) acks, and can get only (\d+)"):
        leader, index = server(found[1]), int(found[2])
        copies = [one for one in cluster.servers(sim) if one.log.last >= index and one.log[index] == leader.log[index]]
        assert int(found[4]) <= len(copies) and int(found[4]) < int(found[3])
    if found := claim(r"a message from (s\d+) has the higher term (\d+)"):
        assert server(found[1]).term >= int(found[2])
    if found := claim(r"(s\d+) had accepted its own entry (\d+) in term (\d+)"):
        own = server(found[1])
        assert own.log.term_at(int(found[2])) == int(found[3]) and own.commit_index < int(found[2])
    if found := claim(r"(s\d+) .*still acts as the leader of term (\d+)"):
        assert (server(found[1]).raft_state, server(found[1]).term) == ("leader", int(found[2]))
    if found := claim(r"(s\d+) steps down"):
        assert noted(found[1], notes.StepsDown) and server(found[1]).raft_state != "leader"
    if found := claim(r"(s\d+) deletes (\d+) conflicting entr\w+ from index (\d+)"):
        assert (int(found[2]), int(found[3])) in [(one.count, one.first) for one in noted(found[1], notes.Overwrites)]
    if found := claim(r"(s\d+) has the same entries as the leader, up to index (\d+)"):
        index = int(found[2])
        assert server(found[1]).log.term_at(index) == cluster.current_leader(sim).log.term_at(index)
    if found := claim(r"Only (\d+) of \d+ servers run"):
        assert int(found[1]) == sum(sim.lifecycle.is_up(one.id) for one in cluster.servers(sim))
    if found := claim(r"Nothing has been committed for ([\d.]+) s"):
        since = sim.now - (float(found[1]) - 0.06) * SECOND
        commits = [note for note in sim.trace.notes if isinstance(note.data, notes.Committed)]
        earlier = max([note.data.last for note in commits if note.time < since], default=0)
        assert all(note.data.last <= earlier for note in commits)
    if claim("No committed entry was lost"):
        assert all(one["holds"] is not False for one in sim.invariants() if one["kind"] == "safety")
    return sum(map(bool, claims))


def finished_stories(driver, arrivals):
    """Check the stops of `arrivals`, and return the stories that have reached the guarantee."""
    finished, claims = [], 0
    for told, story, offer in arrivals:
        assert told.number == story.stops and len(offer) <= 26
        claims += check_claims(driver.sim, told.stop.text)
        if told.is_last and told.stop.tone == "good":
            finished.append(type(story))
    assert claims >= len(finished)
    return finished


def pressed(seed, **params):
    driver = start_demo("raft", seed, **params)
    return finished_stories(driver, press_through(driver))


def played(seed, script, seconds):
    driver = start_demo("raft", seed, script)
    return finished_stories(driver, play_through(driver, seconds))


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_n_tells_every_suggested_story(seed):
    assert pressed(seed) == SUGGESTED


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_majority_commits_and_a_minority_does_not(seed):
    assert played(seed, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin]


@pytest.mark.slow
def test_most_seeds_reach_each_last_stop():
    seeds = range(100, 150)
    suggested = sum(pressed(seed) == SUGGESTED for seed in seeds)
    scripted = sum(played(seed, FOLLOWER_CRASHES, 4.5) == [FollowerLoss, NoMajority, Rejoin] for seed in seeds)
    print(suggested, scripted)
    assert min(suggested, scripted) >= 45


@pytest.mark.parametrize(
    "params",
    [{"servers": 3}, {"servers": 30}, {"prevote": True}, {"check_quorum": True}, {"snapshot_every": 2}],
    ids=str,
)
def test_other_parameters_get_true_stops(params):
    assert pressed(4, **params)[:3] == SUGGESTED[:3]


@pytest.mark.parametrize("seed", range(6))
def test_the_story_is_the_same_after_rewinds(seed):
    check_rewinds_and_replay("raft", seed, FAULTS_AND_REPAIRS)


def test_a_leader_whose_heartbeats_still_arrive_starts_no_election_story():
    driver = start_demo("raft", 3, "at 0.6s partition * > leader")
    assert not list(play_through(driver, 1.5))


@pytest.mark.parametrize("size", [(76, 12), (116, 7)])
def test_the_view_marks_the_server_and_the_entry_of_the_stop(size):
    driver = start_demo("raft", 1, "at 0.5s crash leader")
    text = next(one.told.stop.text for one in play_through(driver, 2) if "commits entry" in one.told.stop.text)
    name, index = re.match(r"(s\d+) commits entry (\d+)", text).groups()
    picture = draw(views.logs_view(driver.sim), *size, DEFAULT_VIEWPORT)
    lines = text_lines(picture)
    row = next(y for y, line in enumerate(lines) if f"♛[{name}]" in line)
    tile = next(item for item in picture.items if (item.y, item.key) == (row, f"entry {index}"))
    assert lines[row][tile.x - 1] + lines[row][tile.x + tile.width] == "[]"
    assert lines[-1][tile.x] == "▲" and f"entry {index}: first commit of term" in lines[-1]
