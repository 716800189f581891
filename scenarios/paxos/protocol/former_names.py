"""Former names of attributes and states, which stored conditions and selectors may use."""

LEARNER = {"top": "highest_slot", "upto": "first_unchosen"}
PROPOSER = {
    "leads_on": "prepares_all_slots",
    "made": "values_created",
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
