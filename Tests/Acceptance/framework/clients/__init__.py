"""Clients of every kind, and the requests that they send."""
