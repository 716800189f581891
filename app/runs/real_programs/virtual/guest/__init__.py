"""The code that runs in the nodes' processes. Swarmscope itself imports only its constants.

    start.py    the script that becomes the fork server; server.py serves the requests for new processes
    channel.py  a node's connection to the simulation, and its clock
    python/     replaces what lets a Python program wait, tell the time or draw random numbers
    nodejs/     does the same for Node.js
    wasi/       implements WASI for WebAssembly modules

Except for wasi/, it imports only the standard library, because it runs in the user's own interpreter.
"""
