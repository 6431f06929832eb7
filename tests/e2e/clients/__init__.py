"""Official SDKs and coding agents as clients."""
