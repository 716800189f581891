"""A metric declares its own row, and `metric_labels` relabels or reorders inherited ones."""

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from swarmscope import Agent, Note, Role, Row, Scenario, counter, live_metric, metric, percentile, simulate


class Started(Note):
    pass


class Worker(Agent):
    def on_start(self):
        self.ctx.note(Started())


STARTS = Count.of(Started)


class Plain(Scenario):
    name, title = "rows", "Rows"
    roles = (Role("w{}", Worker, 3),)


class WithRows(Plain):
    unlabelled = counter("nothing", "has no row")
    last = percentile("delay", 0.5, "has no place", row=Row("no place", summary_place=1))
    starts = counter(STARTS, "workers that started", row=Row("third", place=3, summary_place=2))

    @metric(row=Row("first", place=1, secondary_if=lambda params: params.loss > 0))
    def size(self, sim):
        """agents"""
        return len(sim.agents)

    @live_metric(row=Row("second", place=2))
    def clock(self, sim):
        """seconds"""
        return sim.seconds


class WithLabels(Plain):
    """The same metrics, whose labels are a table."""

    metric_labels = {"size": "first", "clock": "second", "starts": "third", "last": "no place"}  # noqa: RUF012
    unlabelled = counter("nothing", "has no row")
    last = percentile("delay", 0.5, "has no place")
    starts = counter(Started, "workers that started")

    @metric
    def size(self, sim):
        """agents"""
        return len(sim.agents)

    @live_metric
    def clock(self, sim):
        """seconds"""
        return sim.seconds


def subclass(*bases, **members):
    return type("Mine", bases, {"__module__": __name__, **members})


def pane(kind, **options):
    sim = simulate(kind, until=1, **options)
    return sim.scenario.metric_views(sim)


def labels(kind):
    return [row.label for row in pane(kind)]


def test_places_order_the_pane_and_declarations_order_the_json():
    assert labels(WithRows) == ["first", "second", "third", "no place", "unlabelled"]
    assert simulate(WithRows, until=1).metrics() == {"unlabelled": 0, "last": None, "starts": 3, "size": 3}
    assert list(simulate(WithRows, until=1).metrics()) == ["unlabelled", "last", "starts", "size"]


def test_a_row_is_secondary_for_some_parameters():
    assert [row.name for row in pane(WithRows) if row.secondary] == []
    assert [row.name for row in pane(WithRows, params={"loss": 0.1}) if row.secondary] == ["size"]


class Relabelled:
    metric_labels = {"starts": "begun"}  # noqa: RUF012


SUBCLASSES = {
    "inherits": subclass,
    "replaces": lambda base: subclass(base, metric_labels={"starts": "begun"}),
    "empties": lambda base: subclass(base, metric_labels={}),
    "prepends": lambda base: subclass(base, metric_labels={"unlabelled": "new", **base.metric_labels}),
    "extends": lambda base: subclass(base, metric_labels=base.metric_labels | {"size": "n", "unlabelled": "new"}),
    "inherits a replacement": lambda base: subclass(subclass(base, metric_labels={"starts": "begun"})),
    "has a mixin before": lambda base: subclass(Relabelled, base),
    "has a scenario after": lambda base: subclass(base, subclass(Plain, metric_labels={"starts": "begun"})),
    "overrides a metric": lambda base: subclass(base, starts=counter("other", "something else")),
    "removes a metric": lambda base: subclass(base, size=None),
}


@pytest.mark.parametrize("derive", SUBCLASSES.values(), ids=SUBCLASSES)
def test_a_subclass_gets_the_same_pane_from_rows_as_from_a_table(derive):
    assert pane(derive(WithRows)) == pane(derive(WithLabels))


def test_a_new_row_takes_its_place_among_the_inherited_ones():
    added = counter("more", "more", row=Row("added", place=1))
    assert labels(subclass(WithRows, more=added))[:3] == ["first", "added", "second"]


def test_the_rows_of_several_bases_are_merged():
    other = subclass(Plain, more=counter("more", "more", row=Row("added", place=2)))
    assert labels(subclass(WithRows, other))[:4] == ["first", "added", "second", "third"]


def test_the_labels_of_a_class_win_over_its_own_rows():
    rows = {name: counter(name, name, row=Row(name.upper(), place=1)) for name in ("a", "b")}
    assert labels(subclass(Plain, **rows, metric_labels={"b": "mine"})) == ["mine", "A"]


def test_a_label_in_place_of_a_row_is_an_error():
    with pytest.raises(ScenarioError, match=r"the row of a metric is 'jobs'; write row=Row"):
        counter("jobs", "jobs", row="jobs")


def test_typed_meters_share_their_values_with_the_string_methods():
    sim = simulate(Plain, until=1)
    jobs, depth, arrivals, waits = Count("jobs"), Gauge("depth"), Rate("arrivals"), SampleSet("waits")
    assert (jobs.value(sim), depth.value(sim, None), arrivals.value(sim), waits.mean(sim)) == (0, None, 0, None)
    assert (jobs.add(sim), jobs.add(sim, 2), jobs.per("w1").add(sim)) == (1, 3, 1)
    depth.set(sim, 4)
    arrivals.tick(sim, 5)
    waits.add(sim, 6)
    meters = sim.meters
    assert (meters.value("jobs"), meters.value("jobs w1"), meters.gauges["depth"]) == (3, 1, depth.value(sim, 0))
    assert (arrivals.value(sim), waits.mean(sim)) == (meters.rate("arrivals", sim.now), 6)
