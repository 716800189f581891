"""Former names of attributes and states, which stored conditions and selectors may use."""

CLIENT = {
    "answered": "completed",
    "made": "generated",
    "since": "sent_at",
}
REPLICA = {
    "asked": "executed_at_status",
    "attempts": "view_change_attempts",
    "catching": "catching_up",
    "changing": "view_pending",
    "executed": "last_executed",
    "fetched_from": "fetch_count",
    "own_change": "own_view_change",
    "sequence": "seqno",
    "settled": "complete_up_to",
    "stable": "last_stable",
    "target": "fetch_target",
}
STATES = {
    "no member": "non-member",
    "wait": "waited",
    "waits": "waited",
    "wants view": "to view",
}
