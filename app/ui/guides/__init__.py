"""Prepares a scenario's guide for the help screen and the manual, and tests its claims for `swarmscope check`."""
