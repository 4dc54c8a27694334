# The image of single.yaml and compose.yaml: Debian 12 with V-Stack's package. Setup: docs/guide/SHARING.md, "Containers".
FROM debian:12-slim
COPY vstack.deb /root/
RUN apt-get update && apt-get install -y --no-install-recommends /root/vstack.deb ca-certificates libheif1 \
    && rm -r /root/vstack.deb /var/lib/apt/lists
