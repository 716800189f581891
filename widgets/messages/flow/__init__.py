"""The default view of Messages: the protocol's diagram, with an arrow for each main type. Read `diagram.py` first."""
