"""Programs that measure a cluster or put it under load; tests/e2e/script runs them."""
