"""Stories with several hosts on a KIRA devnet. Each host is a `Host` in a root folder of its own,
with the real agent and its gossip."""
