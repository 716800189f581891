"""Names from earlier releases, which conditions, selectors and programs may still use."""

GENERAL = {"given": "params"}
STATES = {"listens": "undecided", "looks on": "observer"}
