"""Builders of definitions and runs."""

import json

from scenarios.launch import launch

INSTANT = {"latency": 0, "task_time": 0}


def machine(fields=None, **states):
    """Return a definition that starts at the first of `states`."""
    return {"StartAt": next(iter(states)), "States": states, **(fields or {})}


def state(kind, **fields):
    """Return a state that ends its branch, unless it has a Next."""
    is_last = "Next" not in fields and kind not in ("Choice", "Succeed", "Fail")
    resource = {"Resource": "work"} if kind == "Task" else {}
    return {"Type": kind, **resource, **fields, **({"End": True} if is_last else {})}


def save(folder, name, value):
    path = folder / name
    path.write_text(value if isinstance(value, str) else json.dumps(value, indent=1), encoding="utf-8")
    return str(path)


def mock_file(**responses):
    """Return a mock file with one test case, from the responses of each state."""
    return {
        "StateMachines": {"m": {"TestCases": {"case": {name: name for name in responses}}}},
        "MockedResponses": responses,
    }


def throw(error):
    return {"Throw": {"Error": error, "Cause": "mocked"}}


def run(script=None, seed=1, **params):
    """Run to the end, and check that no code raised."""
    sim = launch("workflow", params, seed, script)
    sim.finish()
    assert not sim.failures
    return sim


def run_definition(folder, definition, input=None, mocks=None, script=None, **params):
    files = {"definition": save(folder, "test.asl.json", definition)}
    if mocks:
        files["mocks"] = save(folder, "mocks.json", mock_file(**mocks))
    return run(script, **{**INSTANT, "input": json.dumps({} if input is None else input), **files, **params})


def first(sim):
    """Return the first entry of `executions`."""
    return sim.result_tables()["executions"][0]


def notes_of(sim, kind):
    return [note for note in sim.trace.notes if note.kind == kind]
