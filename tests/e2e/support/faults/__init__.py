"""The parts of drills/provider_faults.py."""
