"""The scenario behind `swarmscope watch mcp` and `watch http`: the traffic between a real client and a real server.

Each message that the proxy reads arrives as the command `says`, already decoded and redacted. It crosses the simulated
network, and the note `Forward` tells `app/runs/real_programs/watch/proxy` to pass on the original bytes.
"""
