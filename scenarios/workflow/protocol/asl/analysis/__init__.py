"""Works out what a definition needs from its input and from the result of each task, without running it.

The states are evaluated on symbols (`symbols.py`) instead of data. A symbol for data from outside is a `Slot`
(`slots.py`), which grows a field, an item or a type whenever an expression asks for one.

- `flow.py` follows the data from state to state.
- `expressions.py` evaluates paths, templates and intrinsic functions, and `jsonata.py` evaluates JSONata.
- `formulas.py` expresses conditions as tests of symbols.
- `advice.py` uses the result to say where data that an execution lacks should have come from.
- `mistakes.py` and `invented.py` use it to warn about the mistakes that generated data would hide.
"""
