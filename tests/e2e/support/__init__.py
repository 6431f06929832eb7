"""Nodes, mock providers and clients that the tests share."""
