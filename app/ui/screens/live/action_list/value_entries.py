"""The entries that open a form on one field or one value. The list of actions shows them only in a search."""

import re
from collections.abc import Callable, Collection, Iterator
from functools import partial

from msgspec.structs import replace

from app.runs.live.commands.command_forms import CommandForm
from app.runs.live.pacing.driver import MAX_SPEED, MIN_SPEED
from app.runs.live.search.query import Query
from app.runs.live.seed_spec import SEED
from app.ui.bindings.entries import ActionEntry
from app.ui.screens.fields import choices_of
from app.ui.screens.parameter_rules import FormParameters
from engine.base.duration import format_duration, parse_duration
from engine.base.errors import ParameterError
from engine.base.numbers import read_float
from engine.base.separators import normalize_number
from engine.declarations.params import ParamSpec, read_value
from engine.simulation import Simulation

SIZE_KEYWORDS = "number size scale more fewer agents nodes"
MAX_AMOUNT_CHARS = 16
_ABSOLUTE_SPEED_WORDS = frozenset(["set", "the", "speed", "play", "playback", "run", "to", "at"])


def choice_entries(
    form: CommandForm, explanation: str, open_form: Callable[[CommandForm], None]
) -> Iterator[ActionEntry]:
    """Yield an entry for each choice in `form` but the current one. `explanation` may describe the choices."""
    for index, argument in enumerate(form.args):
        if len(argument.choices) < 2:
            continue
        for choice in argument.choices:
            chosen = form._replace(values=(*form.values[:index], choice, *form.values[index + 1 :]))
            if chosen.values != form.unchanged:
                help_text = describe_choice(explanation, choice) or form.help
                run = partial(open_form, chosen)
                yield ActionEntry(f"{form.title}: {choice}", help_text, "", run, keywords="switch")


def parameter_entries(
    parameters: FormParameters,
    switchable: Collection[str],
    without_effect: Collection[str],
    query: Query,
    open_dialog: Callable[[str, str], None],
) -> Iterator[ActionEntry]:
    """Yield an entry for each parameter that is not `switchable`, and one for each of its other choices.

    A parameter without choices gets the first value of `query`, if its type can take it. `open_dialog` takes the name
    of the parameter, and a new value or "".
    """
    for spec in parameters.specs:
        if spec.name in switchable:
            continue
        has_effect = spec.name not in without_effect
        is_counted = any(label.removesuffix("s") in spec.name for label in query.labels)  # 7 replicas are not f=7
        value = next(iter(() if choices_of(spec) else query.amounts if is_counted else query.values), "")
        if value and not _can_take(spec, value, query):
            value = ""
        entry = ActionEntry(
            f"Set {spec.name}: {value}" if value else f"Set {spec.name}",
            f"New run: {spec.help}",
            "",
            partial(open_dialog, spec.name, value),
            keywords=_keywords_of(spec, is_size=spec.name in parameters.size_names[:1]),
            has_effect=has_effect,
            ignores=query.unused(amounts=[value]),
            parameter=spec.name if value else "",
            setting=(spec.name, value) if value else None,
            starts_new_run=True,
            full_names=(spec.name,),
        )
        yield entry if is_counted else _with_derived_size(entry, parameters, spec, query, open_dialog)
        for choice in spec.choices:
            if choice != spec.default:
                help_text = f"New run: {describe_choice(spec.help, choice) or spec.help}"
                run = partial(open_dialog, spec.name, choice)
                yield ActionEntry(
                    f"Set {spec.name}: {choice}",
                    help_text,
                    "",
                    run,
                    keywords="switch",
                    has_effect=has_effect,
                    ignores=query.unused(),
                    setting=(spec.name, choice),
                    starts_new_run=True,
                    full_names=(spec.name, choice),
                )


def _with_derived_size(
    entry: ActionEntry,
    parameters: FormParameters,
    spec: ParamSpec,
    query: Query,
    open_dialog: Callable[[str, str], None],
) -> ActionEntry:
    """Return the `entry` of `spec` with the value that gives the agents that `query` counts: f=2 for 7 replicas.

    If no value gives exactly that number, the entry names the closest ones.
    """
    if not query.how_many.isdecimal() or len(query.how_many) >= MAX_AMOUNT_CHARS:
        return entry
    label, count = query.text, int(query.how_many)
    sizes = parameters.sizes_near(spec, label.removesuffix("s"), count)
    for value, size in sizes.items():
        if size == count:
            return entry._replace(
                title=f"Set {spec.name}: {value}",
                help=f"New run with {count} {label}",
                run=partial(open_dialog, spec.name, str(value)),
                setting=(spec.name, str(value)),
                ignores=query.unused(amounts=[query.how_many]),
            )
    closest = [f"{spec.name}={value} gives {size} {label}" for value, size in sizes.items()]
    return entry._replace(why_ignored="; ".join(closest))


def speed_entries(query: Query, set_speed: Callable[[float], None]) -> Iterator[ActionEntry]:
    """Yield the entry that plays at the speed that `query` has, as in "speed 4x"."""
    value = next(iter(query.values), "")
    speed = read_float(normalize_number(value.strip("x"))) if len(value) < MAX_AMOUNT_CHARS else None
    is_absolute = _ABSOLUTE_SPEED_WORDS.issuperset(query.text.split())  # unlike "2x faster"
    if speed is not None and MIN_SPEED <= speed <= MAX_SPEED and is_absolute:
        help_text = "Set the virtual seconds that pass in each real second"
        entry = ActionEntry(f"Speed {speed:g}×", help_text, "", partial(set_speed, speed), keywords="play playback run")
        yield entry._replace(ignores=query.unused(amounts=[value]))


def go_to_target(query: Query, sim: Simulation) -> str | None:
    """Return the time or the event that `query` leads to, as in "go to 5s" or "back 3 events", or None."""
    value, words = next(iter(query.values), ""), set(query.text.split())
    direction = -1 if words & {"back", "rewind"} else 1 if words & {"forward", "ahead", "skip", "step"} else 0
    direction = 0 if "to" in words else direction
    if value.isdecimal() and len(value) < MAX_AMOUNT_CHARS and words & {"event", "events", "step", "steps"}:
        return f"#{max(0, sim.events + direction * int(value)) if direction else value}"
    try:
        time = parse_duration(value)
    except ParameterError:
        return None
    return format_duration(max(0, sim.now + direction * time) if direction else time)


def _can_take(spec: ParamSpec, value: str, query: Query) -> bool:
    """Return whether `value` has the type of the parameter. The form explains a value that is only out of range."""
    if spec.type == "text":  # any value has this type, so a value alone is not a reason to offer the parameter
        return bool(query.text)
    try:
        read_value(replace(spec, low=None, high=None), value)
    except ParameterError:
        return False
    return True


def _keywords_of(spec: ParamSpec, *, is_size: bool) -> str:
    if spec.name == SEED.name:
        return "same choose number"
    size_words = f"{SIZE_KEYWORDS} {spec.help}" if is_size else ""
    return f"{choice_keywords(spec.help, str(spec.default)) if spec.choices else ''} {size_words}"


def choice_keywords(explanation: str, current: str) -> str:
    """Return the search words of a parameter with choices: its `current` one, and what `explanation` says first.

    In "pricing rule. first-price: the winner's own bid", that is "pricing rule".
    """
    subject = explanation.partition(". ")[0]
    return f"{current} {'' if ':' in subject else subject}"


def describe_choice(explanation: str, choice: str) -> str:
    """Return what a text such as "push: send updates; pull: ask for them" says about `choice`, or ""."""
    match = re.search(rf"(?<![\w-]){re.escape(choice)}: (.+?)(?:[;.] |$)", explanation)
    return match[1] if match else ""
