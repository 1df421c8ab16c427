"""Plays one story of failures on our members and on etcd's at the same time, and compares what their clients saw.

Read it in this order:

    story       what a story consists of; drawing makes one from a seed, and kept has those with names
    side        plays it on one cluster, with clusters, clients and incidents
    outcome     what that has come to
    faults      the deaths, hangs and wrong responses in our outcome, which fail at first sight
    judging     the differences between two outcomes: a flood fails too, and timing is only reported
    playing     both sides at once, one time
"""
