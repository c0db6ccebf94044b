"""Tests of a running agent, and of its feed, gossip and chain driver."""
