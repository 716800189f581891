"""An order book, with supply and demand."""
