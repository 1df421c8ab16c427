"""Makes the modules beside the tests importable, whatever folder pytest runs in, and names the markers."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parent))


def pytest_configure(config):
    config.addinivalue_line("markers", "timed: asserts how long something takes, and so runs alone after the others")
