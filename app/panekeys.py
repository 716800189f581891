"""The former path of the function that lists the keys of the panes. It is not public API."""

from app.ui.bindings.pane_keys import pane_keys as pane_keys
