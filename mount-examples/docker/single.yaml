# One container that serves five disks of this machine, with the web interface.
# Setup: docs/guide/SHARING.md, "Containers".
services:
  vstack:
    build: .
    image: vstack
    restart: unless-stopped
    stop_grace_period: 60s
    command: >-
      vstackfs -f --data /data --disk /disks/1 --disk /disks/2 --disk /disks/3 --disk /disks/4 --disk /disks/5
      --web 0.0.0.0:8080 --insecure-lan --web-users /data/web-users /mnt/videos
    ports: ["127.0.0.1:8080:8080"]
    devices: [/dev/fuse]
    cap_add: [SYS_ADMIN]
    security_opt: ["apparmor:unconfined"]
    volumes:
      - /var/lib/vstack:/data # the metadata; best on an SSD
      - /disks/1:/disks/1
      - /disks/2:/disks/2
      - /disks/3:/disks/3
      - /disks/4:/disks/4
      - /disks/5:/disks/5
      - type: bind
        source: /mnt/videos
        target: /mnt/videos
        bind: {propagation: rshared}
