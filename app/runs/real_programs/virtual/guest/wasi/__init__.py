"""Runs a WebAssembly module in virtual time. wasmtime executes it, and this package implements WASI preview 1.

A module can reach only what these functions give it: its standard streams, the virtual clock and its own folder.
"""
