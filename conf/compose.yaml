# Three members on one machine, without TLS, for development: see docs/operating/containers.md.
# Clients on that machine reach them at 127.0.0.1:2379, :22379 and :32379.
name: etcd

x-member: &member
  image: localhost/swift-etcd/etcd:1.7.0
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 5s
    retries: 12

x-settings: &settings
  ETCD_DATA_DIR: /var/lib/etcd/data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380

services:
  etcd1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["etcd1:/var/lib/etcd"]
  etcd2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["etcd2:/var/lib/etcd"]
  etcd3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["etcd3:/var/lib/etcd"]

volumes:
  etcd1:
  etcd2:
  etcd3:
