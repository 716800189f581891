"""The parameters of a proxy."""

from typing import Annotated, Literal

from engine.declarations.params import NetworkParams, param


class ProxyParams(NetworkParams, frozen=True, kw_only=True):
    server: Annotated[str, param("the server's command line or URL, without credentials")] = ""
    reply_timeout: Annotated[
        float, param("time after which a call without a reply is reported", unit="s", low=0.001, high=86_400)
    ] = 10.0
    latency: Annotated[float, param("median delay added to each message", unit="s", low=0.0, high=3600.0)] = 0.0
    latency_model: Annotated[
        Literal["constant", "uniform", "lognormal"],
        param("distribution of delays. constant: no variation; uniform: 0.5 to 1.5 × latency; lognormal: long tail"),
    ] = "constant"
