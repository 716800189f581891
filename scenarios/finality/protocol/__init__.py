"""The agents of the three sides, which differ from those of their scenarios only in making the same payments.

    Nakamoto 2008               scenarios/pow/protocol/
    Castro & Liskov 1999        scenarios/pbft/protocol/
    Buterin & Griffith 2017     scenarios/hybrid/protocol/

`payments.py` has the schedule of payments, and the agents that follow it.
"""
