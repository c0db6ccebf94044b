"""Tests with real nodes and programs: see README.md."""
