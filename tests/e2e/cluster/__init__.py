"""Membership, hubs and leaves, regions and zones."""
