"""Checks each stop of Raft's stories, and the marks in the main view, against the run at that moment."""

import re

import pytest

from engine.base.duration import SECOND, format_span
from engine.declarations.responses import MAX_STOPS
from engine.views.framing import Framer
from scenarios.common.silence import can_exchange
from scenarios.raft.commentary.stories.elections import Disruption, Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answered, Client
from scenarios.raft.queries import cluster
from scenarios.raft.screen import views
from tests.support.fault_coverage import fault_and_repair, faults_of, second_fault_for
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
    "loss 60%",
    "latency 200ms",
    "partition * > s2",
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
    if found := claim(r"(s\d+) heard from no leader during its ([\d.]+) s timeout"):
        assert float(found[2]) * SECOND <= sim.now - server(found[1]).last_leader_contact + SECOND // 100
    if found := claim(r"(s\d+) wins term (\d+) with (\d+) of (\d+)"):
        assert notes.Elected(*map(int, found.groups()[1:])) in noted(found[1], notes.Elected)
    if found := claim(r"^(s\d+).* commits entry (\d+).*: (\d+) of \d+ servers"):
        leader, index = server(found[1]), int(found[2])
        copies = [one for one in cluster.servers(sim) if one.log.term_at(index) == leader.term]
        assert leader.commit_index >= index and len(copies) >= int(found[3]) > len(leader.members.voters) // 2
    if found := claim(r"(s\d+) .*cannot commit (?:its )?entry (\d+)"):
        assert server(found[1]).commit_index < int(found[2]) <= server(found[1]).log.last
    if found := claim(r"(s\d+) .*cannot commit (?:its )?entry (\d+): it needs (\d+) acks, and can get only (\d+)"):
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
    if found := claim(r"The outage lasted (.+? s)(?:, and (c-\d) got its answer after (.+))?\."):
        leader = cluster.current_leader(sim)
        elected = max(times_of(sim, notes.Elected)) * SECOND
        answers = [note for note in sim.trace.notes if isinstance(note.data, Answered) and note.time > elected]
        slowest = max(answers, key=lambda note: note.data.waited)
        wait = format_span(slowest.data.waited)
        assert found.groups()[1:] == ((None, None) if wait == found[1] else (sim.names[slowest.agent], wait))
        waiting = [one for one in sim.alive(Client) if one.command and one.issued_at < elected]
        assert sim.now > elected + 1.8 * SECOND or not any(can_exchange(sim, one.id, leader.id) for one in waiting)
    if found := claim(r"(s\d+) still leads (?:the old )?term (\d+)"):
        assert (server(found[1]).raft_state, server(found[1]).term) == ("leader", int(found[2]))
    if claim("No committed entry was lost"):
        assert all(one["holds"] is not False for one in sim.invariants() if one["kind"] == "safety")
    return sum(map(bool, claims))


def finished_stories(driver, arrivals):
    """Check the stops of `arrivals`, and return the stories that have reached the guarantee."""
    finished, claims = [], 0
    for told, story, offer in arrivals:
        assert told.number <= MAX_STOPS and not told.is_missed and len(offer) <= 27
        claims += check_claims(driver.sim, told.stop.text)
        if told.is_last and told.stop.text.startswith("No committed entry was lost:"):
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


def shown(seed, script, seconds, **params):
    """Return the run, the class of its last story, and the status line at each stop, whose claims are checked."""
    driver, lines, story = start_demo("raft", seed, script, **params), [], None
    for arrival in play_through(driver, seconds):
        check_claims(driver.sim, arrival.told.stop.text)
        assert not arrival.told.is_missed
        lines.append(Framer(driver.sim).headline())
        story = type(arrival.story)
    return driver.sim, story, lines


def times_of(sim, kind):
    return [note.time / SECOND for note in sim.trace.notes if isinstance(note.data, kind)]


@pytest.mark.parametrize("seed", [19706, 1, 2, 3])
def test_the_first_crash_waits_for_served_clients_and_ends_when_they_are_answered_again(seed):
    driver = start_demo("raft", seed)
    arrivals = press_through(driver, "Crash the leader", start_s=0)
    crash = next(arrivals).told.time / SECOND
    assert len(times_of(driver.sim, Answered)) >= 4
    last = next(one.told for one in arrivals if one.told.is_last)
    resumed = min(time for time in times_of(driver.sim, Answered) if time > max(times_of(driver.sim, notes.Elected)))
    assert 0.15 < float(re.search(r"The outage lasted ([\d.]+) s", last.stop.text)[1]) <= resumed - crash + 0.005
    control = start_demo("raft", seed)
    control.go_to_time(last.time)
    assert max(times_of(control.sim, notes.Elected)) < crash


@pytest.mark.parametrize(("fault", "label"), [("loss 30%", "resent"), ("duplicate 30%", "duplicated"), ("", "")])
def test_the_diagram_labels_the_entries_that_a_follower_is_sent_again(fault, label):
    driver = start_demo("raft", 101, fault and f"at 0.8s {fault}")
    driver.go_to_time(round(1.4 * SECOND))
    passages = views.main_view(driver.sim).parts[1].passages
    repeats = [one for one in passages if one.label.startswith("entry ")]
    assert any(one.label.endswith(label) for one in repeats) == bool(fault)
    for one in repeats:
        earlier = [other for other in passages[: passages.index(one)] if other.target == one.target]
        assert any(other.sent == one.sent for other in earlier) == one.label.endswith("duplicated")


def test_the_vote_names_the_cut_off_leader_and_only_a_waiting_client_gets_no_answer():
    driver, votes = start_demo("raft", 60482), []
    for told, story, _ in press_through(driver, start_s=0):
        line = Framer(driver.sim).headline().texts[0]
        for name in re.findall(r"(c-\d) cannot reach the leader s\d, and gets no answer", line):
            assert driver.sim.agents[driver.sim.ids[name]].command
        if type(story) is LeaderCutOff and " wins " in told.stop.text:
            votes.append(line)
    assert len(votes) == 1 and "so two servers act as leaders" in votes[0]


def test_a_heal_before_any_timeout_says_who_still_leads():
    _, story, lines = shown(59127, "at 0.28s partition leader,s1 | *; at 0.29s heal", 1)
    assert story is Rejoin and "s3 still leads term 1, and reaches 5 of 5 servers" in lines[1].texts[0]
    assert "No repair was needed." in lines[-1].texts[0]


def test_a_leader_whose_heartbeats_still_arrive_prevents_an_election():
    sim, _, (first, last) = shown(3, "at 0.6s partition * > leader", 1.5)
    assert "cannot commit: it reaches 5/5 voters, but hears from none" in first.texts[0]
    assert "its heartbeats prevent an election" in last.texts[0] and {first.tone, last.tone} == {"warn"}
    assert max(times_of(sim, notes.Stands)) < 0.6


def test_with_check_quorum_that_leader_steps_down_and_is_replaced():
    _, story, lines = shown(3, "at 0.6s partition * > leader", 2.5, check_quorum=True, prevote=True)
    assert story is LeaderCutOff and "in one direction" in lines[0].texts[0]
    assert "steps down: no response from a majority" in lines[1].texts[0] and lines[-1].tone == "good"


def test_the_heal_of_that_leader_blames_no_follower():
    sim, _, lines = shown(3, "at 0.6s partition * > leader; at 1.5s heal", 2.5)
    for line in lines[-2:]:
        assert re.findall(r"\bs\d.*? term", line.texts[0]) == [f"{cluster.current_leader(sim).name} still leads term"]


@pytest.mark.parametrize("seed", [21, 23, 43])
def test_a_recovery_is_told_after_the_answer_to_each_request_that_timed_out(seed):
    driver = start_demo("raft", seed)
    next(told for told, *_ in press_through(driver) if "The outage lasted" in told.stop.text)
    waits = [driver.sim.now - client.issued_at for client in driver.sim.alive(Client) if client.command]
    assert max(waits, default=0) < driver.sim.params.request_timeout


def test_a_candidate_that_stands_again_gives_its_timeout_and_not_the_time_without_a_leader():
    driver = start_demo("raft", 23, "at 0.8s latency 400ms; at 2.5s latency default")
    texts = [told.stop.text for told, *_ in play_through(driver, 3.5) if driver.sim.seconds >= 2.5]
    (text,) = [text for text in texts if "heard from no leader" in text]
    assert re.search(r"heard from no leader during its 0\.\d+ s timeout, so", text)


def test_a_majority_that_no_client_reaches_is_no_good_news():
    sim, story, lines = shown(101, "at 0.8s partition s1,s2,s3 | *", 2)
    assert story is FollowerLoss and max(times_of(sim, Answered)) < 0.85
    for line in lines:
        assert line.tone == "warn" and "c-1 and c-2 cannot reach the leader s3" in line.texts[0]
    assert "and get no answer" in lines[-1].texts[0]


@pytest.mark.parametrize(("cut", "verb"), [("c-1 | *", "reach"), ("c-1 > *", "reach"), ("* > c-1", "hear")])
def test_a_cut_off_client_is_named_until_the_heal(cut, verb):
    sim, _, lines = shown(101, f"at 0.8s partition {cut}; at 2s heal", 3)
    assert lines[0].tone == lines[1].tone == "warn" and lines[0].texts[0].endswith(" c-1 can get no answer.")
    assert f"c-1 cannot {verb} the leader s3" in lines[1].texts[0]
    assert lines[-1].tone == "good" and "c-1 gets answers" in lines[-1].texts[0]
    answers = [note for note in sim.trace.notes if isinstance(note.data, Answered) and note.agent == sim.ids["c-1"]]
    assert min(note.time for note in answers if note.time > 0.85 * SECOND) > 2 * SECOND


@pytest.mark.parametrize(("prevote", "expected"), [(False, Disruption), (True, FollowerLoss)])
def test_a_follower_that_cannot_hear_the_leader_deposes_it_without_prevote(prevote, expected):
    sim, story, lines = shown(101, "at 0.8s partition * > 1 of state:follower", 3, prevote=prevote)
    assert story is expected and bool(times_of(sim, notes.StepsDown)) != prevote
    assert lines[-1].tone == ("good" if prevote else "warn")
    assert ("so it forces elections" in lines[-1].texts[0]) != prevote


def test_an_election_does_not_interrupt_the_return_that_causes_it():
    sim, story, lines = shown(101, "at 0.6s partition s2 | *; at 1.6s heal", 3)
    assert story is Rejoin and [line.label for line in lines[3:]] == ["1/4", "2/4", "3/4", "4/4"]
    assert f"from the new leader {cluster.current_leader(sim).name}" in lines[5].texts[0]


def test_votes_that_arrive_after_the_timeout_are_the_story_of_a_slow_network():
    sim, story, lines = shown(101, "at 0.6s latency 200ms", 3)
    assert story is SlowNetwork and "A vote takes a round trip of 0.4 s" in lines[2].texts[0]
    assert max(times_of(sim, notes.Elected)) < 0.6 and lines[-1].tone == "warn"


@pytest.mark.parametrize("reads", ["log", "lease"])
def test_safety_depends_on_timing_with_lease_reads(reads):
    _, _, lines = shown(1, "at 1s latency 400ms", 3.5, reads=reads)
    assert ("never for safety" in lines[-1].texts[0]) == (reads == "log")
    assert ("lease reads" in lines[-1].texts[0]) == (reads == "lease")


@pytest.mark.parametrize(("loss", "ending"), [("60% leader - *", "The outage lasted"), ("95%", "Raft keeps trying")])
def test_lost_heartbeats_start_an_election_that_may_fail(loss, ending):
    _, story, lines = shown(101, f"at 0.6s loss {loss}", 4)
    assert story is Election and "heard from no leader within its election timeout" in lines[1].texts[0]
    assert ending in lines[-1].texts[0]


@pytest.mark.parametrize("command", ["campaign s2", "transfer s2"])
def test_no_fault_is_blamed_for_an_election_on_command(command):
    sim, story, _ = shown(101, f"at 0.6s loss 1%; at 0.8s {command}", 2)
    assert story is not Election and max(times_of(sim, notes.Elected)) > 0.8


def test_a_restart_says_what_a_faulty_disk_has_lost():
    _, _, lines = shown(101, "at 0.7s byzantine s2 forgets-log; at 0.8s crash s2; at 1.2s restart s2", 1.21)
    assert "s2 restarts from a faulty disk (forgets-log), in term 1 and with 0 entries" in lines[-1].texts[0]


def test_a_leader_that_clings_to_power_does_not_step_down_after_a_heal():
    script = "at 0.6s byzantine s3 clings-to-power; at 0.7s partition s3 | *; at 1.6s heal"
    sim, _, lines = shown(101, script, 2.5)
    assert "s3 does not step down" in lines[-1].texts[0] and sim.agents[sim.ids["s3"]].raft_state == "leader"


def test_the_outage_of_two_elections_in_a_row_counts_from_the_first():
    first, _, _ = shown(101, "at 0.6s crash leader", 1.5)
    elected = times_of(first, notes.Elected)[-1]
    sim, _, lines = shown(101, f"at 0.6s crash leader; at {elected + 0.001:.6f}s crash leader", 2.5)
    outage = min(time for time in times_of(sim, Answered) if time > elected) - 0.6
    stated = float(re.search(r"The outage lasted ([\d.]+) s", lines[-1].texts[0])[1])
    assert elected - 0.6 < stated <= outage + 0.005


def test_a_single_server_elects_itself():
    _, story, lines = shown(1, "at 0.6s crash s1; at 1.5s restart s1", 2.5, servers=1)
    texts = " ".join(line.texts[0] for line in lines)
    assert story is Election and "s1 is the only voter" in texts and not re.search(r"\b1 (votes|servers)", texts)


def test_a_short_repair_takes_more_than_no_time():
    _, story, lines = shown(
        1, "at 0.6s crash 1 of state:follower; at 1.5s restart *", 2, latency=0.0001, heartbeat=0.002
    )
    assert story is Rejoin and "caught up in under 0.01 s" in lines[-1].texts[0]


@pytest.mark.parametrize(
    ("fault", "params", "rule", "tone"),
    [
        ("crash c-1", {}, "No server waits for a client", "good"),
        ("crash client", {}, "No client runs", "warn"),
        ("loss 100% s1 - s2", {}, "Only the links of the leader s3", "good"),
        ("loss 5%", {}, "costs its client a timeout of 0.3 s", "good"),
        ("latency 30ms", {}, "fastest majority, which takes 0.06 s", "good"),
        ("latency 400ms", {"prevote": True}, "fastest majority, which takes 0.8 s", "warn"),
        ("duplicate 30%", {}, "A duplicate changes nothing", "good"),
        ("skew leader +1s", {"reads": "lease"}, "monotonic clock", "good"),
        ("skew leader +10%", {"reads": "lease"}, "a read can be stale", "warn"),
        ("byzantine s2 forgets-vote", {}, "No effect yet: s2 will forget its term and vote", "warn"),
        ("byzantine leader answers-alone", {}, "s3 answers reads from its own state", "warn"),
    ],
)
def test_a_fault_without_an_election_ends_with_its_rule(fault, params, rule, tone):
    sim, _, (_, last) = shown(101, f"at 0.6s {fault}", 3.2, **params)
    assert rule in last.texts[0] and last.tone == tone
    assert max(times_of(sim, notes.Elected)) < 0.6


@pytest.mark.slow
@pytest.mark.parametrize("is_stacked", [False, True])
def test_each_fault_and_its_repair_reach_a_conclusion(is_stacked):
    for fault in [one for one in faults_of("raft") if not one.startswith("byzantine 1 of client")]:
        second = second_fault_for("raft", 7, fault) if is_stacked else ""
        for transcript in fault_and_repair("raft", 7, fault, second)[is_stacked:]:
            assert transcript.is_concluded or not transcript.stops, str(transcript)
            assert not any(one.tone == "good" and one.has_stopped_work for one in transcript.stops), str(transcript)


def test_the_view_marks_the_server_of_a_rule():
    sim, _, _ = shown(101, "at 0.6s skew s2 +1s", 1.3)
    assert views.logs_view(sim).server == sim.ids["s2"]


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
