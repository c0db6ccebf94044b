"""The chaos test: see README.md."""
