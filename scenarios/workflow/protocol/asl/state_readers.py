"""Compiles the fields that are specific to each type of state, except for those of a Map."""

from collections.abc import Callable
from typing import Any, Protocol

from msgspec.structs import replace

from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.conditions import read_condition
from scenarios.workflow.protocol.asl.dataflow import DataFlow, read_flow
from scenarios.workflow.protocol.asl.errors import ALL
from scenarios.workflow.protocol.asl.fields import Fields
from scenarios.workflow.protocol.asl.lint import (
    lint_error_name,
    lint_resource,
    lint_result,
    lint_task_token,
    lint_vote_arguments,
)
from scenarios.workflow.protocol.asl.resources import APPROVE, DEFAULT_VOTE_SECONDS
from scenarios.workflow.protocol.asl.scope import ERROR_OUTPUT, RESULT, Constant
from scenarios.workflow.protocol.asl.settings import (
    MAX_SECONDS,
    STRING,
    TIMESTAMP,
    integer,
    number,
    read_literal,
    read_setting,
)
from scenarios.workflow.protocol.asl.templates import read_template
from scenarios.workflow.protocol.asl.values import to_text

PASSING_FLOW = ("InputPath", "OutputPath", "Output")
RESULT_FLOW = (*PASSING_FLOW, "ResultSelector", "ResultPath", "Assign")
_WORK_FLOW = (*RESULT_FLOW, "Parameters", "Arguments")

Members = dict[str, Any]
"""Keyword arguments for a class of `model`."""


class Linker(Protocol):
    """Connects a state to the rest of the definition."""

    def target(self, fields: Fields, name: str, *, required: bool = False) -> str:
        """Return the state that the field `name` leads to, or an empty string."""

    def branch(self, fields: Fields, index: int) -> str:
        """Compile a nested state machine, and return the name of its first state."""


def read_next(fields: Fields, linker: Linker) -> str:
    """Return the `Next` state, or an empty string for `End`."""
    is_end = fields.get("End", bool)
    if is_end is False and not fields.has("Next"):
        fields.error("End", f'{fields.noun} needs Next or "End": true')
    elif is_end is not False:
        fields.one_of("Next", "End", required=True)
    return linker.target(fields, "Next")


def read_error_handling(fields: Fields, linker: Linker) -> Members:
    """Return the retriers and the catchers of a Task, a Parallel or a Map."""
    retriers = list(fields.children("Retry", "a retrier"))
    catchers = list(fields.children("Catch", "a catcher"))
    return {
        "retriers": tuple([_read_retrier(retrier, retrier is retriers[-1]) for retrier in retriers]),
        "catchers": tuple([_read_catcher(catcher, catcher is catchers[-1], linker) for catcher in catchers]),
    }


def _read_error_names(fields: Fields, is_last: bool) -> tuple[str, ...]:
    names = fields.get("ErrorEquals", list, required=True)
    if names is None:
        return ()
    if not names or not all(isinstance(name, str) for name in names):
        fields.error("ErrorEquals", 'ErrorEquals must list error names, such as ["States.ALL"]')
    elif ALL in names and (len(names) > 1 or not is_last):
        fields.error("ErrorEquals", f"{ALL} must be the only name in its ErrorEquals, and in the last entry")
    else:
        for index, name in enumerate(names):
            lint_error_name(name, fields.report, (*fields.at("ErrorEquals"), index))
    return tuple(names)


def _read_retrier(fields: Fields, is_last: bool) -> model.Retrier:
    interval = read_literal(fields, "IntervalSeconds", integer(0))
    max_attempts = read_literal(fields, "MaxAttempts", integer(0))
    retrier = model.Retrier(
        errors=_read_error_names(fields, is_last),
        interval=1 if interval is None else interval,
        max_attempts=3 if max_attempts is None else max_attempts,
        backoff_rate=read_literal(fields, "BackoffRate", number(1, MAX_SECONDS)) or 2.0,
        max_delay=read_literal(fields, "MaxDelaySeconds", integer(1)) or MAX_SECONDS,
        has_jitter=fields.word("JitterStrategy", "FULL", "NONE") == "FULL",
    )
    fields.finish()
    return retrier


def _read_catcher(fields: Fields, is_last: bool, linker: Linker) -> model.Catcher:
    errors = _read_error_names(fields, is_last)
    flow = read_flow(fields, ("ResultPath", "Output", "Assign"), ERROR_OUTPUT)
    catcher = model.Catcher(errors, linker.target(fields, "Next", required=True), flow)
    fields.finish()
    return catcher


def read_resource(fields: Fields, *, required: bool = True) -> str:
    """Return the `Resource`. A CloudFormation reference such as `{"Ref": "Name"}` is kept as text."""
    value = fields.values.get("Resource")
    if (
        fields.has("Resource")
        and isinstance(value, dict)
        and [key.partition("::")[0] for key in value] in (["Ref"], ["Fn"])
    ):
        return to_text(value)
    resource = fields.get("Resource", str, required=required) or ""
    lint_resource(resource, fields.report, fields.at("Resource"))
    return resource


def _read_task(fields: Fields, linker: Linker) -> Members:
    timeout = read_setting(fields, "TimeoutSeconds", integer(1, example=300))
    heartbeat = read_setting(fields, "HeartbeatSeconds", integer(1, example=60))
    if isinstance(timeout, Constant) and isinstance(heartbeat, Constant) and heartbeat.value >= timeout.value:
        fields.report.warn(
            fields.at("HeartbeatSeconds"), "HeartbeatSeconds has no effect unless it is below TimeoutSeconds"
        )
    if fields.get("Credentials", dict):
        read_template(fields, "Credentials")  # only validated, because no resource is contacted
    resource = read_resource(fields)
    lint_task_token(resource, fields)
    if resource == APPROVE:
        lint_vote_arguments(fields)
        timeout = timeout or Constant(DEFAULT_VOTE_SECONDS)
    return {
        "resource": resource,
        "timeout": timeout,
        "heartbeat": heartbeat,
        "flow": read_flow(fields, _WORK_FLOW, RESULT),
        "next": read_next(fields, linker),
        **read_error_handling(fields, linker),
    }


def _read_pass(fields: Fields, linker: Linker) -> Members:
    has_result = not fields.is_jsonata and fields.has("Result")
    if has_result:
        lint_result(fields.values["Result"], fields.report, fields.at("Result"))
    return {
        "result": Constant(fields.values["Result"]) if has_result else None,
        "flow": read_flow(fields, (*PASSING_FLOW, "Parameters", "ResultPath", "Assign")),
        "next": read_next(fields, linker),
    }


def _read_choice(fields: Fields, linker: Linker) -> Members:
    flow = read_flow(fields, (*PASSING_FLOW, "Assign"))
    rules = []
    for rule in fields.children("Choices", "a Choice Rule", required=True):
        condition = read_condition(rule)
        own = read_flow(rule, ("Output", "Assign"))  # the state's Output and Assign apply only to its Default
        rule_flow = own if rule.is_jsonata else replace(flow, assign=own.assign)
        rules.append(model.ChoiceRule(condition, linker.target(rule, "Next", required=True), rule_flow))
        rule.finish()
    return {"rules": tuple(rules), "flow": flow, "next": linker.target(fields, "Default")}


def _read_wait(fields: Fields, linker: Linker) -> Members:
    paths = () if fields.is_jsonata else ("SecondsPath", "TimestampPath")
    fields.one_of("Seconds", "Timestamp", *paths, required=True)
    return {
        "seconds": read_setting(fields, "Seconds", integer(0), required=True),
        "until": read_setting(fields, "Timestamp", TIMESTAMP, required=True),
        "flow": read_flow(fields, (*PASSING_FLOW, "Assign")),
        "next": read_next(fields, linker),
    }


def _read_succeed(fields: Fields, linker: Linker) -> Members:
    return {"flow": read_flow(fields, PASSING_FLOW)}


def _read_fail(fields: Fields, linker: Linker) -> Members:
    error = read_setting(fields, "Error", STRING, allows_call=True)
    if isinstance(error, Constant) and isinstance(error.value, str):
        lint_error_name(error.value, fields.report, fields.at("Error"))
    return {
        "error": error,
        "cause": read_setting(fields, "Cause", STRING, allows_call=True),
        "flow": DataFlow(),
    }


def _read_parallel(fields: Fields, linker: Linker) -> Members:
    branches = fields.children("Branches", "a branch", required=True)
    return {
        "starts": tuple([linker.branch(branch, index) for index, branch in enumerate(branches)]),
        "flow": read_flow(fields, _WORK_FLOW, RESULT),
        "next": read_next(fields, linker),
        **read_error_handling(fields, linker),
    }


READERS: dict[type[model.State], Callable[[Fields, Linker], Members]] = {
    model.Task: _read_task,
    model.Choice: _read_choice,
    model.Parallel: _read_parallel,
    model.Wait: _read_wait,
    model.Pass: _read_pass,
    model.Succeed: _read_succeed,
    model.Fail: _read_fail,
}
