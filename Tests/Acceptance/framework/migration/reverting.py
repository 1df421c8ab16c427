"""Restarts a member with another server on the same data directory."""


def run(server, command):
    code, out, err = server.etcdctl(*command.split())
    assert code == 0, err
    return out


def restart_as(server, binary):
    server.binary = binary
    return server.start()


def files(server):
    folder = server.data / "d/member/snap"
    return {each.name: each.read_bytes() for each in folder.iterdir() if "lock" not in each.name}
