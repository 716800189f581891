"""The sources of `swarmscope watch`, which turn the traffic of a running agent system into commands.

proxy/          `watch mcp` and `watch http`
attach/         `watch attach`
redis_streams/  `watch redis`
otlp/           `watch otlp`
observing.py    the base of those two, which carry no traffic
bodies/         keeps the whole bodies of messages and spans
framing.py      splits byte streams into lines or server-sent events
listener.py     an HTTP server that checks Origin and Host
redaction/      removes credentials before anything is shown or recorded
"""
