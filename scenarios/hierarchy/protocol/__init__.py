"""The root, the leads and the workers, and everything that they know, send and report.

    Amdahl 1967; Gustafson 1988     jobs.py splits a job into a serial part and parallel tasks

The papers describe no protocol. `delegator.py` divides tasks among a team, and `member.py` replaces a lead. `root.py`
and `worker.py` are the two ends of the tree. `spec.py` lists who may send each of the `messages.py`.
"""
