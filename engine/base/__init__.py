"""Basic values: durations, errors, numbers, text and random streams.

`commands/` has the input of a run, and `viewdata/` its output. This package imports no other part of Swarmscope.
"""
