"""Says where the data that an expression does not find should come from, or why it never exists."""

from collections.abc import Sequence
from difflib import get_close_matches
from functools import lru_cache

from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.asl.analysis.formulas import Conditional
from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Slot
from scenarios.workflow.protocol.asl.analysis.symbols import Absent, Array, Symbol, join, leaves, why_absent
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.errors import QUERY_EVALUATION_ERROR, EvaluationError, MissingDataError
from scenarios.workflow.protocol.asl.execution import Execution
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.values import to_text

MAX_QUOTED_DATA = 300  # characters
MIN_SIMILARITY = 0.8  # of a field that may be a misspelling


def explain(error: EvaluationError, state: str, execution: Execution) -> str:
    """Return the cause of an error in `state`: where it arose and, if data is missing, how to supply it."""
    cause = f"the state {state} failed in {error.field}: {error.problem}"
    if not (isinstance(error, MissingDataError) and execution.gives_advice):
        return cause
    cause += _advice(error, execution)
    if error.data is MISSING:
        return cause
    data = to_text(error.data)
    return f"{cause}. The data was {data if len(data) <= MAX_QUOTED_DATA else data[: MAX_QUOTED_DATA - 1] + '…'}"


def filter_hint(definition: Definition, state: str, field: str) -> str:
    """Return a hint for an error with generated data, if the field has a filter or reads the matches of one."""
    findings = _analyze(definition, None).findings
    values = [read.value for read in findings.reads.values() if (read.state, read.field) == (state, field)]
    depends_on_filter = (state, field) in findings.filtering_fields or (
        findings.filters and any(isinstance(value, Conditional) for value in values)
    )
    if not depends_on_filter or any(map(why_absent, values)):
        return ""
    return (
        "the generated data may be the cause, because it may not satisfy a filter; set input or mocks to your own data"
    )


def follow(symbol: Symbol, keys: Sequence[str | int]) -> Symbol:
    """Return what a JSONPath with these `keys` selects in `symbol`."""
    for key in keys:
        symbol = join([_child(origin, key) for origin in leaves(symbol)])
    return symbol


def _child(symbol: Symbol, key: str | int) -> Symbol:
    if isinstance(key, str) and isinstance(symbol, Array) and symbol.builder:
        reason = f"the state {symbol.builder} puts an array there, which has no field {key!r}; see its ResultPath"
        return Absent(reason, symbol.builder)
    return symbol.child(key)


def _suggestion(error: MissingDataError) -> str:
    """Name a field of the data that resembles the first missing one, if there is one."""
    data = error.data
    for key in error.keys:
        if not (isinstance(data, dict) and isinstance(key, str)):
            break
        if key not in data:
            similar = get_close_matches(key, list(data), n=1, cutoff=MIN_SIMILARITY)
            return f". If {key!r} is a misspelling, write {similar[0]!r}" if similar else ""
        data = data[key]
    return ""


def _advice(error: MissingDataError, execution: Execution) -> str:
    """Return the text that follows the problem: how to supply the missing data, or why nothing can."""
    origins = _origins(error, execution)
    absent = [origin for origin in origins if isinstance(origin, Absent)]
    slots = {origin.source.state: origin for origin in origins if isinstance(origin, Slot)}
    lacking = {origin.state: origin for origin in absent if origin.state not in slots}
    # After a loop, the data may come from several sources. The one that ran last has replaced the others.
    earlier = reversed(execution.states[:-1]) if len(origins) > 1 else ()
    latest = next((state for state in earlier if state in slots or state in lacking), "")
    if latest and latest in lacking and len(absent) < len(origins):
        fix = "keep the value in a variable" if error.error == QUERY_EVALUATION_ERROR else "set ResultPath to keep both"
        return f"; the output of {latest} has replaced the earlier data, so {fix} ({lacking[latest].reason})"
    advice = absent[0].reason if absent else ""
    if slots:
        advice = _supply(slots.get(latest) or next(iter(slots.values())))
    return (advice and f"; {advice}") + _suggestion(error)


def _origins(error: MissingDataError, execution: Execution) -> list[Symbol]:
    """Return the possible sources of the missing value, along the transitions that `execution` has taken."""
    scope = _analyze(execution.definition, frozenset(execution.transitions)).findings.scopes.get(error.expression)
    if scope is None:
        return []
    symbol = scope.root(error.root)
    if error.error == QUERY_EVALUATION_ERROR:
        for key in error.keys:
            symbol = (symbol.item() if symbol.is_array else symbol).child(key)  # JSONata looks for a field in the items
    else:
        symbol = follow(symbol, error.keys)
    return leaves(symbol)


@lru_cache(maxsize=32)
def _analyze(definition: Definition, taken: frozenset[Transition] | None) -> Analysis:
    return Analysis(definition, {}, taken)


def _supply(slot: Slot) -> str:
    if slot.source.state == INPUT:
        return f"supply {slot.place} in the parameter input"
    return f"supply {slot.place} in {slot.source}, with the parameter mocks"
