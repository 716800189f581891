"""The agents of the workflow scenario, and everything that they know, send and report.

    Amazon States Language        asl/, which orchestrator.py runs
    AWS Step Functions            errors and retries in asl/interpreter.py, and mocks in inputs/mocks.py
    Garcia-Molina & Salem 1987    the saga in inputs/definitions/order.asl.json, and compensations in asl/execution.py

`orchestrator.py`, `worker.py` and `service.py` are the agents. `spec.py` lists who may send each of the `messages.py`.
`data.py` gives them the input and the task results: `inputs/` reads a user's own, and `generation/` supplies the rest.
"""
