"""Tests in which an operator types exactly what `stagger status` advises."""
