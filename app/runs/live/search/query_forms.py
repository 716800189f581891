"""Fills in the forms of commands with the agents, amounts and duration of a search."""

import re
from typing import NamedTuple

from app.runs.live.commands.command_forms import AGENT_ARGUMENT_KINDS, CommandForm, LinkForm, is_keyword
from app.runs.live.commands.field_values import AMOUNT_KINDS, LINK_AMOUNTS, is_amount
from app.runs.live.search.query import EVERYONE, Query
from engine.base.commands.specs import ArgSpec

_MESSAGE_WORDS = frozenset(["message", "messages", "packets", "traffic"])


class Filled(NamedTuple):
    """A `form` with the parts of a search, and the parts for which it has no field."""

    form: CommandForm
    unused: tuple[str, ...]


def fill_form(form: CommandForm, query: Query) -> Filled:
    """Return `form` with the agents, the amounts and the duration of `query` in the fields that take them."""
    values = list(form.values)
    places = [index for index, argument in enumerate(form.args) if argument.kind in AGENT_ARGUMENT_KINDS]
    agents = _agents_for([form.args[index] for index in places], query)
    named = {index: selector for index, selector in zip(places, agents or (), strict=False) if selector}
    for index, selector in named.items():
        if selector in values and (other := values.index(selector)) in places and other not in named:
            values[other] = values[index]  # so that the payee does not remain the payer
        values[index] = selector

    fields = [
        index
        for index, argument in enumerate(form.args)
        if form.kind_of(argument) in AMOUNT_KINDS and not is_keyword(argument)
    ]
    duration, uses_duration = form.duration, form.duration is not None
    if uses_duration:
        duration = query.duration
    elif query.duration and (times := [one for one in fields if form.kind_of(form.args[one]) == "duration"]):
        values[times[0]], uses_duration = query.duration, True
        fields.remove(times[0])
    used = []
    for amount in query.values if named else query.amounts:
        if fitting := [one for one in fields if is_amount(form.kind_of(form.args[one]), amount)]:
            values[fitting[0]] = amount
            fields.remove(fitting[0])
        elif places and not named and form.args[places[0]].kind == "who" and _is_count(amount, query):
            named[places[0]] = values[places[0]] = amount
        elif duration == "" and amount[-1].isalpha() and is_amount("duration", amount) and not _has_amounts(form):
            duration = amount
        else:
            continue
        used.append(amount)
    for index in fields:
        if _asks_for_one(form.args[index], query):
            values[index] = "1"
    unused = query.unused(agents=agents is not None and bool(named), amounts=used, duration=uses_duration)
    if agents is None and places and query.agents:
        unused = unused or query.labels
    return Filled(form._replace(values=tuple(values), duration=duration), unused)


def _is_count(amount: str, query: Query) -> bool:
    """Return whether `amount` can stand for agents by itself, as in `crash 30%`."""
    return amount in query.values and is_amount("count", amount)


def _asks_for_one(argument: ArgSpec, query: Query) -> bool:
    """Return whether `argument` counts something of which `query` asks for one, as in `kill a worker`."""
    return bool(argument.counts and re.search(rf"\b(?:an?|one) {re.escape(argument.counts)}\b", query.text))


def _has_amounts(form: CommandForm) -> bool:
    """Return whether a time could be meant as an amount of the fault, as in `slow r1 200ms`."""
    return any(form.kind_of(argument) in AMOUNT_KINDS for argument in form.args)


def _agents_for(arguments: list[ArgSpec], query: Query) -> list[str] | None:
    """Return a selector or "" for each of the first `arguments`, or None if the agents of `query` do not fit them."""
    if len(arguments) > 1 and query.whom:
        sides = [query.who, query.whom]
    elif query.has_two_sides:
        return None
    else:
        last = max(len(arguments) - 1, 0)
        sides = [*[(term,) for term in query.agents[:last]], query.agents[last:]]
    if not any(sides):
        return []
    for argument, side in zip(arguments, sides, strict=False):
        if argument.kind == "agent" and side and (len(side) > 1 or query.is_group):
            return None
    return [",".join(side) for side in sides] if arguments else None


def fill_link_form(field: str, query: Query) -> tuple[LinkForm, tuple[str, ...]]:
    """Return the link form on `field` with the values of `query`, and the parts for which it has no field."""
    source, target, is_one_way = query.who, query.whom, query.is_one_way
    words = set(query.text.split())
    if not source and words.isdisjoint(_MESSAGE_WORDS):  # "add latency to r1"
        source, target, is_one_way = target, (), False
    elif len(source) == 2 and not (target or is_one_way) and words.isdisjoint(["links", "of"]):
        source, target = source[:1], source[1:]
    value = next((amount for amount in query.values if is_amount(LINK_AMOUNTS[field], amount)), "")
    ends = ",".join(source) or EVERYONE, ",".join(target) or EVERYONE
    form = LinkForm(field, value, *ends, is_both_ways=not is_one_way, duration=query.duration)
    return form, query.unused(agents=True, amounts=[value], duration=True)
