"""Scripts that write PROOF.md, check coverage and skips, and run long suites and sweeps."""
