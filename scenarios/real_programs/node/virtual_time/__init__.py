"""The scenario behind `swarmscope node --virtual-time`: programs that run only when the simulation lets them.

Such a program is a pure function of its inputs, so a node's state is a hash of those inputs, and checkpoints need
nothing else. `programs.py` looks up what a program does next, and `app/runs/real_programs/virtual` runs the processes.
`search.py` and `shrinking.py` adapt the fault search for `--hunt`.
"""
