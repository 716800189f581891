"""The cells of the matrix have details and causes."""

from engine.base.viewdata.main_view import Matrix
from tests.scenarios.membership.support import DETECTION_ONLY, notes_of, run_group


def cause(sim, observer, member):
    return sim.trace.event(sim.scenario.item_event(sim, Matrix.cell_key(observer, member)))


def test_the_cause_of_a_cell_is_the_event_that_last_changed_it():
    sim = run_group("at 1s crash m2", until=20, agents=4, **DETECTION_ONLY)
    declared = notes_of(sim, "declared-dead")[0]
    first = sim.names[declared.agent]
    assert cause(sim, first, "m2").index == declared.index
    assert [cause(sim, name, "m2").agent for name in ("m1", "m3", "m4")] == ["m1", "m3", "m4"]
    assert (cause(sim, "m3", "m1").kind, cause(sim, "m3", "m1").agent) == ("start", "m3")
    assert cause(sim, "m2", "m1").summary == "crash m2"
    assert sim.scenario.detail(sim, Matrix.cell_key(first, "m2")).lines[:2] == (
        ("dead, incarnation 0", "bad"),
        (f"accused by {first}", "plain"),
    )


def test_a_restart_and_an_announcement_change_cells():
    sim = run_group("at 1s crash m2\nat 1.1s restart m2\nat 1.2s advertise m2 cache", until=1.2, **DETECTION_ONLY)
    assert cause(sim, "m2", "m1").index == notes_of(sim, "restart")[0].index
    assert cause(sim, "m2", "m2").summary == "advertise m2 cache"


def test_a_cell_of_an_unknown_member_has_no_details_and_no_cause():
    sim = run_group(until=1)
    key = Matrix.cell_key("m1", "m99")
    assert (sim.scenario.detail(sim, key), sim.scenario.item_event(sim, key)) == (None, 0)
