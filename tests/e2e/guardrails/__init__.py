"""Guardrails and workflows."""
