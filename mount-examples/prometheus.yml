# Prometheus watches V-Stack: a mount with a web page (--web 127.0.0.1:8080, or `vstackfs web`), nodes and replicas of the
# metadata. The addresses of a cluster are in its cluster.json. For a cluster with certificates, such as one from
# `vstackfs setup` or `vstackfs up`, use prometheus-tls.yml.
global:
  scrape_interval: 15s

rule_files:
  - prometheus-alerts.yml

scrape_configs:
  - job_name: vstack-mount
    static_configs:
      - targets: ["127.0.0.1:8080"]
  - job_name: vstack-node
    static_configs:
      - targets: ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003", "127.0.0.1:7004", "127.0.0.1:7005"]
  - job_name: vstack-meta
    static_configs:
      - targets: ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]
