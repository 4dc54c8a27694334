#!/usr/bin/env bash
# A backup in a real MinIO survives the loss of the machine, also during a run.
# network: it may install MinIO
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../minio_lib.sh"
. "$(dirname "$0")/../lost_machine_lib.sh"

await "$PATIENCE_S" put films
lose_machines
