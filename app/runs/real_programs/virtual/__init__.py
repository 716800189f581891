"""Runs real programs in virtual time, for `scenarios/real_programs/node/virtual_time`.

program.py        recognizes a Python, Node.js or WebAssembly program by its command line
invocation.py     a command line with its folder and environment
launchers.py      finds the program behind a shell script, `uv run` or `npx`; go_build.py builds that of `go run`
advice.py         explains refusals and likely mistakes; stack_traces.py finds their file and line
missing_files.py  finds what a node has missed because its folder is empty
runner.py         keeps processes at the states that simulations need, and restores a state by replaying its input
process.py        one process: gives it a stimulus, and waits for its reaction; turn_monitor.py samples a slow one
fork_server.py    starts and stops processes cheaply
repetition.py     repeats a run's input, to find out whether the program is deterministic
guest/            the code that runs in those processes
"""
