"""Starts members and clusters, and reads what they report."""
