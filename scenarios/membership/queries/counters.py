"""The counters of a membership run. Those of the protocol's load are in `load.py`."""

from engine.declarations.counters import Count, Gauge, SampleSet
from scenarios.membership.protocol import notes

FALSE_POSITIVES = Count("false positives")
CORRECT_PREDICTIONS = Count("predictions correct")
IRREGULAR_CRASHES = Count("irregular crashes")  # within a period, or while another member is down
SERVED = Count.of(notes.Served)
FAILED_REQUESTS = Count.of(notes.RequestFailed)
DETECTION_PERIODS = SampleSet("undetected")  # from a crash to the first suspicion or declaration
REMOVAL_PERIODS = SampleSet("undeclared")  # from a crash to the first declaration
SETTLED_AT = Gauge("settled at")  # µs; by then the group has had time to react to the latest fault
