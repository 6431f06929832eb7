"""Metrics, traces, logs and event webhooks."""
