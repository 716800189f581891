"""The released name of the table of actions, which programs read to list the keys."""

from app.bindings.actions import BY_ID as BY_ID
