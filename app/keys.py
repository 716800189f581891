"""The former path of the table of actions, kept for scripts that list the keys. It is not public API."""

from app.ui.bindings.actions import BY_ID as BY_ID
