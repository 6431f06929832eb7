"""Election and failover in active_passive."""
