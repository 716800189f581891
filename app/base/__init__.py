"""The lowest layer: the operating system, files and text output. It knows neither runs nor screens."""
