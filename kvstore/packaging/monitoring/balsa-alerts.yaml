# Prometheus alerts for Balsa. The members judge the cluster themselves, so these rules only forward the findings of "balsactl doctor",
# and notice members that report nothing. docs/store/troubleshooting.md explains each cause.
#
# Scrape each cluster as a job of its own. A target counts as a member if it has delivered a report within a day, or if its job's name
# contains "balsa". The alerts of etcd's monitoring mixin also work for Balsa; don't load both, because many of them overlap.
groups:
  - name: balsa
    rules:
      - alert: BalsaCritical
        expr: max by (job, cause, member) (balsa_health_finding{severity="critical"})
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.cause }} {{ $labels.member }}"
          description: "Clients fail, or data is at risk. Run 'balsactl doctor' for the evidence and the next step."

      - alert: BalsaWarning
        # Refusals come in bursts, so the pauses between them don't restart the three minutes.
        expr: >-
          max by (job, cause, member) (balsa_health_finding{severity="warning"}
          or max_over_time(balsa_health_finding{cause="clients-rejected"}[2m]))
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.cause }} {{ $labels.member }}"
          description: "Run 'balsactl doctor' for the evidence and the next step."

      - alert: BalsaMemberNotScraped
        expr: >-
          (up{job=~".*balsa.*"} or (up and on (job, instance) last_over_time(balsa_health_severity[1d])))
          unless on (job, instance) balsa_health_severity
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: no health report from {{ $labels.instance }}"
          description: "The member is down, or Prometheus can't reach it. Run 'balsactl doctor'."

      - alert: BalsaClusterNotScraped
        expr: >-
          count by (job) (up{job=~".*balsa.*"} or (up and on (job, instance) last_over_time(balsa_health_severity[1d])))
          unless on (job) balsa_health_severity
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: no health report from any member"
          description: "All members are down, or Prometheus reaches none of them. Run 'balsactl doctor'."
