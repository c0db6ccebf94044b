"""The table of halts: see README.md."""
