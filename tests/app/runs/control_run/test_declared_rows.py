"""The rows that an author declares for the summary in Metrics."""

import pytest

from engine.base.errors import ScenarioError
from swarmscope import Agent, AgentMargin, Role, Row, Scenario, Work, live_metric, liveness, metric, simulate
from tests.support.examples import BULLY
from tests.support.scoreboard import row_values, summarize, summary_of
from tests.support.told_stories import start_demo
from tests.support.traffic import texts
from widgets.metrics.scoreboard import draw_scoreboard


class Idle(Agent):
    def on_start(self):
        self.ctx.set_timer("wake", 100)


def measure_work(sim):
    return Work("job", "finished", int(sim.seconds), 1, chart_label="jobs in line", done_labels=("all jobs", "jobs"))


class Jobs(Scenario):
    """One job ends each second."""

    name, title = "jobs", "Jobs"
    roles = (Role("w{}", Idle, 3),)

    @liveness(work=measure_work)
    def finishes(self, sim):
        """Jobs finish."""
        return ""


def summary_at(kind, seconds):
    sim = simulate(kind, until=0.001)
    sim.apply("crash w1")
    sim.run(until=seconds)
    return summary_of(sim), sim


def labels_at(kind, seconds):
    return list(row_values(summary_at(kind, seconds)[0]))


def test_the_work_names_its_row_and_its_chart():
    summary, _ = summary_at(Jobs, 2)
    assert (summary.rows[0].labels, summary.chart.names[0]) == (("all jobs", "jobs"), "jobs in line")


def test_the_first_metric_keeps_its_row_when_it_happens_to_equal_the_work():
    class Blocking(Jobs):
        metric_labels = {"blocked_now": "blocked now"}  # noqa: RUF012

        @live_metric
        def blocked_now(self, sim):
            """Workers that are blocked."""
            return 2

    assert [labels_at(Blocking, seconds) for seconds in (1, 2, 3)] == [["all jobs", "blocked now"]] * 3


def test_rows_have_their_own_order_and_repeats_of_the_work_are_left_out():
    def named(name, **options):
        def read(self, sim):
            """A constant."""
            return 1

        read.__name__ = name
        return metric(**options)(read)

    members = {
        "second": named("second", row=Row("second", place=1, summary_place=2, short_label="2nd")),
        "first": named("first", row=Row("first", place=2, summary_place=1)),
        "hidden": named("hidden", row=Row("hidden", in_summary=False)),
        "operations": named("operations", counts_operations=True),
        "jobs_finished": named("jobs_finished"),
        "other": named("other"),
    }
    summary, _ = summary_at(type("Ordered", (Jobs,), members), 2)
    assert [row.labels for row in summary.rows[1:]] == [("first", "first"), ("second", "2nd")]
    assert [row.labels[0] for row in summary.spare_rows] == ["other"]


class WithMargin(Jobs):
    @live_metric(in_table=False, row=Row("leader"))
    def leader(self, sim):
        """The leader's name."""
        return "w2"

    @live_metric(in_table=False)
    def voters(self, sim):
        """Workers that can vote."""
        return AgentMargin(("workers up",), len(sim.alive(Idle)), 3, needed=3)


def test_a_live_metric_outside_the_table_may_be_a_margin_or_a_text():
    summary, sim = summary_at(WithMargin, 2)
    rows = [(row.labels[0], row.own, row.is_worse) for row in summary.rows[1:3]]
    assert rows == [("workers up (need 3)", "2 of 3", True), ("leader", "w2", False)]
    assert not {"leader", "voters"} & {row.name for row in sim.scenario.metric_views(sim)}
    assert (sim.metrics(), sim.sample_error) == ({}, None)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "value", "line"),
    [
        ("current_leader", '"n4"', "current leader n4"),
        ("the_node_that_leads_at_present", '"n4"', "the node that lea… n4"),
        ("margin", 'swarmscope.AgentMargin(("nodes up",), len(sim.alive(Node)), 5, 3)', "nodes up (nee… 4 of 5"),
    ],
)
def test_a_live_metric_outside_the_table_keeps_its_row_in_a_small_pane_during_a_fault(tmp_path, name, value, line):
    method = f"    @swarmscope.live_metric(in_table=False)\n    def {name}(self, sim):\n        return {value}\n"
    path = tmp_path / "mine.py"
    path.write_text(f"import swarmscope\n{BULLY.read_text('utf-8')}\n{method}", "utf-8")
    summary, verdict = summarize(start_demo(str(path), 7, "at 4s crash n5").history, 5.5)
    assert verdict and " ".join(texts(draw_scoreboard(summary, 22, 6).lines)[-1].split()) == line


def test_an_exception_in_such_a_metric_is_reported_and_the_other_rows_stay():
    class Broken(WithMargin):
        def voters(self, sim):
            raise KeyError("w4")

    summary, sim = summary_at(Broken, 2)
    assert list(row_values(summary))[:2] == ["all jobs", "leader"] and isinstance(sim.sample_error, KeyError)


def test_a_single_label_needs_a_comma():
    with pytest.raises(ScenarioError, match="needs a comma"):
        Work("job", "finished", 0, 0, delay_labels="wait")


def test_operations_that_are_the_work_have_one_row():
    class Client(Agent):
        def on_start(self):
            self.ctx.returned(self.ctx.invoked("read", "x"), None)

    class Recorded(Scenario):
        """Each client completes one operation."""

        name, title = "recorded", "Recorded"
        roles = (Role("c{}", Client, 3),)

    labels = row_values(summary_of(simulate(Recorded, until=1)))
    assert [label for label in labels if "operations" in label] == ["operations completed"]
