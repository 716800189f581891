"""Declarations of the fields that the notes of several scenarios have."""

from engine.declarations.display import Field

REASON = Field("reason", "why it happened", "why")
