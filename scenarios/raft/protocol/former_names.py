"""Former names of attributes and states, which stored conditions and selectors may use."""

STATES = {"waits": "waiting"}
SERVER = {
    "applied": "last_applied",
    "begun": "term_start_index",
    "changed": "members_index",
    "commit": "commit_index",
    "handing_until": "transfer_deadline",
    "heard": "last_leader_contact",
    "heir": "transfer_target",
    "least": "min_election_timeout",
    "most": "max_election_timeout",
    "patience": "election_timeout",
    "pulse": "heartbeat_interval",
    "since": "election_timer_start",
    "standing": "raft_state",
}
CLIENT = {
    "made": "generated",
    "patience": "request_timeout",
    "since": "issued_at",
}
