"""Every scenario warns about exactly those parameters that have no effect."""

import pytest

from engine.base.errors import CommandError, ParameterError, ScenarioError
from engine.declarations.ignored_params import ignored_warnings
from engine.declarations.params import read_params, specs
from scenarios.launch import launch_sides
from scenarios.registry import find
from tests.support.cases import Condition, cases
from tests.support.scenarios import NAMES

TEXT_VALUES = {"weights": "9,1,1", "profile": "A>B>C:3; B>C>A:2"}
TEXT_VALUES |= {"capacity": "cpu:2,gpu:1", "discounts": "0.5,0.6"}
NO_CONDITION = Condition("")


def other_value(spec, value):
    """Return a valid value of the parameter that differs from `value`, or None if it would have to name a file."""
    if spec.name == "topology":
        return "ring"
    if spec.choices:
        return next(choice for choice in spec.choices if choice != value)
    if spec.type == "yes/no":
        return not value
    if spec.type == "range":
        return "200ms-400ms"
    if spec.type == "text":
        return TEXT_VALUES.get(spec.name)
    if spec.type == "integer":
        smaller = max(value // 3, spec.low, 1)
        if smaller != value:
            return smaller
        return value + 2 if value + 2 <= spec.high else value - 1
    if value and value / 3 >= spec.low:
        return value / 3
    return 2 * value or 0.4


def outcome(name, values, condition=NO_CONDITION):
    """Return the digests, the metrics and message counts, and the notes of a short run."""
    _, *runs = launch_sides(find(name), values, condition.seed, condition.script.replace(";", "\n"))
    for sim in runs:
        if condition.until is None:
            sim.finish()
        else:
            sim.run(until=condition.until, events=condition.events)
    notes = [note.data for sim in runs for note in sim.trace.notes]  # a digest omits the content of a message
    return [sim.digest for sim in runs], [(sim.metrics(), sim.messages) for sim in runs], notes


def leaves_the_mode(condition, name):
    """Return whether the run of `condition` chooses a mode of its own, and so says nothing about the one under test."""
    mode_params = {parameter for variant in variants(name) for parameter in variant}
    return bool(mode_params & condition.params.keys()) or "switch" in condition.script.split()


def matters_under(condition, name, variant, parameter):
    """Return whether `parameter` changes the run of `condition` in the mode `variant`."""
    assert not leaves_the_mode(condition, name), f"the condition for {parameter} must not choose a mode"
    [spec] = [spec for spec in specs(find(name).Params) if spec.name == parameter]
    before = {**cases()[name].small, **condition.params, **variant}
    value = condition.changed.get(parameter, other_value(spec, before.get(parameter, spec.default)))
    try:
        changed = outcome(name, {**before, parameter: value}, condition)
    except ParameterError, ScenarioError, CommandError:  # the condition is meant for another mode
        return False
    try:
        return outcome(name, before, condition) != changed
    except ParameterError:  # the parameter permits the run
        return True


def variants(name):
    """Return the default parameters, and a variant for each other choice of each parameter."""
    result = [{}]
    for spec in specs(find(name).Params):
        if spec.type == "yes/no":
            result.append({spec.name: not spec.default})
        elif spec.name not in ("topology", "latency_model"):
            result += [{spec.name: choice} for choice in spec.choices if choice not in (spec.default, "file")]
    return result


def changes(name, variant):
    """Yield each parameter, whether changing it gives a warning, and the parameters before and after the change."""
    kind = find(name)
    before = {"loss": 0.05, **cases()[name].small, **variant}
    for spec in specs(kind.Params):
        value = other_value(spec, before.get(spec.name, spec.default))
        if spec.name not in variant and value is not None:
            after = {**before, spec.name: value}
            warnings = ignored_warnings(read_params(kind.Params, after))
            yield spec.name, any(text.startswith(f"{spec.name}=") for text in warnings), before, after


def ignored_without_warning(name, variant):
    """Yield each parameter that changes no run of `variant`, and gives no warning. Check that each warning is true."""
    baseline = None
    for parameter, warns, before, after in changes(name, variant):
        baseline = baseline or outcome(name, before)
        try:
            changed = outcome(name, after)
        except ParameterError, ScenarioError:  # an invalid combination
            continue
        if not warns:
            conditions = [one for one in cases()[name].conditional if parameter in one.names.split()]
            if changed == baseline and not any(matters_under(one, name, variant, parameter) for one in conditions):
                yield parameter
        elif name == "messaging" and parameter in ("brokers", "steps"):
            # Idle agents change the digest, and extra brokers shift the ids, and so the delays, of the pipeline.
            assert variant == {"steps": True} or changed[1] == baseline[1]
        else:
            assert changed[:2] == baseline[:2], f"{parameter} has an effect with {variant}, despite the warning"


@pytest.mark.integration
@pytest.mark.parametrize("name", NAMES)
def test_a_parameter_changes_the_default_run_or_gives_a_warning(name):
    assert not list(ignored_without_warning(name, {}))


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_a_parameter_changes_every_variant_or_gives_a_warning(name):
    found = [(variant, one) for variant in variants(name)[1:] for one in ignored_without_warning(name, variant)]
    assert found == []


@pytest.mark.integration
def test_a_condition_does_not_hide_a_parameter_that_a_mode_ignores(monkeypatch):
    monkeypatch.setattr("engine.declarations.ignored_params._applicable_rules", lambda params: [])
    assert "share_reputation" in ignored_without_warning("gossip", {"protocol": "rumour"})


@pytest.mark.parametrize(
    "condition",
    [Condition("k", params={"protocol": "rumour"}), Condition("k", "at 0s switch protocol rumour")],
    ids=["parameter", "command"],
)
def test_a_condition_cannot_borrow_the_effect_that_a_parameter_has_in_another_mode(condition):
    with pytest.raises(AssertionError, match="must not choose a mode"):
        matters_under(condition, "gossip", {}, "k")


@pytest.mark.parametrize("name", NAMES)
def test_rules_name_existing_parameters_values_and_commands(name):
    kind = find(name)
    known = {spec.name: spec for spec in specs(kind.Params)}
    for rule in kind.Params.ignored_params:
        assert {*rule.names, *rule.when, *rule.unless} <= known.keys()
        assert set(rule.commands) <= {"byzantine", "join", "upgrade", *(command.name for command in kind.commands)}
        for parameter, values in (*rule.when.items(), *rule.unless.items()):
            assert not known[parameter].choices or set(values) <= set(known[parameter].choices)


@pytest.mark.parametrize("name", NAMES)
def test_presets_and_experiments_give_no_warning(name):
    kind = find(name)
    for values in kind.presets.values():
        assert ignored_warnings(read_params(kind.Params, values)) == []
    for experiment in kind.experiments:
        commands = [line.split(maxsplit=2)[-1] for line in experiment.script.splitlines() if line.strip()]
        values = read_params(kind.Params, experiment.params)
        assert ignored_warnings(values, (), commands, experiment.params) == [], experiment.name
