"""Backups, archives and restores."""
