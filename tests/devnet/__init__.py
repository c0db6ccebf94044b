"""Tests of `stagger devnet` and `stagger demo`."""
