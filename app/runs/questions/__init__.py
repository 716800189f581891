"""Decides how to answer `W` and `w`, from what the screen shows.

`reasons` chooses among the scenario's rules, which answer at once. `searches` chooses the harms and the faults that a
search in `app/runs/cause_search/` then tests by replay. Both read the comparison with the control run, so this package
lies above `control_run/`. The searches themselves do not read it.
"""
