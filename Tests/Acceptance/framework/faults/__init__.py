"""Harms the files, disks and links of members."""
