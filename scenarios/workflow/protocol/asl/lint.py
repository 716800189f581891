"""Warnings about values that the language allows, but that are probably mistakes."""

import re
from typing import Any

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import HTTP_ERROR_PREFIX, PREDEFINED_ERRORS, RESERVED_PREFIX
from scenarios.workflow.protocol.asl.fields import Fields, Report
from scenarios.workflow.protocol.asl.resources import APPROVE, CALLBACK_SUFFIX, QUORUM
from scenarios.workflow.protocol.asl.source import Location
from scenarios.workflow.protocol.asl.spelling import closest
from scenarios.workflow.protocol.asl.values import to_text

_PATH_OR_CALL = re.compile(r"\$\$?(?:(?:\.(?!\d)|\[)\S+)?|States\.\w+\(.*\)", re.DOTALL)
_STATES_VARIABLE = re.compile(r"\$states\.\w")
_TASK_TOKEN = re.compile(r"(?:\$\$|\$states\.context)\.Task\.Token")
# Also the objects that contain the token, such as the whole Context Object.
_MAY_READ_TOKEN = re.compile(r"(?:\$\$|\$states\.context)(?!\.(?:Execution|State|Map))|\$states(?!\.\w)")
# An integration without a suffix, or a Lambda function. A job (.sync) and an activity have a token too.
_REQUEST_RESPONSE = re.compile(r"arn:.*?:(?:states:::[\w:-]+|lambda:.*:function:.*)")


def lint_resource(resource: str, report: Report, location: Location) -> None:
    """Warn about a Resource that is meant to be built in, and is not."""
    if resource != APPROVE and (resource.lower().startswith("swarmscope:") or closest(resource, [APPROVE], 0.85)):
        report.warn(
            location,
            f"the Resource {abbreviate(resource)!r} is not built in, so it runs as an ordinary task; "
            f"did you mean {APPROVE!r}?",
        )


def lint_task_token(resource: str, fields: Fields) -> None:
    """Warn about an AWS Task that waits for a token that it does not send, or sends one and does not wait."""
    field, token = ("Arguments", "$states.context.Task.Token") if fields.is_jsonata else ("Parameters", "$$.Task.Token")
    sent = to_text([fields.values.get(field), fields.values.get("InputPath")])
    if resource.startswith("arn:") and resource.endswith(CALLBACK_SUFFIX) and not _MAY_READ_TOKEN.search(sent):
        problem = f"the Task waits for a callback, but does not send its task token; pass {token} in {field}"
    elif _REQUEST_RESPONSE.fullmatch(resource) and _TASK_TOKEN.search(sent):
        problem = f"the Task reads {token}, but does not wait for a callback; use an integration with {CALLBACK_SUFFIX}"
    else:
        return
    fields.report.warn(fields.at("Resource"), problem)


def lint_vote_arguments(fields: Fields) -> None:
    """Warn about arguments of a vote that resemble its settings. Other arguments are the user's own data."""
    field = "Arguments" if fields.is_jsonata else "Parameters"
    arguments = fields.values.get(field)
    for key in arguments if isinstance(arguments, dict) else ():
        name = key.removesuffix(".$")
        if name != QUORUM and closest(name, [QUORUM], 0.65):
            fix = f"did you mean {QUORUM + key.removeprefix(name)!r}?"
        elif closest(name, ["Timeout", "TimeoutSeconds"]):
            fix = f"set TimeoutSeconds on the state, outside {field}"
        else:
            continue
        fields.report.warn((*fields.at(field), key), f"{APPROVE} ignores {abbreviate(key)!r}; {fix}")


def lint_error_name(name: str, report: Report, location: Location) -> None:
    """Warn about an error name that has the reserved prefix, and is not predefined."""
    if name in PREDEFINED_ERRORS or name.startswith(HTTP_ERROR_PREFIX):
        return
    if name.lower().startswith(RESERVED_PREFIX.lower()):
        suffixes = [known.removeprefix(RESERVED_PREFIX) for known in PREDEFINED_ERRORS]
        if similar := closest(name[len(RESERVED_PREFIX) :], suffixes):
            fix = f"did you mean {RESERVED_PREFIX + similar!r}?"
        else:
            fix = f"name your own errors without the prefix {RESERVED_PREFIX!r}"
        report.warn(location, f"{abbreviate(name)!r} is not a predefined error name; {fix}")


def lint_text(value: Any, report: Report, location: Location, *, is_jsonata: bool, path_fix: str) -> None:
    """Warn about literal text that looks like an expression. `path_fix` says how JSONPath can evaluate a path here."""
    if not isinstance(value, str):
        return
    is_path = _PATH_OR_CALL.fullmatch(value)
    if is_jsonata and (is_path or _STATES_VARIABLE.match(value)):
        fix = "write a JSONata expression between {% and %}"
    elif is_path:
        fix = path_fix
    elif value.strip().startswith("{%") and value.strip().endswith("%}"):
        language_fix = 'the state uses JSONPath, and this needs "QueryLanguage": "JSONata"'
        fix = "remove the spaces outside {% and %}" if is_jsonata else language_fix
    else:
        return
    report.warn(location, f"{abbreviate(value)!r} is used as text and is not evaluated; {fix}")


def lint_result(value: Any, report: Report, location: Location) -> None:
    """Warn about expressions in the Result of a Pass state, which is literal at every depth."""
    if isinstance(value, (dict, list)):
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            lint_result(member, report, (*location, key))
    else:
        fix = "replace Result with Parameters, and end the field name in .$"
        lint_text(value, report, location, is_jsonata=False, path_fix=fix)
