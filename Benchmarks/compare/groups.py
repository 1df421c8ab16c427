"""The groups of the comparison by name, in the order they run."""

import dataclasses
from collections.abc import Callable

import clusters_of_three
import cold
import disks
import far
import floods
import large_store
import lasting
import leases
import one_member
import operators
import ordinary
import ranges
import returning
import secure
import sick
import storage_compression
import watches
import zones
from rows import Sheet
from run import Options
from wide.survey import survey


@dataclasses.dataclass
class Group:
    title: str
    run: Callable[[Options, Sheet], None]
    # A warm group fails if its servers wait for pages of the disk.
    is_warm: bool = True
    # The members of a cluster that get the load.
    through: str = ""

    @property
    def description(self) -> str:
        return f"{self.title} The load goes through {self.through}." if self.through else self.title


def cold_group(title: str, run: Callable[[Options, Sheet], None], through: str = "") -> Group:
    return Group(title, run, is_warm=False, through=through)


ALL, LEADER = "all members", "the leader"
# The groups of the page.
RECORDED = {
    "cloud": Group("Three members with TLS, each on a cloud volume.", lasting.in_a_cloud, through=ALL),
    "zones": Group("Members in different zones, each on a cloud volume.", zones.compare, through=ALL),
    "compression": Group("Saturated Puts of one member on a cloud volume, with and without compression.",
                         storage_compression.writes),
    "flood": cold_group("More writes than three members can take.", floods.through_all, ALL),
    "new-member": cold_group("A follower is replaced, on cloud volumes with 10 Puts/s.", returning.new_member, LEADER),
    "ordinary": Group("Three members on both cores, with 1,000 Puts/s of 4,100 bytes.", ordinary.compare, through=ALL),
    "one-sick": cold_group("Three members on cloud volumes, one of them sick.", sick.one_member, ALL),
    "rebooted": cold_group("One member on a cloud volume, after a reboot.", cold.rebooted),
    "evicted": cold_group("One member on a cloud volume, whose pages the kernel has taken.", cold.evicted),
    "a-million": cold_group("What operators wait for with a million keys.", operators.a_million),
    "one-member": Group("Requests of one message on one member.", one_member.throughput),
    "tls": Group("One member with TLS, beside etcd and beside itself without.", secure.price),
    "transactions": Group("Txn, and Range of 1000 keys, on one member.", one_member.transactions_and_ranges),
    "fan-out": Group("Many watchers.", watches.fan_out),
    "wide": cold_group("Each feature through each interface, at two sizes.", survey),
}
# These run only when --only names them, and only print their rows.
ON_REQUEST = {
    "compressed-reads": Group("What compression costs the calls at one member.", storage_compression.reads),
    "lasting-full": Group("Puts of a Pod's size as fast as they go, for three minutes, on one member.", lasting.pods),
    "wear": Group("What the disk of three quiet members sees.", disks.wear, through=ALL),
    "slow-disk": Group("Three members on disks of 500 write requests a second.", disks.slow, through=LEADER),
    "away": cold_group("A follower that is stopped for 8 s, under 1,000 Puts/s of 10 KB.", returning.away, LEADER),
    "large-store": cold_group("Three members with 30 GB each, without etcd.", large_store.rebooted_and_replaced,
                              LEADER),
    "rebooted-large": cold_group("Like rebooted, with ten times the keys.", cold.rebooted_large),
    "rebooted-small": cold_group("The same with values of 500 bytes.", cold.rebooted_small),
    "evicted-large": cold_group("Like evicted, with ten times the keys.", cold.evicted_large),
    "evicted-small": cold_group("The same with values of 500 bytes.", cold.evicted_small),
    "ranges": Group("Ranges of 100,000 keys.", ranges.whole),
    "cluster": Group("Three members of each, all of a kind on one core.", clusters_of_three.throughput,
                     through="the member that each row names"),
    "far": Group("One connection with a round trip of 30 ms and 1 Gbit/s.", far.one_connection),
    "leases": Group("Leases granted and kept alive.", leases.rates),
}
GROUPS = RECORDED | ON_REQUEST
