"""Former names of states, which stored conditions and selectors may use."""

STATES = {
    "has closed": "closed",
    "collects": "collecting",
    "thinks": "deciding",
    "waits": "waiting",
}
