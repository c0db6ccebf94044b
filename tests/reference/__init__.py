"""Second implementations in Python, and recordings of real nodes, with which the C code is
compared."""
