"""Experiments and tutorials for the security scenario."""

from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step

EAVESDROP = Experiment(
    name="eavesdrop",
    title="Signatures without encryption",
    watch=(
        "The tasks are signed but not encrypted. At 3 s the broker starts to listen, and reads every task. When it "
        "alters them instead, the signatures expose each change."
    ),
    params={"encryption": False, "tasks": 0},
    script="at 3s attack eavesdrop\nat 8s attack alter",
    strict=True,
    steps=(
        Step(
            goal="listen",
            text="Every task is signed, but encryption is off. Make the broker eavesdrop.",
            command="attack eavesdrop",
            ask=Question("Can it read the tasks?", {"yes": "read_by_adversary > 0", "no": "read_by_adversary = 0"}),
            when="allowed 3 times",
            seen="It has read {read_by_adversary} messages ◉. A signature proves who wrote a task, and hides nothing.",
        ),
        Step(
            goal="alter",
            text="Now make the broker alter the tasks that it relays.",
            command="attack alter",
            ask=Question("Is an altered task accepted?", {"yes": "forged_accepted > 0", "no": "forged_accepted = 0"}),
            when="denied 2 times",
            seen="The signature no longer fits, so the worker denies the task. The client then sends it again.",
        ),
    ),
    then="Run it with encryption=yes, and the adversary reads nothing.",
)

MIDDLE = Experiment(
    name="man-in-the-middle",
    title="Encryption without certificates",
    watch=(
        "The agents encrypt, but check no certificates. The broker answers their handshakes itself, so it holds the "
        "keys of both halves of each channel, and reads and alters the tasks."
    ),
    params={"signatures": False, "tasks": 0},
    script="at 0s attack alter",
    strict=True,
    steps=(
        Step(
            goal="intercept",
            text="The agents encrypt, but check no certificates. Make the broker alter their tasks.",
            command="attack alter",
            ask=Question("Can it read them?", {"yes": "read_by_adversary > 0", "no": "read_by_adversary = 0"}),
            when="allowed",
            seen="The broker answered the handshake itself. The client encrypts for the adversary, and cannot tell.",
        ),
        Step(
            goal="the altered task",
            text="The token's caveats fix the operation and the record, but not the value that is written.",
            when="forged_accepted > 0",
            seen="A worker has stored the adversary's value. Encryption needs certificates to identify the peer.",
        ),
    ),
    then="Run it with signatures=yes, and the clients refuse the broker's certificate.",
)

REPLAY = Experiment(
    name="replay",
    title="A replayed request",
    watch=(
        "Tasks are encrypted and signed, but replay protection is off. The broker sends each request a second time, "
        "without being able to read it, and the worker executes it again. A real Noise session would reject the "
        "copy, because its nonce is used. This channel omits that check."
    ),
    params={"replay_protection": False, "tasks": 0},
    script="at 3s attack replay",
    strict=True,
    steps=(
        Step(
            goal="secure channels",
            text="Each client completes a Noise handshake with a worker, and then sends signed and encrypted tasks.",
            when="allowed 3 times",
            seen="Each row is a decision. Its marks are the four checks, and ○ shows that replay protection is off.",
        ),
        Step(
            goal="replay",
            text="Unlike real Noise, this channel does not check for used nonces. Make the broker copy each request.",
            command="attack replay",
            ask=Question("Is a copy accepted?", {"no": "replays_accepted = 0", "yes": "replays_accepted > 0"}),
            when="attacks >= 6",
            seen="A copy has a valid signature and token. Only a record of used nonces exposes it, as Noise requires.",
        ),
    ),
    then="In the demo, the worker checks the nonce of each task. That also stops a repeat in a new session.",
)

STOLEN_KEY = Experiment(
    name="stolen-key",
    title="A stolen key",
    watch=(
        "The adversary steals the keys and the token of the nurse c-1. It can read records but not delete them, "
        "until the authority revokes the certificate at 10 s."
    ),
    params={"revoke_after": 0.0, "tasks": 0},
    script="at 1s attack stolen-key\nat 10s revoke c-1",
    strict=True,
    steps=(
        Step(
            goal="steal a key",
            text="All defences are on. Let the adversary steal the keys and the token of c-1, a nurse.",
            command="attack stolen-key",
            ask=Question("Is a forgery accepted?", {"yes": "forged_accepted > 0", "no": "forged_accepted = 0"}),
            when="attacks >= 10",
            seen="Its reads pass every check. Its deletes are denied, because the token has the caveat role = nurse.",
        ),
        Step(
            goal="revoke it",
            text="Revoke the certificate of c-1.",
            command="revoke c-1",
            when="denied 5 times",
            seen="The workers now refuse the old certificate. The real c-1 continues with new keys.",
        ),
    ),
    then="Partition a worker from the authority before the revocation, and it keeps trusting the thief.",
)

AUDIT = Experiment(
    name="audit",
    title="Rewriting history",
    watch=(
        "At 8 s a worker rewrites an old entry of its audit log. The auditor keeps only one hash per log, and still "
        "detects the change, because the worker cannot give a consistency proof."
    ),
    params={"tasks": 0},
    script="at 8s tamper w-1",
    strict=True,
    steps=(
        Step(
            goal="the audit",
            text="Each decision is a leaf of a Merkle tree. Every second, the auditor asks for the signed root.",
            when="audited 8 times",
            seen="The auditor keeps only the size and the root of each log. Proofs show that the log has only grown.",
        ),
        Step(
            goal="tamper",
            text="Make w-1 rewrite an audited entry. It recomputes all hashes, and signs the new root.",
            command="tamper w-1",
            ask=Question("Does the auditor notice?", {"yes": "audit_alarms > 0", "no": "audit_alarms = 0"}),
            when="allowed 5 times",
            seen="No consistency proof leads from the old root to the new one, so w-1 has failed its audit.",
        ),
    ),
)

SECRET_SUM = Experiment(
    name="secret-sum",
    title="A sum of secrets",
    watch=(
        "Five parties add their numbers by Shamir sharing with threshold 1. One curious party learns nothing from "
        "its shares. At 2 s a second one joins it, and together they reconstruct every input."
    ),
    params={"mode": "mpc", "inputs": "30,50,20,70,10"},
    script="at 0s byzantine p-1 curious\nat 2s byzantine p-2 curious",
    strict=True,
    speed=0.25,
    steps=(
        Step(
            goal="one curious party",
            text="Each party gives every other one a share of its number. Make p-1 show its shares to the adversary.",
            command="byzantine p-1 curious",
            ask=Question("Does it learn an input?", {"yes": "inputs_learned > 0", "no": "inputs_learned = 0"}),
            when="computed",
            seen="One share is a point on a random line, and fits every secret. The parties still get the sum.",
        ),
        Step(
            goal="two curious parties",
            text="Make p-2 curious too.",
            command="byzantine p-2 curious",
            when="inputs_learned > 0",
            seen="Two points determine a line, so {inputs_learned} inputs are exposed. threshold=2 would protect them.",
        ),
    ),
)

EXPERIMENTS = (
    EAVESDROP,
    MIDDLE,
    REPLAY,
    STOLEN_KEY,
    AUDIT,
    SECRET_SUM,
    Experiment(
        name="defended",
        title="Every attack meets its defence",
        watch=(
            "With all defences on, the adversary tries one attack after another. The marks show which check stops "
            "each. Only the stolen key succeeds, until it is revoked."
        ),
        params={"tasks": 0},
        script="at 0s attack alter\nat 7s attack replay\nat 9s attack impersonate\nat 11s attack stolen-key",
    ),
)
