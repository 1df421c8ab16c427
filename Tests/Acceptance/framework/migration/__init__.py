"""Moves between etcd, earlier releases and this one."""
