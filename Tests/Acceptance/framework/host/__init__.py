"""What the tests need of the machine that runs them."""
