"""The scheduler and its workers, and everything that they know, send and report.

    Graham 1969 (list scheduling)        policies.py
    Liu & Layland 1973                   policies.py, and the periodic tasks in workloads.py
    Kuhn 1955 (optimal assignment)       policies.py
    Blumofe & Leiserson 1999             policies.py (work stealing)
    Topcuoglu, Hariri & Wu 2002          heft.py

The agents are in `scheduler.py` and `worker.py`. `spec.py` lists who may send each of the `messages.py`.
"""
