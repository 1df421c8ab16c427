"""The ports that the tests give to their servers."""

import socket

import pytest

from framework.members.servers import free_ports


def test_a_given_port_refuses_connections_and_stays_reserved_between_two_servers():
    address = ("127.0.0.1", *free_ports(1))
    for _ in range(2):
        with socket.socket() as other, pytest.raises(OSError, match="already in use"):
            other.bind(address)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(address)
        with socket.create_server(address):
            socket.create_connection(address).close()
