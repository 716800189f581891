"""Names from earlier releases, which conditions, selectors and programs may still use."""

GOSSIPER = {"arriving": "deferred", "telling": "outgoing"}
MEMBER = {
    "fresh": "adverts_to_forward",
    "parole": "distrusted_until",
    "silences": "missed_replies",
    "turns": "ticks",
}
STATES = {
    "knows": "informed",
    "not heard": "susceptible",
    "spreads": "infective",
    "lost interest": "removed",
}
