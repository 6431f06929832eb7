"""Nodes that stay alive while something of theirs breaks: the rig and the rows of tools/bench --nodes."""
