"""The generals, and everything that they know, send and report.

    Lamport, Shostak & Pease 1982     general.py has OM(m) and SM(m), and params.py their bounds

`spec.py` lists who may send each of the `messages.py`.
"""
