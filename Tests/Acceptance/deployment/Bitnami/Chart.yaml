# Stands in for Bitnami's chart: the same names, labels, user, URLs and volumes, with a plain etcd.
apiVersion: v2
name: etcd
version: 12.0.0
