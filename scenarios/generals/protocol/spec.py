"""The declaration of the protocol of the Byzantine generals."""

from engine.declarations.compliance.declaration import ProtocolSpec, Sends
from scenarios.generals.protocol import messages as m

PROTOCOL = ProtocolSpec("Byzantine generals", Sends("general", "general", m.Attack, m.Retreat))
