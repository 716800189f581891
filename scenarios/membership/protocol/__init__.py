"""The members and their clients, and everything that they know, send and report.

    Das et al. 2002 (SWIM)            swim.py (probes), peer.py (suspicion), outbox.py and view.py
    Dadgar et al. 2018 (Lifeguard)    lifeguard.py
    Hayashibara et al. 2004 (φ)       heartbeat.py

`member.py` and `client.py` add services and draining. `spec.py` lists who may send each of the `messages.py`.
"""
