"""The groups of the comparison by name, in the order they run."""

import background
import beside_redis
import clusters_of_three
import disks
import distant
import frontends
import lasting
import leases
import limits
import million
import neighbours
import one_member
import operators
import ordinary
import ranges
import returning
import secure
import watches

GROUPS = {
    "one-member": ("Requests of one message on one member.", one_member.throughput),
    "both-cores": ("One member on both cores, one of which the load has as well.", one_member.on_both_cores),
    "tls": ("One member with TLS, beside etcd and beside itself without.", secure.price),
    "reconnects": ("Clients that are served while others connect with TLS.", secure.reconnects),
    "transactions": ("Txn, and Range of 1000 keys, on one member.", one_member.transactions_and_ranges),
    "gateway": ("JSON over HTTP/1.1.", frontends.gateway),
    "etcdctl": ("The command line.", frontends.etcdctl),
    "tail": ("Puts of 100 clients while the server tidies up.", background.tail),
    "compaction": ("One client beside a compaction.", background.compaction),
    "cluster": ("Three members of each, all of a kind on one core.", clusters_of_three.throughput),
    "ordinary": ("Three members on both cores, with 1,000 Puts/s of 4,100 bytes.", ordinary.plain),
    "ordinary-tls": ("The same with mutual TLS for clients and between the members.", ordinary.secure),
    "ordinary-aged": ("The same without TLS, once the members purge segments of their logs.", ordinary.aged),
    "wear": ("What the disk of three members sees, from 20 to 1,000 Puts/s.", disks.wear),
    "slow-disk": ("Three members on disks of 500 write requests a second.", disks.slow),
    "redis": ("One member at saturation, beside etcd and a Redis that syncs every write.", beside_redis.saturated),
    "catch-up": ("Three members, of which one was down.", clusters_of_three.catching_up),
    "distant": ("A member that catches up by a snapshot from far away.", distant.by_snapshot),
    "lasting": ("Puts at a fixed rate on one member, for 18 periods of compaction.", lasting.paced),
    "lasting-million": ("60,000 Puts a second on a million keys, for 13 minutes.", lasting.on_a_million_keys),
    "lasting-full": ("Puts as fast as they go for ten minutes, with compactions and a watcher.", lasting.saturated),
    "away": ("A follower that is stopped for 8 s, under 1,000 Puts/s of 10 KB.", returning.away),
    "replaced": ("A follower that is replaced by an empty one, under the same load.", returning.replaced),
    "rolling": ("Three members that are restarted in turn under a large Kubernetes.", returning.rolling_restart),
    "nodes": ("The largest Kubernetes that three members carry.", returning.most_nodes),
    "fan-out": ("A key that 100 clients watch.", watches.fan_out),
    "watchers": ("Many watchers.", watches.many),
    "leases": ("Leases granted and kept alive.", leases.rates),
    "expiry": ("Leases that run out at once.", leases.expiry),
    "in-order": ("A store of a million keys, written in order.", million.in_order),
    "random-order": ("A store of a million keys, written in random order.", million.at_random),
    "a-million": ("What operators wait for with a million keys.", operators.a_million),
    "ten-million": ("The same with ten million keys; takes longest by far.", operators.ten_million),
    "ranges": ("Ranges of 100,000 keys.", ranges.whole),
    "beside-writes": ("Reads while others write, and both while others read much.", ranges.beside_writes),
    "neighbour": ("One member, a careless client and a well-behaved one.", neighbours.one_member),
    "neighbour-of-3": ("The same with three members.", neighbours.three_members),
    "lone": ("One client beside what it has to wait for.", limits.lone),
    "log": ("The log beside dd.", limits.log_rate),
    "large-range": ("A large Range beside the download of a file.", limits.large_range),
}
