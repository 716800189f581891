"""Executes commands: faults, commands on single messages and timers, and steps and breakpoints that wait."""
