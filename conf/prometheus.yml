# Prometheus for the cluster of conf/three-nodes: change the addresses. The rules lie beside this file.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: etcd
    static_configs:
      - targets: ["10.0.0.11:2379", "10.0.0.12:2379", "10.0.0.13:2379"]
    # With TLS, as in conf/three-nodes-tls. The certificate needs no user and no role.
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/etcd/ca.crt
    #   cert_file: /etc/prometheus/etcd/client.crt
    #   key_file: /etc/prometheus/etcd/client.key
