"""A scenario inherits the declarations of all its base classes."""

import pytest

from swarmscope import Agent, Role, Scenario, command, hears, linearizable, live_metric, liveness, metric, simulate


class Pair(Scenario):
    name, title = "pair", "Pair"
    roles = (Role("a{}", Agent, 2),)


class Mixin:
    @liveness
    def done(self, sim):
        return "not yet"

    @metric()
    def pokes(self, sim):
        return sim.meters.value("pokes")

    @live_metric()
    def rate(self, sim):
        return 1

    @command("poke")
    def poke(self, sim):
        sim.meters.count("pokes")

    @hears("crash")
    def count_crash(self, sim, noted):
        sim.meters.count("pokes", 10)


class Checks(Mixin, Scenario):
    """Checks things."""


class SubMixin(Mixin):
    pass


def names(specs):
    return [spec.name for spec in specs]


@pytest.mark.parametrize("bases", [(Pair, Checks), (Checks, Pair), (Mixin, Pair), (Pair, Mixin), (Pair, SubMixin)])
def test_every_kind_of_declaration_is_inherited(bases):
    kind = type("Own", bases, {})
    sim = simulate(kind, script="at 1s poke\nat 2s crash a1")
    assert (sim.metrics(), sim.scenario.measure_live(sim)) == ({"pokes": 11}, {"rate": 1})
    assert [one["detail"] for one in sim.invariants()] == ["not yet"]


def test_the_description_can_come_from_a_second_base_class():
    assert type("Own", (Pair, Checks), {}).description == "Checks things."


def test_declarations_are_in_the_order_of_the_base_classes():
    class History(Scenario):
        invariants = (linearizable(),)

    class Own(History, Checks, Pair):
        @liveness
        def last(self, sim):
            return ""

    assert names(Own.invariants) == ["linearizable", "done", "last"]


def test_a_list_replaces_the_inherited_declarations_or_extends_them():
    assert names(type("Own", (Checks,), {"invariants": (linearizable(),)}).invariants) == ["linearizable"]
    extended = type("Own", (Checks,), {"invariants": (*Checks.invariants, linearizable())})
    assert names(extended.invariants) == ["done", "linearizable"]


@pytest.mark.parametrize("is_first", [True, False])
def test_a_change_on_one_side_of_a_diamond_applies(is_first):
    class Changed(Checks):
        invariants = ()

        @metric(unit="s")
        def pokes(self, sim):
            return 5

    bases = Changed, type("Unchanged", (Checks,), {})
    kind = type("Own", bases if is_first else bases[::-1], {})
    assert (kind.invariants, [spec.unit for spec in kind.metrics], names(kind.commands)) == ((), ["s"], ["poke"])


def test_a_plain_method_overrides_a_decorated_one():
    class Own(Checks, Pair):
        def pokes(self, sim):
            return -super().pokes(sim)

        def poke(self, sim):
            sim.meters.count("pokes", 2)

        def done(self, sim):
            return ""

    sim = simulate(Own, script="at 1s poke")
    assert (sim.metrics(), sim.invariants()[0]["holds"]) == ({"pokes": -2}, True)


def test_none_removes_a_declaration():
    kind = type("Own", (Checks, Pair), {"done": None, "pokes": None})
    assert (simulate(kind).invariants(), simulate(kind).metrics()) == ([], {})
