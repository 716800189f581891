"""The parameters and tasks that both sides share. The agents are those of two other scenarios.

    Graham 1969 (central side)     scenarios/scheduling/protocol/
    Amdahl 1967 (hierarchy)        scenarios/hierarchy/protocol/

`batches.py` gives the same tasks to the scheduler and to the root.
"""
