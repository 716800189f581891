"""The type of a run of the proxy, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.real_programs.proxy.params import ProxyParams

type ProxyRun = Simulation[ProxyParams]
