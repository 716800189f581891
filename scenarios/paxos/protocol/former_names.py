"""Names from earlier releases, which conditions, selectors and programs may still use."""

ACCEPTOR = {"audience": "cached_learners", "onwards": "promised_all_slots"}
LEARNER = {
    "places": "slot_of_value",
    "top": "highest_slot",
    "upto": "first_unchosen",
}
PARTICIPANT = {"given": "params"}
PROPOSER = {
    "begun": "first_proposed_at",
    "handed": "forwarded",
    "leads_on": "prepares_all_slots",
    "lost": "collided_slots",
    "made": "values_created",
    "others": "values_of_others",
    "since": "submitted_at",
    "stuck_at": "stalled_slot",
    "tries": "failed_ballots",
}
STATES = {
    "leads": "leading",
    "listens": "listening",
    "prepares": "preparing",
    "proposes": "proposing",
    "waits": "waiting",
}
