"""A site of separate hosts in namespaces, for tests of partial failures."""
