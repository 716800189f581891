"""Follows the data through all states of a definition."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.analysis.expressions import evaluate, formula_of
from scenarios.workflow.protocol.asl.analysis.formulas import Formula
from scenarios.workflow.protocol.asl.analysis.scope import Findings, SymbolicScope, Write
from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Slot, Source
from scenarios.workflow.protocol.asl.analysis.symbols import (
    UNKNOWN,
    Array,
    Known,
    Record,
    Repeated,
    Symbol,
    join,
    with_field,
)
from scenarios.workflow.protocol.asl.aws.integrations import example_of, integration_of, shape_of
from scenarios.workflow.protocol.asl.aws.shapes import ANY, Shape
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.dataflow import DataFlow
from scenarios.workflow.protocol.asl.errors import TASK_FAILED
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.scope import Constant
from scenarios.workflow.protocol.asl.templates import ObjectTemplate

PASSES = 3  # over all states: the later ones bring data around loops, and use the types that the first has found

_ERROR_OUTPUT = Shape({"fields": {"Error": "string", "Cause": "string"}})


class _Data(NamedTuple):
    """The data and the variables that one state passes to the next."""

    value: Symbol
    variables: Mapping[str, Symbol]


class Analysis:
    """The needs of a definition. `slots` has the root slot of each source, and `conditions` the rules of each Choice.

    `given` has the values that the user supplies, by state name or INPUT; those sources get no slots. With `taken`,
    only these transitions are followed.
    """

    def __init__(
        self, definition: Definition, given: Mapping[str, Sequence[Any]], taken: Collection[Transition] | None = None
    ) -> None:
        self.definition = definition
        self.slots: dict[Source, Slot] = {}
        self.conditions: dict[str, list[Formula]] = {}
        self._given = given
        self._taken = taken
        self._arrivals: dict[str, dict[object, _Data]] = {}  # by state, and then by the way that leads there
        self._orders: dict[str, list[model.State]] = {}  # by the first state of a branch
        self.findings = Findings(self._source(INPUT, ""))
        for _ in range(PASSES):
            self._run_branch(definition.start, _Data(self.findings.input, {}))

    # Sources

    def _source(self, state: str, resource: str) -> Symbol:
        """Return the symbol for the input, or for the result of a task."""
        if state in self._given:
            return join([Known(value) for value in self._given[state]])
        source = Source(state)
        if source not in self.slots:
            shape = shape_of(resource) or ANY
            self.slots[source] = slot = Slot(source, "result" if state else "input", shape=shape)
            if shape.type:
                slot.subject = f"{state} calls {integration_of(resource)}, whose result"
            slot.adopt(example_of(resource))
        return self.slots[source]

    def _error(self, state: str) -> Symbol:
        """Return the symbol for the Error Output of a task."""
        if state in self._given:
            return UNKNOWN
        source = Source(state, is_error=True)
        if source not in self.slots:
            self.slots[source] = slot = Slot(source, "error", shape=_ERROR_OUTPUT)
            slot.subject = f"the error that a Catch receives from {state}"
            slot.adopt({"Error": TASK_FAILED, "Cause": "a generated error"})
        return self.slots[source]

    # Transitions

    def _run_branch(self, start: str, data: _Data) -> tuple[Symbol, Symbol]:
        """Evaluate the states of a branch once. Return its output, and the errors that it can raise."""
        self._arrivals.setdefault(start, {})["start"] = data
        outputs: list[Symbol] = []
        errors: list[Symbol] = []
        for state in self._order(start):
            if arrivals := self._arrivals.get(state.name):
                value, variables = _merge(list(arrivals.values()))
                self._run_state(
                    state, SymbolicScope(self.findings, state.name, value, value, variables), outputs, errors
                )
        return join(outputs), join(errors)

    def _order(self, start: str) -> list[model.State]:
        """Return the states of a branch, in an order in which only loops lead backwards."""
        if start not in self._orders:
            states = self.definition.states
            names = model.reverse_postorder(start, lambda name: [step.target for step in states[name].transitions()])
            self._orders[start] = [states[name] for name in names]
        return self._orders[start]

    def _send(self, transition: Transition, way: object, data: _Data) -> None:
        if self._taken is None or transition in self._taken:
            self._arrivals.setdefault(transition.target, {})[transition.source, way] = data

    # States

    def _run_state(self, state: model.State, raw: SymbolicScope, outputs: list[Symbol], errors: list[Symbol]) -> None:
        """Evaluate `state`. Add to the `outputs` and the `errors` of its branch."""
        scope = replace(raw, data=evaluate(state.flow.input_path, raw)) if state.flow.input_path else raw
        result, error = self._work(state, scope)
        if isinstance(state, model.Choice):
            self.conditions[state.name] = [formula_of(rule.condition, scope) for rule in state.rules]
            for index, rule in enumerate(state.rules):
                self._send(Transition(state.name, rule.next), index, _finish(rule.flow, scope, result))
        if state.next:
            self._send(Transition(state.name, state.next), "next", _finish(state.flow, scope, result))
        elif not isinstance(state, (model.Choice, model.Fail)):
            outputs.append(_finish(state.flow, scope, result).value)
        if error:
            errors.append(error)
            for index, catcher in enumerate(state.catchers):
                caught = _finish(catcher.flow, replace(raw, error_output=error), error)
                self._send(Transition(state.name, catcher.next, is_catch=True), index, caught)

    def _work(self, state: model.State, scope: SymbolicScope) -> tuple[Symbol, Symbol | None]:
        """Return the result of `state`, and its Error Output if it can have one."""
        arguments = evaluate(state.flow.arguments, scope) if state.flow.arguments else scope.data
        match state:
            case model.Pass():
                return evaluate(state.result, scope) if state.result else arguments, None
            case model.Task():
                self.findings.task_inputs[state.name] = scope.input
                evaluate(state.timeout, scope)
                evaluate(state.heartbeat, scope)
                return self._source(state.name, state.resource), self._error(state.name)
            case model.Wait():
                evaluate(state.seconds or state.until, scope)
            case model.Fail():
                return UNKNOWN, Record({"Error": evaluate(state.error, scope), "Cause": evaluate(state.cause, scope)})
            case model.Parallel():
                ends = [self._run_branch(start, _Data(arguments, scope.variables)) for start in state.starts]
                return Array([output for output, _ in ends], state.name), join([error for _, error in ends])
            case model.Map():
                return self._map(state, scope)
        return scope.data, None

    def _map(self, state: model.Map, scope: SymbolicScope) -> tuple[Symbol, Symbol]:
        for setting in (state.max_concurrency, state.tolerated_count, state.tolerated_percentage):
            evaluate(setting, scope)
        if reader := state.reader:
            evaluate(reader.arguments, scope)
            evaluate(reader.max_items, scope)
            items = self._source(state.name, reader.resource)
        else:
            items = evaluate(state.items, scope)
        item = evaluate(state.selector, replace(scope, item=items.item())) if state.selector else items.item()
        if batcher := state.batcher:
            evaluate(batcher.max_items, scope)
            evaluate(batcher.max_bytes, scope)
            item = Record({"Items": Repeated(item), "BatchInput": evaluate(batcher.batch_input, scope)}, state.name)
        output, error = self._run_branch(state.start, _Data(item, scope.variables))
        error = join([error, self._error(state.name)]) if reader else error
        if state.writer and state.writer.arguments:
            evaluate(state.writer.arguments, scope)
            return UNKNOWN, error
        is_flattened = state.writer is not None and state.writer.flattens and output.is_array
        return Repeated(output.item() if is_flattened else output, items.length(), state.name), error


def _finish(flow: DataFlow, scope: SymbolicScope, result: Symbol) -> _Data:
    """Return the output of a state and the variables after it, as `DataFlow.finish` does."""
    scope = replace(scope, data=result, result=result)
    variables = scope.variables
    if isinstance(flow.assign, (Constant, ObjectTemplate)):
        assigned = evaluate(flow.assign, scope)
        names = flow.assign.value if isinstance(flow.assign, Constant) else flow.assign.members
        variables = {**variables, **{name: assigned.member(name) for name in names}}
    if flow.result_selector:
        scope = replace(scope, data=evaluate(flow.result_selector, scope))
    if flow.result_path:
        scope.findings.writes[flow.result_path] = Write(scope.state, scope.input, flow.result_path.keys, scope.data)
        scope = replace(scope, data=with_field(scope.input, flow.result_path.keys, scope.data))
    elif flow.discards_result:
        scope = replace(scope, data=scope.input)
    return _Data(evaluate(flow.output, scope) if flow.output else scope.data, variables)


def _merge(arrivals: Sequence[_Data]) -> _Data:
    """Return the data of a state that several ways lead to."""
    variables = arrivals[0].variables
    if any(arrival.variables is not variables for arrival in arrivals):
        names = {name: None for arrival in arrivals for name in arrival.variables}
        variables = {name: join([one.variables[name] for one in arrivals if name in one.variables]) for name in names}
    return _Data(join([arrival.value for arrival in arrivals]), variables)
