"""The parts of `tools/bench --sweep`; docs/internals/testing.md describes the method."""
