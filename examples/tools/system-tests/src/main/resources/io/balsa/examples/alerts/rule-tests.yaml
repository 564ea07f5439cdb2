# Tests for "promtool test rules": the conditions that no fault of check-alerts causes. Each series has one value a minute.
rule_files: [balsa-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a full old generation of any collector
    interval: 1m
    input_series:
      - {series: 'jvm_memory_pool_collection_used_bytes{job="balsa", instance="serial", pool="Tenured Gen"}', values: 90+0x20}
      - {series: 'jvm_memory_pool_max_bytes{job="balsa", instance="serial", pool="Tenured Gen"}', values: 100+0x20}
      - {series: 'jvm_memory_pool_collection_used_bytes{job="balsa", instance="g1", pool="G1 Old Gen"}', values: 90+0x20}
      - {series: 'jvm_memory_pool_max_bytes{job="balsa", instance="g1", pool="G1 Old Gen"}', values: 100+0x20}
      - {series: 'jvm_memory_pool_collection_used_bytes{job="balsa", instance="roomy", pool="Tenured Gen"}', values: 80+0x20}
      - {series: 'jvm_memory_pool_max_bytes{job="balsa", instance="roomy", pool="Tenured Gen"}', values: 100+0x20}
      - {series: 'jvm_memory_pool_collection_used_bytes{job="balsa", instance="roomy", pool="Survivor Space"}', values: 100+0x20}
      - {series: 'jvm_memory_pool_max_bytes{job="balsa", instance="roomy", pool="Survivor Space"}', values: 100+0x20}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BalsaHeapAlmostFull", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{instance="serial"}', value: 1}
          - {labels: '{instance="g1"}', value: 1}

  - name: a backup that lags or has no proof, and a standby that doesn't follow
    interval: 1m
    input_series:
      - {series: 'balsa_backup_lag_seconds{job="balsa-lagging"}', values: 0+60x5}
      - {series: 'balsa_backup_proof_age_seconds{job="balsa-unproven"}', values: 0+60x5}
      - {series: 'balsa_standby_caught_up_timestamp_seconds{job="balsa-stopped"}', values: 1+0x5}
      - {series: 'balsa_backup_lag_seconds{job="balsa-healthy"}', values: 2+0x5}
      - {series: 'balsa_backup_proof_age_seconds{job="balsa-healthy"}', values: 60+0x5}
      - {series: 'balsa_standby_caught_up_timestamp_seconds{job="balsa-healthy"}', values: 0+0x5}
      - {series: 'balsa_standby_caught_up_timestamp_seconds{job="balsa-following"}', values: 0+60x5}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="BalsaBackupLags", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{job="balsa-lagging"}', value: 1}
          - {labels: '{job="balsa-unproven"}', value: 1}
          - {labels: '{job="balsa-stopped"}', value: 1}

  - name: a full disk without a quota
    interval: 1m
    input_series:
      - {series: 'balsa_disk_headroom_bytes{job="balsa", instance="full"}', values: -1000+0x5}
      - {series: 'etcd_server_quota_backend_bytes{job="balsa", instance="full"}', values: -1+0x5}
      - {series: 'balsa_disk_headroom_bytes{job="balsa", instance="roomy"}', values: 1000+0x5}
      - {series: 'etcd_server_quota_backend_bytes{job="balsa", instance="roomy"}', values: -1+0x5}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BalsaDiskAlmostFull", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="full"}', value: 1}

  - name: the loss of a minority, and of half of the members
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-three", instance="a"}', values: 1+0x5}
      - {series: 'up{job="balsa-three", instance="b"}', values: 1+0x5}
      - {series: 'up{job="balsa-three", instance="c"}', values: 0+0x5}
      - {series: 'up{job="balsa-two", instance="a"}', values: 1+0x5}
      - {series: 'up{job="balsa-two", instance="b"}', values: 0+0x5}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="BalsaQuorumLost", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{job="balsa-two"}', value: 1}
