"""Former names of attributes and states, which stored conditions and selectors may use."""

MANAGER = {
    "leads": "has_leads",
    "turn": "round_robin_index",
    "paid": "cost_offset",
    "low": "sizer.min_size",
    "high": "sizer.max_size",
    "wanted": "sizer.desired",
    "pressed": "sizer.is_capped",
    "came": "sizer.arrivals",
    "came_work": "sizer.arrived_work",
    "counted": "sizer.sampled_arrivals",
    "held": "sizer.held_size",
    "policy": "sizer.policy",
    "desired": "sizer.desired",
    "is_capped": "sizer.is_capped",
    "arrivals": "sizer.arrivals",
    "arrived_work": "sizer.arrived_work",
    "sampled_arrivals": "sizer.sampled_arrivals",
    "held_size": "sizer.held_size",
    "min_size": "sizer.min_size",
    "max_size": "sizer.max_size",
}
STATES = {
    "works": "busy",
    "works,": "busy,",
    "drains,": "draining,",
    "leaves": "terminating",
    "given up": "declared dead",
    "behind its plan": "overdue",
    "ready, unheard": "unregistered",
}
WORKER = {
    "boss": "manager",
    "came": "received_at",
    "began": "started_at",
    "beat_at": "heartbeat_at",
}
