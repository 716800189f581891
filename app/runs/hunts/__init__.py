"""Fault search on this machine: the runner, the child process that the menu starts, and the Python API."""
