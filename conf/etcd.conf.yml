# Configuration file of the server, for `etcd --config-file /etc/etcd/etcd.conf.yml`. With a file, other
# flags and ETCD_* variables do not count. Keys are the names of flags; an absent key is the default.
# Durations are nanoseconds, but the two intervals of raft are milliseconds.

# The member.
name: default
data-dir: /var/lib/etcd/default.etcd
wal-dir:
snapshot-count: 10000
max-snapshots: 5
max-wals: 5
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
backend-batch-interval: 0
backend-batch-limit: 0
max-txn-ops: 128
max-request-bytes: 1572864
grpc-keepalive-min-time: 5000000000
grpc-keepalive-interval: 7200000000000
grpc-keepalive-timeout: 20000000000
listen-peer-urls: http://localhost:2380
listen-client-urls: http://localhost:2379
listen-metrics-urls:

# The cluster.
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:2379
initial-cluster: default=http://localhost:2380
initial-cluster-token: etcd-cluster
initial-cluster-state: new
strict-reconfig-check: true
pre-vote: true
auto-compaction-mode: periodic
auto-compaction-retention: "0"

# Access.
# Without `cors` the pages of other sites may send no requests.
enable-ui: false
ui-read-only: false
cors:
host-whitelist: "*"

# Logs and metrics.
log-level: info
logger: zap
log-format: json
log-outputs: [stderr]
metrics: basic
