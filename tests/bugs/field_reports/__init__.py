"""A second set of protocols that are modelled on public bug reports, for an independent measurement of the search.

They have the format of `tests/bugs/textbook`, with their bugs in `bugs.py`. Do not read or search these bugs while
you tune the search.
"""

from tests.bugs.field_reports.image_registry import ImageRegistry
from tests.bugs.field_reports.mqtt import Mqtt
from tests.bugs.field_reports.percolator import Percolator
from tests.bugs.field_reports.service_mesh import ServiceMesh

PROTOCOLS = {protocol.name: protocol for protocol in (ImageRegistry, Mqtt, Percolator, ServiceMesh)}
