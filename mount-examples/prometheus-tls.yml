# Prometheus watches a cluster from `vstackfs setup`, whose daemons accept only members with a certificate. For one
# from `vstackfs up --dir DIR`, the files are DIR/tls and DIR/cluster.json.
#
# 1. On a storage machine, as root, give Prometheus a certificate. A viewer can read the library, but change nothing. The
#    certificate is valid for 90 days, so put these commands into a script in /etc/cron.monthly as well.
#      rm -rf /etc/vstack/tls/viewer-prometheus
#      vstackfs cluster member /etc/vstack/tls viewer/prometheus
#      install -D -o prometheus -m 600 -t /etc/prometheus/vstack /etc/vstack/tls/viewer-prometheus/*
# 2. Add `--web 127.0.0.1:8080` to OPTIONS in /etc/vstack/mount.conf, and run `systemctl restart vstackfs`.
# 3. Replace the targets with the addresses in /etc/vstack/cluster.json.
global:
  scrape_interval: 15s

rule_files:
  - prometheus-alerts.yml

scrape_configs:
  - job_name: vstack-mount
    static_configs:
      - targets: ["127.0.0.1:8080"]
  - job_name: vstack-node
    scheme: https
    tls_config: &member
      ca_file: /etc/prometheus/vstack/ca.crt
      cert_file: /etc/prometheus/vstack/own.crt
      key_file: /etc/prometheus/vstack/own.key
      server_name: member.vstack # The certificates name members, not machines.
    static_configs:
      - targets: ["alpha:7001", "alpha:7002", "beta:7001", "beta:7002", "gamma:7001", "gamma:7002"]
  - job_name: vstack-meta
    scheme: https
    tls_config: *member
    static_configs:
      - targets: ["alpha:7100", "beta:7100", "gamma:7100"]
