"""Names from earlier releases, which conditions, selectors and programs may still use."""

BROKER = {
    "given_out": "assigned",
    "slow": "late_workers",
    "refuses": "rejected",
    "last": "last_worker",
    "due": "visibility_timeout",
}
MESSAGING_AGENT = {
    "given": "params",
    "patience": "ack_timeout",
    "count": "last_number",
    "unconfirmed": "unacked",
    "taken": "received",
    "gathering": "batches",
    "dialled": "connecting",
    "given_up": "dead_letters",
}
ENDPOINT = {
    "wanted": "subscriptions",
    "changes": "subscription_version",
    "learned": "cache",
    "known": "responders",
    "curious": "awaiting_discovery",
    "asked": "pending_requests",
}
STATES = {"works": "busy", "waits": "waiting"}
