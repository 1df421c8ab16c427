apiVersion: v2
name: swift-etcd
description: A cluster of swift-etcd that bootstraps, heals, resizes and restores itself
type: application
version: 1.7.0
appVersion: 1.7.0
keywords: [etcd, key-value, raft]
