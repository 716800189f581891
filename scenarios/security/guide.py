"""The guide to the security scenario."""

from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Clients send tasks to workers, which read and write patients' records. Every request passes through a "
        "broker that a simulated adversary controls. The cryptography is real, and the adversary gets only the "
        "bytes that pass through the broker, its own keys and what it steals. Nothing leaves the simulation."
    ),
    main_view=(
        "Each row is a decision, and an entry of an audit log. It shows what happened to the request in transit, "
        "and the four checks in order: encryption, signature, replay and access. With `mode=mpc`, a row "
        "shows which parties' shares one party holds.\n\n"
        "Press {stage} and select a row to see its inclusion proof, and {why} to trace the event that wrote the "
        "entry."
    ),
    symbols={
        "→": "from the client to the worker",
        "=": "the value that a request writes",
        "■ □": "the request was encrypted, or plaintext; with `mode=mpc`, `■` is a share that is held",
        "◉": "the adversary has read it",
        "↶ ✎": "the adversary replayed it, or altered it",
        "✓ ✗": "a check has passed, or failed",
        "○": "a check is off; one that was not reached has no mark",
        "·": "a decision without a request; with `mode=mpc`, a share that is missing",
        "!": "the request was forged, or went beyond its sender's role",
    },
    faults=(
        FaultToTry(
            title="Skew a worker's clock",
            command="skew w-1 +60s",
            effect="w-1 considers every task expired, and denies it.",
            stops="w-1 allowed",
        ),
        FaultToTry(
            title="Steal a key",
            command="attack stolen-key",
            effect="The adversary steals the key of c-1, and the authority revokes it.",
            causes="key-stolen about c-1 and revoked about c-1",
        ),
        FaultToTry(
            title="Rewrite an audit log",
            command="tamper w-1",
            effect="The auditor raises an alarm. The log does not match its signed tree head.",
            causes="alarm",
        ),
    ),
)
