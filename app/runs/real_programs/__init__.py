"""Runs whose agents are real programs. Their scenarios are in `scenarios/real_programs`, and their screens in
`app/ui/screens/real_programs`.

realtime/        what all such runs share: the wall clock and processes
virtual/         runs programs on the simulation's clock instead, for `swarmscope node --virtual-time`
node/            `swarmscope node`
watch/           `swarmscope watch`
exit_reason.py   finds why a node has ended, in real or virtual time; output_queue.py turns its output into commands
"""
