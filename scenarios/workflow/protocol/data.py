"""The input of each execution and the outcome of each task: the user's own, or generated ones."""

from functools import cached_property, lru_cache
from hashlib import blake2b
from typing import Any

from scenarios.workflow.protocol.asl.analysis.mistakes import data_warnings
from scenarios.workflow.protocol.asl.analysis.slots import INPUT
from scenarios.workflow.protocol.asl.aws.integrations import shape_of
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.errors import Problem
from scenarios.workflow.protocol.asl.execution import TaskRequest
from scenarios.workflow.protocol.asl.resources import APPROVE
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.generation.plan import Plan, tag_of
from scenarios.workflow.protocol.inputs.mocks import Mocks
from scenarios.workflow.protocol.outcome import Outcome


class RunData:
    """The data for the executions of `definition`. It is a pure function of the seed, so agents store none of it.

    With `is_generated`, the outcomes that `mocks` lacks are generated, and so is an `input` of MISSING.
    """

    def __init__(self, definition: Definition, input: Any, mocks: Mocks, *, is_generated: bool) -> None:
        self.definition = definition
        self.mocks = mocks
        self.generates_input = input is MISSING
        self.is_generated = is_generated
        self._input = None if self.generates_input else input

    @cached_property
    def _key(self) -> int:
        """Identifies the data, so that runs and restored checkpoints share one plan."""
        parts = self.definition.name, self.definition.text, self._input, self.generates_input, self.is_generated
        return int.from_bytes(blake2b(ascii((parts, self.mocks)).encode(), digest_size=16).digest())

    def __eq__(self, other: object) -> bool:
        return isinstance(other, RunData) and self._key == other._key

    def __hash__(self) -> int:
        return self._key

    def __repr__(self) -> str:
        return "generated" if self.is_generated else "given"

    @property
    def given_input(self) -> Any:
        """The user's input, or MISSING."""
        return MISSING if self.generates_input else self._input

    def for_definition(self, definition: Definition) -> RunData:
        """Return the data for another definition, with the same input and mocks from the user."""
        return RunData(definition, self.given_input, self.mocks, is_generated=self.is_generated)

    def generates(self, state: str) -> bool:
        """Return whether the outcomes of the task in `state` are generated."""
        if not self.is_generated or state in self.mocks.responses or state not in self.definition.states:
            return False
        return self.definition.states[state].task_resource not in ("", APPROVE)

    def is_vote(self, task: TaskRequest) -> bool:
        """Return whether `task` is decided by a vote. A mock takes the place of the vote."""
        return task.resource == APPROVE and task.state not in self.mocks.responses

    def has_unknown_shape(self, state: str) -> bool:
        """Return whether it generates the result of an AWS action without knowing the fields of that action."""
        return self.generates(state) and shape_of(self.definition.states[state].task_resource) is None

    def warnings(self) -> tuple[Problem, ...]:
        """Return warnings about the data that the definition reads."""
        supplied = [*self.mocks.responses, *([] if self.generates_input else [INPUT])]
        return data_warnings(self.definition, frozenset(supplied))

    def input_of(self, seed: int, execution: int) -> Any:
        """Return the input of the execution with this number."""
        if not self.generates_input:
            return self._input
        return plan_of(self).case_of(seed, execution).input(tag_of(seed, execution))

    def outcome(self, seed: int, task: TaskRequest) -> Outcome:
        """Return the outcome of `task`."""
        if not self.generates(task.state):
            return self.mocks.outcome(task)
        return self.generated_outcome(seed, task.execution, task.state, task.invocation)

    def random_failure_cause(self, seed: int, task: TaskRequest) -> str:
        """Return the Cause of a random failure of `task`. It is generated if the definition parses it."""
        cause = ""
        if self.generates(task.state):
            cause = (
                plan_of(self).case_of(seed, task.execution).structured_cause(task.state, tag_of(seed, task.execution))
            )
        return cause or f"{task.state} failed at random"

    def generated_outcome(self, seed: int, execution: int, state: str, invocation: int) -> Outcome:
        """Return the outcome of an invocation of a task that it `generates`."""
        return plan_of(self).case_of(seed, execution).outcome(state, invocation, tag_of(seed, execution))


@lru_cache(maxsize=8)
def plan_of(data: RunData) -> Plan:
    """Return the generated cases of `data`."""
    return Plan(data.definition, data.given_input, data.mocks)
