"""The reasons that `w` and `W` give in a gossip run. Start with `hooks.py`.

`exchanges.py` has the rules by which updates spread, `obstacles.py` what keeps an update from an agent, and `trust.py`
why agents avoid a peer. The other files each answer one kind of question.
"""
