# Alerts of a V-Stack mount for Prometheus (rule_files in prometheus.yml). Each says what to do.
groups:
  - name: vstack
    rules:
      - alert: VstackNoFigures
        expr: absent(vstack_mount_info)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No mount reports metrics, so no other V-Stack alert can fire
          action: "`vstackfs status` on the machine of the mount; if nothing is mounted, mount again"

      - alert: VstackNotOk
        expr: vstack_mount_verdict{state="ok"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The verdict of {{ $labels.instance }} is not ok"
          action: "`vstackfs status` names the cause and what to do"

      - alert: VstackMetadataDown
        expr: vstack_mount_metadata_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The metadata cannot be reached; open videos keep playing, everything else fails
          action: "`vstackfs status` names the replicas that are down; start them again"

      - alert: VstackReplicaDown
        expr: vstack_mount_replica_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Metadata replica {{ $labels.replica }} does not respond"
          action: Start vstack-meta there again; all goes on while a majority of the replicas is up

      # The verdict leaves out lost chunks that only the trash has used.
      - alert: VstackChunksLost
        expr: vstack_mount_chunks_lost > 0 and ignoring (state) vstack_mount_verdict{state="lost"} == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} chunks cannot be read"
          action: Bring the missing nodes back; `vstackfs fsck` names the files

      - alert: VstackChunksAtRisk
        expr: vstack_mount_chunks_at_risk > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} chunks have had too little redundancy for an hour"
          action: "`vstackfs status` says whether they are being repaired, or what hinders it"

      - alert: VstackStoreDown
        expr: vstack_mount_store_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.store }} is down"
          action: "Bring its disk or machine back, or `vstackfs node replace {{ $labels.store }} DIR`"

      - alert: VstackDiskFailing
        expr: vstack_mount_store_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of node {{ $labels.store }} (serial {{ $labels.serial }}) may be failing"
          action: "`vstackfs nodes` shows why; run `vstackfs node drain {{ $labels.store }}`, or acknowledge the warning"

      - alert: VstackStoreReadonly
        expr: vstack_mount_stores{state="readonly"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} nodes do not accept writes"
          action: "`vstackfs status` says why; a disk that fails is replaced with `vstackfs node replace ID DIR`"

      - alert: VstackSpaceShort
        expr: vstack_mount_free_bytes / vstack_mount_disk_bytes < 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disks is free"
          action: "`vstackfs node add DIR` adds a disk; `vstackfs df -v` says what takes the room"

      - alert: VstackStalls
        expr: increase(vstack_mount_stalls_total[10m]) > 3
        labels: { severity: warning }
        annotations:
          summary: Playback reads waited for the nodes, so viewers may have seen stalls
          action: "`vstackfs top` shows which videos and nodes are slow"

      - alert: VstackMetadataCopyOld
        expr: vstack_mount_metadata_copy_lag_seconds > 600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Metadata changes have not been copied to the nodes for more than ten minutes
          action: "`vstackfs status` names the nodes that are down; until they are up, back up with `vstackfs backup FILE`"
