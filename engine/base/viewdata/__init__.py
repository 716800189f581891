"""The immutable records that panes draw. Scenarios and `engine.views` build them."""
