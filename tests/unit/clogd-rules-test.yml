# SPDX-License-Identifier: GPL-2.0-or-later
# For `promtool test rules`. In each test node1 or the mirror "data" gets the trouble, and the other series must raise no alert.
rule_files:
  - ../../monitoring/clogd-rules.yml
evaluation_interval: 1m

tests:
  - interval: 1m
    input_series:
      - series: 'clogd_up{instance="node1"}'
        values: 1 0 0
      - series: 'clogd_up{instance="node2"}'
        values: 1 0 1
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdDown
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1}
            exp_annotations:
              summary: "clogd does not answer on node1, so writes to its mirrors wait"

  - interval: 1m
    input_series:
      - series: 'node_textfile_mtime_seconds{instance="node1",file="/var/lib/prometheus/node-exporter/clogd.prom"}'
        values: 0x6
      - series: 'node_textfile_mtime_seconds{instance="node1",file="not-clogd.prom"}'
        values: 0x6
      - series: 'node_textfile_mtime_seconds{instance="node2",file="clogd.prom"}'
        values: 0+60x6
    alert_rule_test:
      - eval_time: 5m
        alertname: ClogdMetricsStale
        exp_alerts: []
      - eval_time: 6m
        alertname: ClogdMetricsStale
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1, file: /var/lib/prometheus/node-exporter/clogd.prom}
            exp_annotations:
              summary: "clogd-metrics.timer has stopped on node1"

  - interval: 1m
    input_series:
      - series: 'clogd_quorate{instance="node1"}'
        values: 1 0 0
      - series: 'clogd_quorate{instance="node2"}'
        values: 1 0 1
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdNoQuorum
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1}
            exp_annotations:
              summary: "node1 has no quorum, so writes to its mirrors wait"

  - interval: 1m
    input_series:
      - series: 'clogd_unfenced_nodes{instance="node1"}'
        values: 0 1 1 2 2
      - series: 'clogd_unfenced_nodes{instance="node2"}'
        values: 0 1 1 1 0
    alert_rule_test:
      - eval_time: 3m
        alertname: ClogdNodeNotFenced
        exp_alerts: []
      - eval_time: 4m
        alertname: ClogdNodeNotFenced
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1}
            exp_annotations:
              summary: "node1 waits for a failed node to be fenced"

  - interval: 1m
    input_series:
      - series: 'clogd_log_severity{instance="node1",log="data",uuid="uuid-data"}'
        values: 0 2 2
      - series: 'clogd_log_severity{instance="node1",log="other",uuid="uuid-other"}'
        values: 1 1 1
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdMirrorCritical
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdMirrorCritical
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "Mirror data needs attention now: see 'clogctl status' on node1"

  - interval: 1m
    input_series:
      - series: 'clogd_log_hanging_disks{instance="node1",log="data",uuid="uuid-data"}'
        values: 0 1 2
      - series: 'clogd_log_hanging_disks{instance="node1",log="other",uuid="uuid-other"}'
        values: 0 1 0
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdDiskHangs
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdDiskHangs
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "A disk of mirror data hangs"

  - interval: 1m
    input_series:
      - series: 'clogd_log_degraded{instance="node1",log="data",uuid="uuid-data"}'
        values: 0 1x5
      - series: 'clogd_log_degraded{instance="node1",log="other",uuid="uuid-other"}'
        values: 0x6
    alert_rule_test:
      - eval_time: 5m
        alertname: ClogdMirrorDegraded
        exp_alerts: []
      - eval_time: 6m
        alertname: ClogdMirrorDegraded
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "Mirror data is degraded"

  - interval: 1m
    input_series:
      - series: 'clogd_log_severity{instance="node1",log="data",uuid="uuid-data"}'
        values: 1x60
      - series: 'clogd_log_severity{instance="node1",log="degraded",uuid="uuid-degraded"}'
        values: 1x60
      - series: 'clogd_log_severity{instance="node1",log="fine",uuid="uuid-fine"}'
        values: 0x60
      - series: 'clogd_log_degraded{instance="node1",log="data",uuid="uuid-data"}'
        values: 0x60
      - series: 'clogd_log_degraded{instance="node1",log="degraded",uuid="uuid-degraded"}'
        values: 1x60
      - series: 'clogd_log_degraded{instance="node1",log="fine",uuid="uuid-fine"}'
        values: 0x60
    alert_rule_test:
      - eval_time: 59m
        alertname: ClogdMirrorWarning
        exp_alerts: []
      - eval_time: 60m
        alertname: ClogdMirrorWarning
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "Mirror data has had a warning for an hour: see 'clogctl status' on node1"

  - interval: 1m
    input_series:
      - series: 'clogd_verify_differing_regions{instance="node1",log="data",uuid="uuid-data"}'
        values: 0 3
      - series: 'clogd_verify_differing_regions{instance="node1",log="other",uuid="uuid-other"}'
        values: 0 0
    alert_rule_test:
      - eval_time: 0m
        alertname: ClogdLegsDiffer
        exp_alerts: []
      - eval_time: 1m
        alertname: ClogdLegsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "The legs of mirror data differ"

  # The clock of a test begins at 0, so 40 days ago is -3456000.
  - interval: 1m
    input_series:
      - series: 'clogd_verify_end_timestamp_seconds{instance="node1",log="data",uuid="uuid-data"}'
        values: -3455940+0x2
      - series: 'clogd_verify_end_timestamp_seconds{instance="node1",log="other",uuid="uuid-other"}'
        values: 0x2
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdVerifyOverdue
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdVerifyOverdue
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1, log: data, uuid: uuid-data}
            exp_annotations:
              summary: "The legs of mirror data have not been compared for 40 days"

  - interval: 1m
    input_series:
      - series: 'clogd_node_severity{instance="node1"}'
        values: 1x11
      - series: 'clogd_node_severity{instance="node2"}'
        values: 0x11
    alert_rule_test:
      - eval_time: 9m
        alertname: ClogdNodeWarning
        exp_alerts: []
      - eval_time: 10m
        alertname: ClogdNodeWarning
        exp_alerts:
          - exp_labels: {severity: warning, instance: node1}
            exp_annotations:
              summary: "node1 has had a warning for ten minutes: see 'clogctl status' there"

  - interval: 1m
    input_series:
      - series: 'clogd_missing_mirror_info{instance="node1",log="data",reason="one"}'
        values: 1 stale
      - series: 'clogd_missing_mirror_info{instance="node1",log="data",reason="another"}'
        values: _ 1 1
      - series: 'clogd_missing_mirror_info{instance="node2",log="data",reason="one"}'
        values: 1 1 stale
    alert_rule_test:
      - eval_time: 1m
        alertname: ClogdMirrorMissing
        exp_alerts: []
      - eval_time: 2m
        alertname: ClogdMirrorMissing
        exp_alerts:
          - exp_labels: {severity: critical, instance: node1, log: data}
            exp_annotations:
              summary: "Mirror data should run on node1, and does not: see 'clogctl status' there"
