"""The released name of the function that lists the keys of the panes."""

from app.bindings.pane_keys import pane_keys as pane_keys
