"""Keeps the manual true: its transcripts, its generated pages and its list of problems."""
