"""The parameters of the workflow scenario."""

from collections.abc import Collection
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.workflow.protocol.asl.documents import is_inline_object
from scenarios.workflow.protocol.inputs.excerpts import excerpts_of
from scenarios.workflow.protocol.inputs.loading import BUILT_IN, GENERATED, is_inline, referenced_file
from scenarios.workflow.protocol.inputs.setup import Setup, load_setup


class WorkflowParams(NetworkParams, frozen=True, kw_only=True):
    """The definition and its data, the load, and the workers."""

    definition: Annotated[
        str,
        param(
            f"a file in the Amazon States Language, a CloudFormation template, or one of {', '.join(BUILT_IN)}",
            is_input=True,
            built_in=BUILT_IN,
        ),
    ] = "order"
    state_machine: Annotated[str, param("the state machine in a template; needed if it has several")] = ""
    definition_uri: Annotated[str, param("a file to use in place of the DefinitionUri of a template")] = ""
    data: Annotated[
        Literal["given", "generated"],
        param("where input and mocks are not set. given: they are {}; generated: they follow from the definition"),
    ] = "given"
    input: Annotated[
        str, param("input of every execution: inline JSON, a file, or generated", is_input=True, built_in=(GENERATED,))
    ] = "{}"
    mocks: Annotated[str, param("a file of task results in the format of Step Functions Local", is_input=True)] = ""
    test_case: Annotated[str, param("the test case in the mock file; needed if it has several")] = ""
    workers: Annotated[int, param("number of workers; each runs one task at a time", low=1, high=1000)] = 4
    executions: Annotated[int, param("number of executions to start; 0: no limit", low=0, high=100_000)] = 1
    rate: Annotated[float, param("executions started per second, at even intervals", low=1e-6, high=1e6)] = 1.0
    task_time: Annotated[
        float, param("time that every task and every vote takes", unit="s", low=0.0, high=86_400.0)
    ] = 1.0
    failure_rate: Annotated[
        float, param("probability that a task attempt fails, or that a worker votes no", low=0.0, high=1.0)
    ] = 0.0
    heartbeat: Annotated[
        float,
        param(
            "time between the heartbeats of a busy worker; it is declared dead after missing three",
            unit="s",
            low=0.01,
            high=86_400.0,
        ),
    ] = 1.0
    capabilities: Annotated[
        str, param("resources that workers can run, such as w-1=stock:*; w-2=payments:*. Other workers run all")
    ] = ""
    callback_time: Annotated[
        float,
        param(
            "time until a .waitForTaskToken task gets its callback, unless a command sends it",
            unit="s",
            low=0.0,
            high=1e8,
        ),
    ] = 0.0
    topology: Annotated[str, param("links in the drawing only; every agent can reach every other")] = "mesh"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("rate", when={"executions": 1}, hint="it sets the time between executions"),
        Ignored(
            "callback_time",
            when={"definition": ("order", "map-reduce", "approval")},
            commands=("redefine",),
            hint="it applies to a Task whose Resource ends in .waitForTaskToken",
        ),
    )

    def load(self) -> Setup:
        """Read the files and the texts that the parameters give. Raises ParameterError."""
        return load_setup(self)

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Name the file that a template refers to, so that sweeps check it, and mark an input that is not set."""
        input = GENERATED if self.data == GENERATED and "input" not in explicit else self.input
        definition_uri = self.definition_uri or referenced_file(self.definition, self.state_machine)
        return replace(self, definition_uri=definition_uri, input=input)

    def file_parameters(self) -> tuple[str, ...]:
        is_file = {
            "definition": self.definition not in BUILT_IN and not is_inline_object(self.definition),
            "definition_uri": self.definition_uri,
            "input": self.input != GENERATED and not is_inline(self.input),
            "mocks": self.mocks and not is_inline_object(self.mocks),
        }
        return tuple([name for name in is_file if is_file[name]])

    def input_excerpts(self) -> dict[str, str]:
        """Return what the run uses of each input. See `scenarios.inputs.excerpts`."""
        return excerpts_of(self)

    def input_warnings(self) -> tuple[str, ...]:
        return tuple(self.load().warnings([f"w-{number}" for number in range(1, self.workers + 1)]))
