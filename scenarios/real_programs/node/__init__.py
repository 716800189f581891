"""The scenario behind `swarmscope node`: real programs that speak the Maelstrom protocol, and their clients.

A `Node` agent stands for one process. What the process writes arrives as the command `says` or `burst`, and what it
should read leaves as the note `LineForProgram`. `app/runs/real_programs/node` connects both to real processes.
`virtual_time/` has the same test with programs that run on the simulation's clock.
"""
