"""The scenario of `swarmscope watch redis`.

`app/runs/real_programs/watch/redis_streams` polls the server and gives its commands.
"""
