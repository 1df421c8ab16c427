"""Runs the tools and the commands of the manual."""
