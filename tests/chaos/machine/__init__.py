"""The machine that a story runs on: namespaces, the clock, processes. It knows nothing of
stagger."""
