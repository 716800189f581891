"""The version of Swarmscope. Hatch and `swarmscope.__version__` read this file without importing `app`."""

__version__ = "2.1.0.dev0"
