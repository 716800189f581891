"""Snapshots, with which a new run continues a long session of `swarmscope watch`.

A run keeps every command, because it can be rewound to its start. To drop its history, a new run takes its place. The
first commands of that run restore the state, so it is recorded and replayed like any other. A checkpoint cannot serve
this purpose: it is a pickle, which must never be read from a file.

    state.py      the state of the engine and the agents, as typed JSON
    scenario.py   the commands that restore it
"""
