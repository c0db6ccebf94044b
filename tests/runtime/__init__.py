"""Tests of the runtime: drivers, hooks, backups and rollbacks."""
