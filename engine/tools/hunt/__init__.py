"""Fault search: look for a schedule of faults that violates an invariant. Start reading at `hunter.py`.

`search_space.py` holds the parameter settings to try, which `variants.py` draws. `survey.py` profiles each setting with
a few short runs, `faults.py` generates faults from that profile, and `strategies.py` combines them into schedules.
`random_trials.py` chooses all faults before the run, and places some of them in the `later_run.py`, after the profile.
`chains.py` instead chooses faults during a run, from `moves.py`, and samples the states of `states.py`.
`late_messages.py` delivers outdated messages, and `outages.py` cuts off the busiest agent if no title says who leads.
`trial.py` runs one schedule, `verdicts.py` confirms its outcome, and `shrinking.py` minimizes a counterexample, with
`shortening.py` for its outages and `message_faults.py` for its steady loss and duplication.
This package uses no clock or process: the caller enforces the budget and decides where trials run.

`exhaustive.py` is the other search. It counts the runs that `enumeration.py` lists and executes, with the faults of
`event_faults.py`. In the default search, `local.py` tries those faults just after unusual notes.

The manual and several tests name the counterexample of a seed, so any change to the random draws outdates them.
"""
