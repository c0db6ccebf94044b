"""Tests of `stagger sim`: scenarios, golden traces, options and reports."""
