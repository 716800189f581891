"""Loads the files and the text parameters of a run, once."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec import Struct

from engine.base.commands.selection import suggest
from engine.base.errors import FileError, ParameterError
from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.resources import APPROVE
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.capabilities import Capabilities, parse_capabilities
from scenarios.workflow.protocol.data import RunData
from scenarios.workflow.protocol.inputs.loading import GENERATED, load_definition, load_input
from scenarios.workflow.protocol.inputs.mocks import Mocks, load_mocks

if TYPE_CHECKING:
    from scenarios.workflow.protocol.params import WorkflowParams


class Setup(Struct, frozen=True):
    """The initial definition with its data, and the workers' capabilities."""

    data: RunData
    capabilities: Capabilities

    @property
    def definition(self) -> Definition:
        """The initial definition."""
        return self.data.definition

    def warnings(self, workers: list[str]) -> Iterator[str]:
        """Yield what is probably a mistake in a run with these `workers`."""
        yield from map(str, self.definition.warnings)
        if self.data.is_generated:  # generated data can hide these mistakes
            yield from map(str, self.data.warnings())
        resources = {name: state.task_resource for name, state in self.definition.states.items() if state.task_resource}
        for name in self.data.mocks.responses:
            if name not in resources:
                yield f"the test case mocks {name!r}, which is not a Task of the definition{suggest(name, resources)}"
        for worker in self.capabilities.patterns:
            if worker not in workers:
                yield f"capabilities names {worker}, which is not one of the initial workers"
        for name, resource in resources.items():
            is_mocked = name in self.data.mocks.responses
            if isinstance(self.definition.states[name], model.Map) and not (is_mocked or self.data.is_generated):
                yield f"the ItemReader of {name!r} gives no items, because S3 is not contacted; mock that state"
            is_vote = resource == APPROVE and not is_mocked
            if not is_vote and not any(self.capabilities.allows(worker, resource) for worker in workers):
                yield f"no worker can run {name!r}; add its resource {resource} to the capabilities of a worker"


def load_setup(params: WorkflowParams) -> Setup:
    """Load the files and the texts in `params`. Raises ParameterError."""
    is_generated = params.data == GENERATED
    if params.test_case and not params.mocks:
        raise ParameterError(f"test_case={params.test_case} needs a mock file; set mocks=FILE")
    if params.input == GENERATED and not is_generated:
        raise ParameterError(f"input={GENERATED} needs data={GENERATED}; for a file of that name, write ./{GENERATED}")
    try:
        definition = load_definition(params.definition, params.state_machine, params.definition_uri)
        mocks = load_mocks(params.mocks, definition.name, params.test_case) if params.mocks else Mocks()
        input = MISSING if params.input == GENERATED else load_input(params.input)
    except FileError as error:
        raise ParameterError(str(error)) from error
    return Setup(RunData(definition, input, mocks, is_generated=is_generated), parse_capabilities(params.capabilities))
