"""Explains an event, a fault, a violation, a message, a call or an agent. `causes.py` chooses what to open."""
