"""Terminal input and output: the drivers, the parser, the key queue and the clipboard."""
