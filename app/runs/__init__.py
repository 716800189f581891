"""The layer that plays, rewinds, records, searches and exports runs. It does not import Textual."""
