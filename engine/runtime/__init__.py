"""The parts of a run, which `Simulation` assembles.

The modules here are the kernel: `event_loop.py` takes the next event from `calendar.py` and calls an agent, which acts
through `context.py`. `network.py` delays its messages, and `lifecycle.py` starts and crashes it.
"""
