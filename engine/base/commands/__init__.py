"""The command language: command types, the parser, completion and agent selectors."""
