"""Provider types, their credentials, and routing."""
