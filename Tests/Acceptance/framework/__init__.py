"""What the acceptance tests share. programs/ has the stand-ins and shims that they compile or run."""
