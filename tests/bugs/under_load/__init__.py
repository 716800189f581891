"""A larger protocol with steady load, for an independent measurement of explanations in busy runs.

It has the format of `tests/bugs/textbook`, with its bugs in `bugs.py`.
"""

from tests.bugs.under_load.pod_network import PodNetwork

PROTOCOLS = {PodNetwork.name: PodNetwork}
