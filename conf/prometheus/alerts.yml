# Alert rules for Prometheus. Load them with rule_files in prometheus.yml. Each node exports what it
# sees, so most rules are grouped: one alert for the cluster, not one for each node. The labels
# job and cluster keep clusters apart: if one job scrapes several, give its targets a label cluster.
groups:
  - name: understudy
    rules:
      - alert: HaDaemonDown
        expr: ha_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The daemon of {{ $labels.instance }} does not answer.
          command: systemctl status ha
      - alert: HaNodeNotScraped
        expr: up == 0 and on (job, cluster, instance) last_over_time(ha_up[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not answer Prometheus. The node may be down.'
          command: ha status
      - alert: HaServiceDown
        expr: >-
          max by (job, cluster, service) (ha_service_running_nodes) == 0
          unless on (job, cluster, service) ha_clone_limit{limit="target"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} runs on no node.'
          command: ha explain {{ $labels.service }}
      - alert: HaServiceRunsTwice
        expr: >-
          max by (job, cluster, service) (ha_service_running_nodes) > 1
          unless on (job, cluster, service) ha_clone_limit
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.service }} runs on {{ $value }} nodes.'
          command: ha explain {{ $labels.service }}
      - alert: HaCloneCount
        expr: >-
          max by (job, cluster, service, severity)
          (ha_problem{kind=~"BELOW_MIN|BELOW_TARGET|ABOVE_MAX"}) == 1
        for: 1m
        annotations:
          summary: '{{ $labels.service }} does not have its number of instances.'
          command: ha explain {{ $labels.service }}
      - alert: HaCriticalAlarm
        expr: max by (job, cluster, code) (ha_alarm{severity="critical"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'An operator must act: {{ $labels.code }}.'
          command: ha status
      - alert: HaResourceUncertain
        expr: >-
          max by (job, cluster, service, code)
          (ha_service_alarm{code=~"RESOURCE_BROKEN|RESOURCE_UNKNOWN"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.service }} counts as running, but may not work.'
          command: ha status {{ $labels.service }}
      - alert: HaNoTakeover
        expr: min by (job, cluster) (ha_takeover_possible) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: If a node fails now, no other node takes its services over.
          command: ha status
      - alert: HaNotReady
        expr: min by (job, cluster, service, node) (ha_service_ready) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.node }} is not ready to take {{ $labels.service }} over.'
          command: ha status {{ $labels.service }}
      - alert: HaLinkDown
        expr: min by (job, cluster, link) (ha_link_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The heartbeat {{ $labels.link }} is down. Redundancy is lost.'
          command: ha hb
      - alert: HaFencingFailed
        expr: max by (job, cluster, node) (ha_fence_state{state="failed"} or ha_fence_lied) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Fencing of {{ $labels.node }} failed, or its fence device reports a wrong state.
          command: ha status
      - alert: HaFramesRejected
        expr: rate(ha_frames_dropped_total{reason="bad-tag"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} hears heartbeats with a wrong key.'
          command: ha hb
      - alert: HaInternalError
        expr: increase(ha_faults_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: The daemon of {{ $labels.instance }} survived an internal error. Report it.
          command: ha report
      - alert: HaCopyOld
        expr: max by (job, cluster, service, rid, node) (ha_copy_age_seconds) > 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The copy of {{ $labels.service }} on {{ $labels.node }} is older than a day.'
          command: ha dr status {{ $labels.service }}
