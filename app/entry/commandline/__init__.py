"""The command line: subcommands, their options and their text and JSON output."""
