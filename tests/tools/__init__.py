"""Scripts that write PROOF.md, check coverage and run long sweeps."""
