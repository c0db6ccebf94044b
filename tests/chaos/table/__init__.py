"""The table of situations and troubles: see README.md."""
