"""The scenarios that stand for real programs. They implement no protocol, and the menu does not list them.

`app/runs/real_programs` runs the programs, and reports what they do as commands.

node/           `swarmscope node`
proxy/          `swarmscope watch mcp` and `watch http`
otlp/           `swarmscope watch otlp`
redis_streams/  `swarmscope watch redis`
"""
