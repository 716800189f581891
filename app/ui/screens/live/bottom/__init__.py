"""The widgets below the panes: the selection line, the offer of a fault, the footer and the prompt."""
