"""Keeps the manual true: its transcripts and screenshots, its generated pages and its list of
problems."""
