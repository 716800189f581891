"""The reasons that `w` and `W` give in a proof-of-work run. Start with `hooks.py`.

`delays.py` says why a block has not reached a node, `branches.py` why a node follows its branch, and `hash_power.py`
how fast the chain grows. The other files each answer one kind of question.
"""
