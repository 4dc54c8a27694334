# Three metadata replicas, five storage nodes, and a mount with the web interface.
# Setup, and the meaning of FIRST: docs/guide/SHARING.md, "Containers".
x-vstack: &vstack
  build: .
  image: vstack
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on: {certificates: {condition: service_completed_successfully}}

services:
  # The host's users can reach the addresses of containers, so the daemons accept only these certificates.
  # Each member gets a volume with only its own. It renews that itself, so nothing newer is overwritten.
  certificates:
    <<: *vstack
    restart: "no"
    depends_on: []
    volumes:
      - tls:/tls
      - tls-meta-1:/tls-meta-1
      - tls-meta-2:/tls-meta-2
      - tls-meta-3:/tls-meta-3
      - tls-node-n1:/tls-node-n1
      - tls-node-n2:/tls-node-n2
      - tls-node-n3:/tls-node-n3
      - tls-node-n4:/tls-node-n4
      - tls-node-n5:/tls-node-n5
      - tls-client-mount:/tls-client-mount
    command:
      - sh
      - -ec
      - >-
        test -e $$0/ca.crt || vstackfs cluster init $$0;
        for volume; do
        member=$${volume##*/tls-};
        vstackfs cluster member $$0 $${member%-*}/$${member#*-};
        cp -au $$0/$$member/. $$volume;
        done
      - /tls/ca
      - /tls-meta-1
      - /tls-meta-2
      - /tls-meta-3
      - /tls-node-n1
      - /tls-node-n2
      - /tls-node-n3
      - /tls-node-n4
      - /tls-node-n5
      - /tls-client-mount
  meta1:
    <<: *vstack
    volumes: ["meta1:/data", "tls-meta-1:/tls/ca/meta-1"]
    command: >-
      vstack-meta --id 1 --listen meta1:7101 --data /data --cluster 01932c07000070008000000000000001
      --peers 1=https://meta1:7101,2=https://meta2:7101,3=https://meta3:7101 --tls /tls/ca/meta-1 ${FIRST:-}
  meta2:
    <<: *vstack
    volumes: ["meta2:/data", "tls-meta-2:/tls/ca/meta-2"]
    command: >-
      vstack-meta --id 2 --listen meta2:7101 --data /data --cluster 01932c07000070008000000000000001
      --peers 1=https://meta1:7101,2=https://meta2:7101,3=https://meta3:7101 --tls /tls/ca/meta-2 ${FIRST:-}
  meta3:
    <<: *vstack
    volumes: ["meta3:/data", "tls-meta-3:/tls/ca/meta-3"]
    command: >-
      vstack-meta --id 3 --listen meta3:7101 --data /data --cluster 01932c07000070008000000000000001
      --peers 1=https://meta1:7101,2=https://meta2:7101,3=https://meta3:7101 --tls /tls/ca/meta-3 ${FIRST:-}
  n1:
    <<: *vstack
    volumes: ["n1:/data", "tls-node-n1:/tls/ca/node-n1"]
    command: >-
      vstack-node --id n1 --listen n1:7001 --data /data --cluster 01932c07000070008000000000000001
      --metas https://meta1:7101,https://meta2:7101,https://meta3:7101 --tls /tls/ca/node-n1
  n2:
    <<: *vstack
    volumes: ["n2:/data", "tls-node-n2:/tls/ca/node-n2"]
    command: >-
      vstack-node --id n2 --listen n2:7001 --data /data --cluster 01932c07000070008000000000000001
      --metas https://meta1:7101,https://meta2:7101,https://meta3:7101 --tls /tls/ca/node-n2
  n3:
    <<: *vstack
    volumes: ["n3:/data", "tls-node-n3:/tls/ca/node-n3"]
    command: >-
      vstack-node --id n3 --listen n3:7001 --data /data --cluster 01932c07000070008000000000000001
      --metas https://meta1:7101,https://meta2:7101,https://meta3:7101 --tls /tls/ca/node-n3
  n4:
    <<: *vstack
    volumes: ["n4:/data", "tls-node-n4:/tls/ca/node-n4"]
    command: >-
      vstack-node --id n4 --listen n4:7001 --data /data --cluster 01932c07000070008000000000000001
      --metas https://meta1:7101,https://meta2:7101,https://meta3:7101 --tls /tls/ca/node-n4
  n5:
    <<: *vstack
    volumes: ["n5:/data", "tls-node-n5:/tls/ca/node-n5"]
    command: >-
      vstack-node --id n5 --listen n5:7001 --data /data --cluster 01932c07000070008000000000000001
      --metas https://meta1:7101,https://meta2:7101,https://meta3:7101 --tls /tls/ca/node-n5
  mount:
    <<: *vstack
    depends_on: [meta1, meta2, meta3, n1, n2, n3, n4, n5]
    command: >-
      vstackfs -f --cluster /etc/vstack/cluster.json --data /data --web 0.0.0.0:8080 --insecure-lan
      --web-users /data/web-users /srv/vstack/videos
    ports: ["127.0.0.1:8080:8080"]
    healthcheck: {test: [CMD, mountpoint, -q, /srv/vstack/videos], interval: 5s, start_period: 5m}
    devices: [/dev/fuse]
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor:unconfined"]
    volumes:
      - mount:/data
      - tls-client-mount:/tls/ca/client-mount
      - ./cluster.json:/etc/vstack/cluster.json:ro
      # The parent of the mount point: Docker cannot bind the dead mount that a killed container leaves.
      - type: bind
        source: /srv/vstack
        target: /srv/vstack
        bind: {propagation: rshared}

volumes:
  tls:
  tls-meta-1:
  tls-meta-2:
  tls-meta-3:
  tls-node-n1:
  tls-node-n2:
  tls-node-n3:
  tls-node-n4:
  tls-node-n5:
  tls-client-mount:
  meta1:
  meta2:
  meta3:
  n1:
  n2:
  n3:
  n4:
  n5:
  mount:
