"""Usage, costs and the request log."""
