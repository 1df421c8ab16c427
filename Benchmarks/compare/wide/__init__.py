"""The group `wide`: each feature through each interface, beside etcd, on an input and on one ten times as large.

A story makes the same calls at both kinds of server. `survey.py` says which story runs where.
"""

# It puts the folder of the acceptance tests on the path.
import run  # noqa: F401
