"""`swarmscope check`: test a scenario for determinism, checkpoint support and exceptions under faults.

Each check function executes a few short runs and returns a `Problem`, or None if the scenario passes. The built-in
scenarios pass the same checks (tests/scenarios/test_every_scenario.py).
"""
