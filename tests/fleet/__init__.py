"""Tests of a devnet with an agent next to each node, judged from its blocks."""
