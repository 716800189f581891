"""The source of `swarmscope watch redis`.

reader.py    polls the server with read-only commands; snapshots.py holds what it has seen
lag.py       decides how many entries wait for a group
changes.py   turns the differences between two polls into commands; groups.py follows one group
workers.py   runs the worker processes
source.py    connects these to the run
"""
