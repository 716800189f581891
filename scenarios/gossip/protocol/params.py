"""The parameters of the gossip scenario."""

from typing import Annotated, Literal

from engine.declarations.ignored_params import Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.gossip.protocol.stopping import FEEDBACK_HELP, REMOVAL_HELP, Removal


class GossipParams(NetworkParams, frozen=True, kw_only=True):
    """The number of agents, the epidemic protocol and its timing."""

    agents: Annotated[int, param("number of agents", low=2, high=10_000)] = 40
    mode: Annotated[
        Literal["push", "pull", "push-pull"],
        param("direction of an exchange. push: send updates to the peer; pull: request the peer's; push-pull: both"),
    ] = "push-pull"
    protocol: Annotated[
        Literal["anti-entropy", "rumour"],
        param(
            "anti-entropy: compare whole databases and never stop; rumour: spread each new update until the agent "
            "loses interest"
        ),
    ] = "anti-entropy"
    timing: Annotated[
        Literal["rounds", "periodic", "poisson"],
        param(
            "when exchanges start. rounds: all agents at once; periodic: each agent at a fixed interval with its own "
            "offset; poisson: at random times"
        ),
    ] = "periodic"
    fanout: Annotated[
        int, param("exchanges that an agent starts per cycle; peers are drawn with replacement", low=1, high=100)
    ] = 1
    partner: Annotated[
        Literal["other", "any"],
        param("peer selection. other: any other agent; any: also the agent itself, which wastes the exchange"),
    ] = "other"
    interval: Annotated[
        float,
        param("length of a cycle: time between exchanges (the mean, for poisson)", unit="s", low=0.001, high=3600.0),
    ] = 1.0
    removal: Annotated[Removal, param(REMOVAL_HELP)] = "counter"
    feedback: Annotated[bool, param(FEEDBACK_HELP)] = True
    k: Annotated[int, param("unnecessary contacts before losing interest; see removal", low=1, high=100)] = 3
    rumours: Annotated[int, param("updates published at the start, each at one agent", low=0, high=20)] = 1
    update_interval: Annotated[
        float,
        param("time between new versions of f1, each from a random agent; 0 for none", unit="s", low=0.0, high=3600.0),
    ] = 0.0
    trust: Annotated[bool, param("temporarily avoid peers that do not reply or that send conflicting updates")] = True
    share_reputation: Annotated[
        bool, param("warn neighbours about a peer that does not reply, and avoid a peer after two agents' warnings")
    ] = False
    death_certificates: Annotated[
        bool, param("yes: `delete` replaces an update with a certificate that spreads; no: it only removes one copy")
    ] = False
    certificate_ttl: Annotated[
        float,
        param(
            "time after a deletion at which its certificate is discarded; 0: never", unit="s", low=0.0, high=86_400.0
        ),
    ] = 0.0

    ignored_params = (
        Ignored("removal", "feedback", "k", unless={"protocol": "rumour"}),
        Ignored("share_reputation", unless={"trust": True}),
        Ignored("share_reputation", unless={"protocol": "anti-entropy"}),
        Ignored(
            "share_reputation",
            when={"mode": "push"},
            commands=("upgrade",),
            hint="a push expects no reply, so no agent detects a silent peer; use mode=pull or push-pull",
        ),
        Ignored("certificate_ttl", unless={"death_certificates": True}),
        Ignored(
            "death_certificates", "certificate_ttl", commands=("delete",), hint="it applies only when you run delete"
        ),
    )
