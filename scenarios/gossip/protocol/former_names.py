"""Former names of attributes and states, which stored conditions and selectors may use."""

MEMBER = {"turns": "ticks"}
STATES = {
    "knows": "informed",
    "not heard": "susceptible",
    "spreads": "infective",
    "lost interest": "removed",
}
