"""The guide to the security scenario."""

from collections.abc import Iterator

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import StoryStep
from scenarios.common.agent_names import names_of, nth_name
from scenarios.security.commentary.stories import Forgery, Replay
from scenarios.security.queries.run import SecurityRun


def faults_to_try(sim: SecurityRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    worker = nth_name(sim, "worker", 1)
    if not worker:
        return
    if sim.params.signatures and sim.params.attack not in ("impersonate", "stolen-key"):
        replay = StoryStep(
            title="Return to replays",
            command="attack replay",
            effect="The workers reject each copy, because its nonce is already used.",
            causes="broker attack = replay and attacked 3 times and denied 5 times and at-most-once holds",
            story=Replay,
        )
        yield StoryStep(
            title="Forge requests",
            command="attack impersonate",
            effect="The workers reject the adversary, because it has no valid certificate.",
            causes="broker attack = impersonate and attacked 3 times and denied 5 times and authentic holds",
            story=Forgery,
            then=replay if sim.params.attack == "replay" and sim.params.replay_protection else None,
        )
    if sim.params.signatures and "c-1" in names_of(sim, "client"):  # the attack always takes this client's key
        yield FaultToTry(
            title="Steal a key",
            command="attack stolen-key",
            effect="Forgeries pass every check until the key of c-1 is revoked, after about {params.revoke_after} s.",
            causes="key-stolen about c-1 and forged_accepted > 0 and revoked about c-1",
        )
    yield FaultToTry(
        title="Rewrite an audit log",
        command=f"tamper {worker}",
        effect="The auditor raises an alarm. The log does not match its signed tree head.",
        causes="alarm",
    )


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
        "◀": "the request that the status line follows",
        "!": "the request was forged, or went beyond its sender's role",
    },
    faults_for=faults_to_try,
)
