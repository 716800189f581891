"""The ARN of an execution. A definition does not state whether its workflow is Standard or Express."""

import json
import re
from functools import lru_cache

from scenarios.workflow.protocol.asl.aws.integrations import ARN_PREFIX
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.execution import Execution
from scenarios.workflow.protocol.asl.resources import WAITING_SUFFIXES
from scenarios.workflow.protocol.asl.rewriting import without_comments
from scenarios.workflow.protocol.asl.values import to_text

# The end of States.ArrayGetItem(States.StringSplit(ID, ':'), 8) or of $split(ID, ':')[8], in JSON text.
_NINTH_PART = re.compile(r"""\.Execution\.Id *, *(?:':'|\\":\\") *\) *[,\[] *8 *[)\]]""")


def execution_arn(execution: Execution) -> str:
    """Return the value of `$$.Execution.Id`."""
    names = f"{execution.definition.name}:{execution.name}"
    if _is_express(execution.definition):
        return f"{ARN_PREFIX}:express:{names}:00000000-0000-4000-8000-{execution.number:012x}"
    return f"{ARN_PREFIX}:execution:{names}"


@lru_cache(maxsize=32)
def _is_express(definition: Definition) -> bool:
    """Return whether `definition` reads the part that only an Express ARN has, and waits for no job or callback."""
    waits = any(state.task_resource.endswith(WAITING_SUFFIXES) for state in definition.states.values())
    return not waits and bool(_NINTH_PART.search(to_text(without_comments(json.loads(definition.text)))))
