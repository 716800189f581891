"""`swarmscope node --hunt --real-time`: the fault search with real processes on the real clock.

The strategies, the trials and the checks are those of every search. Only the way in which a simulation runs differs.

    cluster.py      a simulation that advances at the speed of the clock, with a process for each node
    results.py      tells a certain violation from one that load may have caused
    folders.py      gives each cluster a working folder of its own
    throttle.py     decides how many clusters run at once
    trials.py       runs trials in threads, and repeats a failure that a busy machine may have caused
    shrinking.py    minimizes a script, with several candidates at once
    search.py       plans and runs the search, and counts how often its script reproduces the failure
"""
