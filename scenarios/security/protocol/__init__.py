"""The agents of the security scenario, and everything that they know, send and report.

    Noise (Perrin 2018)                     channel.py and crypto/noise.py
    RFC 6962                                auditor.py, and the audit log of principal.py
    Birgisson et al. 2014                   access.py and crypto/macaroons.py
    Shamir 1979                             crypto/shamir.py
    Ben-Or, Goldwasser & Wigderson 1988     party.py

Start with `principal.py`, the base class of the agents that have a certificate (`identity.py`, `authority.py`).
`client.py` sends tasks through `broker.py` to `worker.py`. `spec.py` lists who may send each of the `messages.py`.
"""
