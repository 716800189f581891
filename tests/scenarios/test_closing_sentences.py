"""The sentence that says why a run is over counts each outcome, including the failures."""

import pytest

from scenarios.launch import launch

# A scenario, its parameters, a script, and the end of the sentence. A name in braces is a metric.
RUNS = [
    (
        "scaling",
        {"horizon": 15, "workers": 2, "max_workers": 2},
        "",
        "{arrived} tasks have ended: {done} done, {shed} shed",
    ),
    ("scaling", {"horizon": 5, "retries": 0}, "at 3s crash w-*", "{done} done, {lost} lost"),
    ("scaling", {"horizon": 5}, "at 2s leave coordinator", "{done} done, 4 unfinished"),
    (
        "scaling",
        {"horizon": 5},
        "at 2s partition clients | *\nat 4s leave clients",
        "have left: 6 done, 5 never accepted",
    ),
    (
        "pbft",
        {},
        "at 3s partition client | *\nat 10s crash client",
        "8 of 60 requests completed, 2 unanswered, 50 never sent",
    ),
    ("pbft", {"requests": 4}, "", "all 4 requests completed and were executed by every live honest replica"),
    ("auction", {"tasks": 6, "managers": 2}, "at 1s leave m-2,s-2", "ended (3 done, 3 lost with an owner that left)"),
    ("pow", {"mining": "sampled", "blocks": 6, "miners": 4}, "", "6 blocks were mined, 1 of them stale"),
    ("quorum", {"operations": 3}, "at 0.9s crash role:node", "5 succeeded, {unavailable} timed out"),
    (
        "quorum",
        {"operations": 3},
        "at 0.5s partition c1 | *\nat 1.2s crash c1",
        "6 succeeded, 1 interrupted, 2 never started",
    ),
    (
        "streams",
        {"records": 10, "acks": "0"},
        "loss 30%",
        "{consumed} consumed, 4 lost, {lost_results} with a lost result",
    ),
    ("security", {"tasks": 2}, "at 2.3s leave role:client", "clients have left: 6 unanswered"),
    ("negotiation", {"jobs": 1}, "at 1s crash p0", "are done; p0 stopped with work left"),
    ("blackboard", {"problems": 2}, "", "all 2 problems are closed: {solved} solved"),
    ("generals", {}, "at 0.1s crash g2", "have decided; g2 stopped without a decision"),
    ("workflow", {"executions": 3}, "at 2.6s crash role:worker", "{running} unfinished"),
]


@pytest.mark.integration
@pytest.mark.parametrize(("name", "params", "script", "ending"), RUNS, ids=[run[0] for run in RUNS])
def test_the_closing_sentence_counts_each_outcome(name, params, script, ending):
    sim = launch(name, params, 1, script)
    sim.finish()
    assert sim.over.endswith(ending.format(**sim.metrics()))


@pytest.mark.parametrize(("name", "text"), [("generals", "no general is running"), ("quorum", "no replica is running")])
def test_the_closing_sentence_claims_nothing_about_running_agents_if_all_are_down(name, text):
    sim = launch(name, {}, 1, "at 0.3s crash *")
    sim.finish()
    assert text in sim.over
