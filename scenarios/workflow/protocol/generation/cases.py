"""A case: the generated data of one execution, as edits of the usual samples."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Slot, Source
from scenarios.workflow.protocol.asl.errors import TASK_FAILED
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.values import as_text
from scenarios.workflow.protocol.generation.samples import Edits, Form, form_with, forms_of, sample
from scenarios.workflow.protocol.outcome import Outcome


class Response(NamedTuple):
    """The input, or one result or error of a task."""

    edits: Edits
    is_error: bool = False

    def edited(self, edits: Edits) -> Response:
        """Return it with further `edits`. The slots around an edited one get the form that shows it."""
        merged = dict(self.edits)
        for slot, edit in edits.items():
            while edit is not MISSING and slot.parent is not None:
                form = form_with(slot)
                slot = slot.parent
                merged[slot] = Form.USUAL if form is forms_of(slot)[0] else form
        merged |= edits
        return Response({slot: value for slot, value in merged.items() if value is not Form.USUAL}, self.is_error)


USUAL_RESPONSES = (Response({}),)


class Case(NamedTuple):
    """The responses by state name or INPUT, in the order of the invocations. The last response repeats.

    `slots` has the root slot of each source that is generated.
    """

    slots: Mapping[Source, Slot]
    responses: Mapping[str, tuple[Response, ...]]

    def responses_of(self, state: str) -> tuple[Response, ...]:
        """Return the responses of a state."""
        return self.responses.get(state, USUAL_RESPONSES)

    def with_responses(self, responses: Mapping[str, tuple[Response, ...]]) -> Case:
        """Return the case with other `responses` for some states."""
        return Case(self.slots, {**self.responses, **responses})

    def input(self, tag: str) -> Any:
        """Return the input of the execution. `tag` is as in `sample`."""
        return sample(self.slots[Source(INPUT)], self.responses_of(INPUT)[0].edits, tag)

    def outcome(self, state: str, invocation: int, tag: str) -> Outcome:
        """Return the outcome of an invocation of the task in `state`."""
        responses = self.responses_of(state)
        edits, is_error = responses[min(invocation, len(responses) - 1)]
        value = sample(self.slots[Source(state, is_error)], edits, tag)
        if not is_error:
            return Outcome(value, is_generated=True)
        fields = value if isinstance(value, dict) else {}
        error, cause = as_text(fields.get("Error") or TASK_FAILED), as_text(fields.get("Cause", ""))
        return Outcome(error=error, cause=cause, is_generated=True)

    def structured_cause(self, state: str, tag: str) -> str:
        """Return a Cause for an error in `state` if the definition parses or splits it, or else an empty string."""
        slot = self.slots[Source(state, is_error=True)].members["Cause"]
        return as_text(sample(slot, {}, tag)) if slot.contents else ""

    def key(self) -> frozenset[object]:
        """Return a value that is equal for equal cases."""
        return frozenset(
            (state, index, response.is_error, frozenset((slot, repr(value)) for slot, value in response.edits.items()))
            for state, responses in self.responses.items()
            for index, response in enumerate(responses)
            if responses != USUAL_RESPONSES
        )
