"""docs/operating/archive.md, every command as it is written there, on the machines of `operations_page_test`."""


import pytest

from framework.commands.pages import MACHINES, PLACES, blocks, on, restore_steps, run_on_machines
from framework.host.rights import needs_namespaces

# What happens before the first block under a heading.
BEFORE = {
    "Find the revision of a deletion": r"""
        printf 'bytes\0\377\n' | ask put /app/binary
        ask put /app/empty ''
        ask put /app/again old
        ask put /app/leased value --lease="$(ask lease grant 600 | cut -d' ' -f2)"
        ask get /app/binary /app/z -w json | jq -c '[.kvs[] | [.key, .value]]' >expected
        deletion=$(ask del --prefix /app/ -w json | jq .header.revision)
        ask put /app/again new
        export BEFORE_DELETION=$((deletion - 1))
        is_archived() {
          curl --silent "http://10.0.0.$1:2379/metrics" | grep -x "etcd_archive_revision $((deletion + 1))"
        }
        for number in 11 12 13; do until is_archived $number; do sleep 0.1; done; done
        """,
    "Restore the whole cluster": r"""
        ask get /app/binary /app/z -w json | jq -c '[.kvs[] | [.key, .value]]' | diff - expected
        [ "$(ask get /app/again --print-value-only)" = new ]
        """,
}
END = r"""
[ "$(ask get /app/again --print-value-only)" = old ]
[ "$(ask get /app/leased --print-value-only)" = value ]
echo '== the end'
"""


def script():
    yield MACHINES
    yield "mount -t tmpfs -o mode=755 tmpfs /srv\nask() { etcdctl --endpoints=10.0.0.11:2379 \"$@\"; }\n"
    before = dict(BEFORE)
    for heading, place, commands in [*blocks("install"), *blocks("archive")]:
        yield before.pop(heading, "")
        commands = commands.replace("REVISION=1041", "REVISION=${BEFORE_DELETION-}")
        if "RESTORE_FROM=" in commands:
            yield from (on(place, step) for step in restore_steps(commands))
            continue
        for machines in PLACES.get(place, [place.removeprefix("on ")]):
            yield f"echo '== {heading}: {machines}'\n"
            if "etcdctl history" in commands:
                yield f"on {machines} >found <<'BLOCK'\n{commands}BLOCK\n"
                yield 'grep -x "$deletion  .*Z  deleted  /app/binary" found\n'
            else:
                yield f"on {machines} <<'BLOCK'\n{commands}BLOCK\n"
    assert not before
    yield END


@needs_namespaces
@pytest.mark.slow
def test_a_deletion_is_found_and_undone_as_the_page_says():
    run_on_machines(script())
