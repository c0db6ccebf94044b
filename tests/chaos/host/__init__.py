"""The host of the validator: its disks, its node, what runs the node, and the agent."""
