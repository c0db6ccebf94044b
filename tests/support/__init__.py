"""What the Python tests share: a devnet, an agent, mocks of nodes and services, codecs, and
waiting."""
