# SPDX-License-Identifier: GPL-2.0-or-later
# Alerting rules for Prometheus, for the metrics that clogd-metrics.timer gives to the node exporter.
groups:
  - name: clogd
    rules:
      - alert: ClogdDown
        expr: clogd_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "clogd does not answer on {{ $labels.instance }}, so writes to its mirrors wait"

      - alert: ClogdMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~"(.*/)?clogd[.]prom"} > 300
        labels:
          severity: warning
        annotations:
          summary: "clogd-metrics.timer has stopped on {{ $labels.instance }}"

      - alert: ClogdNoQuorum
        expr: clogd_quorate == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no quorum, so writes to its mirrors wait"

      - alert: ClogdNodeNotFenced
        expr: clogd_unfenced_nodes > 0
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} waits for a failed node to be fenced"

      - alert: ClogdNodeWarning
        expr: clogd_node_severity == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has had a warning for ten minutes: see 'clogctl status' there"

      # Without the reason, which may change from one attempt to the next.
      - alert: ClogdMirrorMissing
        expr: max without (reason) (clogd_missing_mirror_info) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.log }} should run on {{ $labels.instance }}, and does not: see 'clogctl status' there"

      - alert: ClogdMirrorCritical
        expr: clogd_log_severity == 2
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Mirror {{ $labels.log }} needs attention now: see 'clogctl status' on {{ $labels.instance }}"

      - alert: ClogdDiskHangs
        expr: clogd_log_hanging_disks > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk of mirror {{ $labels.log }} hangs"

      - alert: ClogdMirrorDegraded
        expr: clogd_log_degraded == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.log }} is degraded"

      - alert: ClogdMirrorWarning
        expr: clogd_log_severity == 1 unless clogd_log_degraded == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.log }} has had a warning for an hour: see 'clogctl status' on {{ $labels.instance }}"

      - alert: ClogdLegsDiffer
        expr: clogd_verify_differing_regions > 0
        labels:
          severity: warning
        annotations:
          summary: "The legs of mirror {{ $labels.log }} differ"

      - alert: ClogdVerifyOverdue
        expr: time() - clogd_verify_end_timestamp_seconds > 40 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The legs of mirror {{ $labels.log }} have not been compared for 40 days"
