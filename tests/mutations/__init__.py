"""Broken variants of the rules, which the checks must notice."""
