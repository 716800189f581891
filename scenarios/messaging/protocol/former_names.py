"""Former names of attributes and states, which stored conditions and selectors may use."""

BROKER = {
    "refuses": "rejected",
    "last": "last_worker",
    "due": "visibility_timeout",
}
MESSAGING_AGENT = {
    "patience": "ack_timeout",
    "count": "last_number",
    "given_up": "dead_letters",
}
ENDPOINT = {"changes": "subscription_version"}
STATES = {"works": "busy", "waits": "waiting"}
