"""The groups of the comparison by name, in the order they run."""

import clusters_of_three
import cold
import disks
import far
import lasting
import leases
import one_member
import operators
import ordinary
import ranges
import returning
import secure
import watches

GROUPS = {
    "lasting-full": ("Puts of a Pod's size as fast as they go, for ten minutes, on one member.", lasting.pods),
    "lasting-values": ("The same with other values.", lasting.other_values),
    "lasting-three": ("The same on three members.", lasting.three_members),
    "lasting": ("Puts of a Pod's size at a rate that both carry, for three minutes, on one member.", lasting.paced),
    "ordinary": ("Three members on both cores, with 1,000 Puts/s of 4,100 bytes.", ordinary.compare),
    "wear": ("What the disk of three quiet members sees.", disks.wear),
    "slow-disk": ("Three members on disks of 500 write requests a second.", disks.slow),
    "away": ("A follower that is stopped for 8 s, under 1,000 Puts/s of 10 KB.", returning.away),
    "replaced": ("A follower that is replaced under the same load, without etcd.", returning.replaced),
    "rebooted": ("One member on a cloud volume, after a reboot.", cold.rebooted),
    "rebooted-large": ("The same with ten times the keys.", cold.rebooted_large),
    "rebooted-small": ("The same with values of 500 bytes.", cold.rebooted_small),
    "evicted": ("One member on a cloud volume, whose pages the kernel has taken away.", cold.evicted),
    "evicted-large": ("The same with ten times the keys.", cold.evicted_large),
    "evicted-small": ("The same with values of 500 bytes.", cold.evicted_small),
    "a-million": ("What operators wait for with a million keys.", operators.a_million),
    "one-member": ("Requests of one message on one member.", one_member.throughput),
    "tls": ("One member with TLS, beside etcd and beside itself without.", secure.price),
    "transactions": ("Txn, and Range of 1000 keys, on one member.", one_member.transactions_and_ranges),
    "ranges": ("Ranges of 100,000 keys.", ranges.whole),
    "cluster": ("Three members of each, all of a kind on one core.", clusters_of_three.throughput),
    "far": ("One connection with a round trip of 30 ms and 1 Gbit/s.", far.one_connection),
    "fan-out": ("Many watchers.", watches.fan_out),
    "leases": ("Leases granted and kept alive.", leases.rates),
}
