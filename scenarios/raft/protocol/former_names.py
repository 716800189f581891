"""Names from earlier releases, which conditions, selectors and programs may still use."""

STATES = {"waits": "waiting"}
SERVER = {
    "answered": "last_ack",
    "applied": "last_applied",
    "begun": "term_start_index",
    "changed": "members_index",
    "commit": "commit_index",
    "flying": "inflight",
    "given": "params",
    "handing_until": "transfer_deadline",
    "heard": "last_leader_contact",
    "heir": "transfer_target",
    "least": "min_election_timeout",
    "most": "max_election_timeout",
    "patience": "election_timeout",
    "pulse": "heartbeat_interval",
    "reads": "pending_reads",
    "refusals": "rejections",
    "since": "election_timer_start",
    "standing": "raft_state",
    "wanted": "target_voters",
}
CLIENT = {
    "given": "params",
    "made": "generated",
    "patience": "request_timeout",
    "seen": "last_seen",
    "since": "issued_at",
    "todo": "backlog",
}
