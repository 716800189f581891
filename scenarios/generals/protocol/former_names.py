"""Former names of states, which stored conditions and selectors may use."""

STATES = {"listens": "undecided", "looks on": "observer"}
