# One container that serves five disks of this machine, with the web interface.
# Setup, and the meaning of EXISTING: docs/guide/SHARING.md, "Containers".
services:
  vstack:
    build: .
    image: vstack
    restart: unless-stopped
    stop_grace_period: 60s
    command: >-
      vstackfs -f ${EXISTING---existing} --data /data
      --disk /disks/1 --disk /disks/2 --disk /disks/3 --disk /disks/4 --disk /disks/5
      --web 0.0.0.0:8080 --insecure-lan --web-users /data/web-users /srv/vstack/videos
    ports: ["127.0.0.1:8080:8080"]
    healthcheck: {test: [CMD, mountpoint, -q, /srv/vstack/videos], interval: 5s, start_period: 5m}
    devices: [/dev/fuse]
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor:unconfined"]
    volumes:
      - /var/lib/vstack:/data # the metadata; best on an SSD
      - /etc/fstab:/etc/fstab:ro # so that no node is created below a disk that is not mounted
      # The parent of the disks, so that a disk that is mounted later appears in the container.
      - type: bind
        source: /disks
        target: /disks
        bind: {propagation: rslave}
      # The parent of the mount point: Docker cannot bind the dead mount that a killed container leaves.
      - type: bind
        source: /srv/vstack
        target: /srv/vstack
        bind: {propagation: rshared}
