"""The reasons with which a scaling run answers `w` and `W`. Read `hooks.py` first.

`health.py`, `tasks.py`, `load.py`, `autoscaler.py` and `obstacles.py` explain one part of the protocol each. The other
files choose among those explanations for one kind of question.
"""
