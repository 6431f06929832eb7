"""The request path: HTTP, faults, bodies and the cache."""
