"""Policy through the admin API, the command line and files."""
