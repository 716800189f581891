"""Names from earlier releases, which conditions, selectors and programs may still use."""

CLIENT = {
    "answered": "completed",
    "made": "generated",
    "named": "replica_views",
    "since": "sent_at",
    "votes": "results",
}
PARTICIPANT = {"given": "params"}
REPLICA = {
    "asked": "executed_at_status",
    "attempts": "view_change_attempts",
    "catching": "catching_up",
    "changes": "view_changes",
    "changing": "view_pending",
    "claims": "commit_claims",
    "early": "early_pre_prepares",
    "executed": "last_executed",
    "fetched_from": "fetch_count",
    "noticed": "progress_at_retry",
    "own_change": "own_view_change",
    "sequence": "seqno",
    "settled": "complete_up_to",
    "stable": "last_stable",
    "target": "fetch_target",
    "timed": "timed_request",
    "waiting": "pending_requests",
}
STATES = {
    "no member": "non-member",
    "wait": "waited",
    "waits": "waited",
    "wants view": "to view",
}
