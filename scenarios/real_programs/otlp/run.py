"""The type of a run that receives OTLP spans, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.real_programs.observed import ObservedParams

type OtlpRun = Simulation[ObservedParams]
