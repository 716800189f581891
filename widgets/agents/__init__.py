"""The Agents pane, with its table and its grid."""
