"""Drives the console in a browser."""
