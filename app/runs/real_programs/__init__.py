"""Runs whose agents are real programs. Their scenarios are in `scenarios/real_programs`, and their screens in
`app/ui/screens/real_programs`.

realtime/   what all such runs share: the wall clock and processes
virtual/    runs programs on the simulation's clock instead, for `swarmscope node --virtual-time`
node/       `swarmscope node`
watch/      `swarmscope watch`
"""
