"""Lets members grow old in minutes, and sees whether what they hold follows their past."""
