"""Starting, configuring and upgrading a node, and the examples of the manual."""
