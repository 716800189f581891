"""Facts about a whole run, which no agent can see. `checks/observers.py` keeps the records of `tally.py`."""
