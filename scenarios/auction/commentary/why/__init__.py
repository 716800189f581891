"""The reasons with which an auction answers `w` and `W`. Read `hooks.py` first.

`rounds.py`, `leases.py`, `leadership.py` and `trading.py` explain one part of the protocol each. The other files choose
among those explanations for one kind of question.
"""
