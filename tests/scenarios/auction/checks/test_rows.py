"""One declaration puts a metric of the auction on the screen, and a subclass can still relabel the inherited ones."""

import pytest

from scenarios.auction.protocol import notes
from scenarios.auction.scenario import Auction
from swarmscope import Row, counter, simulate
from tests.support.scoreboard import row_values, summary_of

SUMMARY = ["lowest trust", "re-awarded", "mean price", "utilization"]


def labels(kind):
    sim = simulate(kind, until=0.1)
    return [row.label for row in sim.scenario.metric_views(sim)]


def summary_labels(kind):
    """Return the labels that follow those of the work and its delay."""
    return list(row_values(summary_of(simulate(kind, until=5))))[3:]


def test_every_metric_has_a_label_that_fits():
    in_table = [spec for spec in Auction.live_metrics if spec.in_table]
    assert Auction.metric_labels.keys() == {spec.name for spec in (*Auction.metrics, *in_table)}
    assert [label for label in Auction.metric_labels.values() if len(label) > 13] == []


def test_one_declaration_gives_a_metric_its_label_and_both_places():
    class WithBars(Auction):
        stories = Auction.stories
        bars = counter(notes.Barred, "contractors barred", row=Row("bars set", place=1, summary_place=3))

    assert labels(WithBars)[:3] == ["tasks done", "bars set", "past deadline"]
    assert summary_labels(WithBars) == [*SUMMARY, "bars set"]


@pytest.mark.integration
def test_a_subclass_with_other_rules_inherits_no_place_in_the_summary():
    class Changed(Auction):
        pass

    assert summary_labels(Auction) == SUMMARY
    assert summary_labels(Changed)[0] == "past deadline" and "lowest trust" not in summary_labels(Changed)
    assert labels(Changed) == labels(Auction)


def test_the_labels_of_a_subclass_replace_or_extend_the_inherited_ones():
    class Replaced(Auction):
        metric_labels = {"payments": "paid"}  # noqa: RUF012

    class Extended(Auction):
        metric_labels = {**Auction.metric_labels, "tasks_expired": "late"}  # noqa: RUF012

    assert labels(Replaced)[:5] == ["paid", "tasks announced", "tasks done", "tasks reawarded", "tasks expired"]
    assert labels(Extended)[:3] == ["tasks done", "late", "task wait"]
