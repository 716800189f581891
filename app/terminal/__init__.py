"""Terminal input and output: the drivers, the parser, the key queue, ASCII fallbacks and the clipboard."""
