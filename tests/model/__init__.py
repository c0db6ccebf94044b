"""Models of the protocol: see README.md."""
