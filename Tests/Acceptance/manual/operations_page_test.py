"""The pages of docs/operating, every command as it is written there, on machines that are folders of their own."""


from framework.pages import MACHINES, PLACES, blocks, run_on_machines
from framework.rights import needs_namespaces


def script(pages):
    """The pages as one script: every block, and a key that was written after the first start is still there."""
    ask = "ETCDCTL_API=3 etcdctl --endpoints=10.0.0.11:2379"
    keep, check = f"{ask} put kept value\n", f"[ \"$({ask} get kept --print-value-only)\" = value ]\n"
    yield MACHINES
    is_kept = False
    for page in pages:
        for heading, place, commands in blocks(page):
            for machines in PLACES.get(place, [place.removeprefix("on ")]):
                yield f"echo '== {page}, {heading}: {machines}'\non {machines} <<'BLOCK'\n{commands}BLOCK\n"
                if not commands.endswith("systemctl stop etcd\n"):
                    yield (check if is_kept else keep) + f"{ask} put changed value\n"
                    is_kept = True
    yield "echo '== the end'\n"


@needs_namespaces
def test_every_command_of_the_pages_on_operations_works_in_its_order():
    pages = ["install", "monitoring", "backup", "upgrade", "space", "members"]
    run_on_machines(script(pages))
