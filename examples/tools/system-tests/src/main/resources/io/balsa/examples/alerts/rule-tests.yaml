# Tests for "promtool test rules": the conditions that no fault of check-alerts causes.
rule_files: [balsa-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: clusters with one report, without a running member, and without a report
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-one", instance="a"}', values: 1+0x5}
      - {series: 'balsa_health_severity{job="balsa-one", instance="a"}', values: 0+0x5}
      - {series: 'up{job="balsa-one", instance="b"}', values: 0+0x5}
      - {series: 'up{job="balsa-down", instance="a"}', values: 0+0x5}
      - {series: 'up{job="balsa-mute", instance="a"}', values: 1+0x5}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="BalsaClusterNotScraped", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{job="balsa-down"}', value: 1}
          - {labels: '{job="balsa-mute"}', value: 1}

  - name: a finding that two members report is one alert, and a restart is none
    interval: 1m
    input_series:
      - {series: 'balsa_health_finding{job="balsa", instance="a", severity="warning", cause="disk-slow", member="c"}', values: 1+0x5}
      - {series: 'balsa_health_finding{job="balsa", instance="b", severity="warning", cause="disk-slow", member="c"}', values: 1+0x5}
      - {series: 'balsa_health_finding{job="balsa", instance="a", severity="warning", cause="member-down", member="d"}', values: _ _ _ 1 1}
    promql_expr_test:
      - expr: count by (cause) (ALERTS{alertname="BalsaWarning", alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{cause="disk-slow"}', value: 1}

  - name: a burst of refusals each minute is an alert, and a single burst is none
    interval: 30s
    input_series:
      - {series: 'balsa_health_finding{job="balsa", severity="warning", cause="clients-rejected", member="a"}', values: 1 stale 1 stale _ 1 stale 1 stale}
      - {series: 'balsa_health_finding{job="balsa", severity="warning", cause="clients-rejected", member="b"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (member) (ALERTS{alertname="BalsaWarning", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{member="a"}', value: 1}

  - name: a job of any name raises the alerts, and other programs in it raise none
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1+0x6}
      - {series: 'balsa_health_severity{job="etcd", instance="a"}', values: 2+0x6}
      - {series: 'balsa_health_finding{job="etcd", instance="a", severity="critical", cause="disk-full", member="a"}', values: 1+0x6}
      - {series: 'balsa_health_finding{job="etcd", instance="a", severity="warning", cause="disk-slow", member="a"}', values: 1+0x6}
      - {series: 'up{job="pods", instance="member"}', values: 1 0+0x5}
      - {series: 'balsa_health_severity{job="pods", instance="member"}', values: 0 stale}
      - {series: 'up{job="pods", instance="other"}', values: 1+0x6}
      - {series: 'up{job="node", instance="a"}', values: 0+0x6}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="BalsaCritical", job="etcd"}', value: 1}
          - {labels: '{alertname="BalsaWarning", job="etcd"}', value: 1}
          - {labels: '{alertname="BalsaMemberNotScraped", job="pods"}', value: 1}
          - {labels: '{alertname="BalsaClusterNotScraped", job="pods"}', value: 1}
