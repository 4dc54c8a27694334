# promtool test rules: each alert is raised when it should be, and not before.
rule_files: [prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: All is well, and a store is being emptied
    interval: 1m
    input_series:
      - { series: 'vstack_mount_info{version="1"}', values: 1x200 }
      - { series: 'vstack_mount_verdict{state="ok"}', values: 1x200 }
      - { series: 'vstack_mount_verdict{state="lost"}', values: 0x200 }
      - { series: vstack_mount_metadata_up, values: 1x200 }
      - { series: 'vstack_mount_replica_up{replica="1"}', values: 1x200 }
      - { series: vstack_mount_chunks_lost, values: 2x200 } # of the trash
      - { series: vstack_mount_chunks_at_risk, values: 0x50 7x50 0x100 }
      - { series: 'vstack_mount_store_up{store="n1"}', values: 1x200 }
      - { series: 'vstack_mount_stores{state="draining"}', values: 1x200 }
      - { series: 'vstack_mount_stores{state="readonly"}', values: 0x200 }
      - { series: 'vstack_mount_store_failing{store="n1"}', values: 0x200 }
      - { series: vstack_mount_free_bytes, values: 50x200 }
      - { series: vstack_mount_disk_bytes, values: 100x200 }
      - { series: vstack_mount_stalls_total, values: 0x50 1x150 }
      - { series: vstack_mount_metadata_copy_lag_seconds, values: 0x50 30x150 }
    alert_rule_test:
      - { alertname: VstackNoFigures, eval_time: 105m }
      - { alertname: VstackNotOk, eval_time: 105m }
      - { alertname: VstackMetadataDown, eval_time: 105m }
      - { alertname: VstackReplicaDown, eval_time: 105m }
      - { alertname: VstackChunksLost, eval_time: 105m }
      - { alertname: VstackChunksAtRisk, eval_time: 100m }
      - { alertname: VstackStoreDown, eval_time: 105m }
      - { alertname: VstackDiskFailing, eval_time: 105m }
      - { alertname: VstackStoreReadonly, eval_time: 105m }
      - { alertname: VstackSpaceShort, eval_time: 105m }
      - { alertname: VstackStalls, eval_time: 55m }
      - { alertname: VstackMetadataCopyOld, eval_time: 105m }
  - name: Everything is wrong from the start
    interval: 1m
    input_series:
      - { series: 'vstack_mount_verdict{state="ok"}', values: 0x200 }
      - { series: 'vstack_mount_verdict{state="lost"}', values: 1x200 }
      - { series: vstack_mount_metadata_up, values: 0x200 }
      - { series: 'vstack_mount_replica_up{replica="2"}', values: 0x200 }
      - { series: vstack_mount_chunks_lost, values: 3x200 }
      - { series: vstack_mount_chunks_at_risk, values: 7x200 }
      - { series: 'vstack_mount_store_up{store="n1"}', values: 0x200 }
      - { series: 'vstack_mount_stores{state="readonly"}', values: 2x200 }
      - { series: 'vstack_mount_store_failing{store="n1"}', values: 1x200 }
      - { series: vstack_mount_free_bytes, values: 4x200 }
      - { series: vstack_mount_disk_bytes, values: 100x200 }
      - { series: vstack_mount_stalls_total, values: 0+1x200 }
      - { series: vstack_mount_metadata_copy_lag_seconds, values: 0+60x200 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="VstackNoFigures"}', value: 1 }
          - { labels: '{alertname="VstackNotOk"}', value: 1 }
          - { labels: '{alertname="VstackMetadataDown"}', value: 1 }
          - { labels: '{alertname="VstackReplicaDown"}', value: 1 }
          - { labels: '{alertname="VstackChunksLost"}', value: 1 }
          - { labels: '{alertname="VstackStoreDown"}', value: 1 }
          - { labels: '{alertname="VstackDiskFailing"}', value: 1 }
          - { labels: '{alertname="VstackStoreReadonly"}', value: 1 }
          - { labels: '{alertname="VstackSpaceShort"}', value: 1 }
          - { labels: '{alertname="VstackStalls"}', value: 1 }
          - { labels: '{alertname="VstackMetadataCopyOld"}', value: 1 }
      - expr: count(ALERTS{alertname="VstackChunksAtRisk",alertstate="firing"})
        eval_time: 61m
        exp_samples: [{ labels: '{}', value: 1 }]
