# Tests of the alert rules, for promtool. A node is healthy at first, then several things break.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="edgerelay", instance="a"}', values: '1x30 0x30'}
      - {series: 'edgerelay_breakers{job="edgerelay", instance="a", state="open"}', values: '0x30 2x30'}
      - {series: 'edgerelay_breakers{job="edgerelay", instance="a", state="closed"}', values: '5x60'}
      - {series: 'edgerelay_publish_errors_total{job="edgerelay", instance="a", reason="unavailable"}', values: '0x30 1+1x30'}
      - {series: 'edgerelay_publish_errors_total{job="edgerelay", instance="a", reason="invalid"}', values: '0+1x60'}
      - {series: 'edgerelay_disk_free_bytes{job="edgerelay", instance="a"}', values: '100x30 9x30'}
      - {series: 'edgerelay_disk_limit_bytes{job="edgerelay", instance="a", limit="low"}', values: '10x60'}
      - {series: 'edgerelay_disk_limit_bytes{job="edgerelay", instance="a", limit="full"}', values: '5x60'}
      - {series: 'edgerelay_group_leader{job="edgerelay", instance="a", group="1"}', values: '1x30 0x30'}
      - {series: 'edgerelay_group_leader{job="edgerelay", instance="b", group="1"}', values: '0x30 1x30'}
      - {series: 'edgerelay_failures_deleted_total{job="edgerelay", instance="a", reason="disk_space"}', values: '0x30 2000x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 30m, exp_samples: [{value: 0}]}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="EdgerelayNodeDown"}', value: 1}
          - {labels: '{alertname="EdgerelayReceiverDown"}', value: 1}
          - {labels: '{alertname="EdgerelayPublishErrors"}', value: 1}
          - {labels: '{alertname="EdgerelayDiskLow"}', value: 1}
          - {labels: '{alertname="EdgerelayFailuresDeleted"}', value: 1}

  # The errors of a failover, which end within a minute, cause no alert.
  - interval: 15s
    input_series:
      - {series: 'edgerelay_publish_errors_total{job="edgerelay", instance="a", reason="unavailable"}', values: '0x40 7x80'}
      - {series: 'edgerelay_publishes_refused_total{job="edgerelay", instance="a", reason="queue"}', values: '0x40 3 5x79'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="pending"}[30m]) > bool 0', eval_time: 30m, exp_samples: [
          {labels: '{alertname="EdgerelayPublishErrors", alertstate="pending", job="edgerelay", reason="unavailable", severity="critical"}', value: 1},
          {labels: '{alertname="EdgerelayPublishesRefused", alertstate="pending", job="edgerelay", reason="queue", severity="critical"}', value: 1}]}
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  # Readers are healthy at first, then each breaks in its own way. No alert about nodes fires.
  - interval: 1m
    input_series:
      - {series: 'up{job="edgerelay-source", instance="down"}', values: '1x30 0x30'}
      - {series: 'up{job="edgerelay-source", instance="restarting"}', values: '1x30 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0'}
      - {series: 'up{job="edgerelay-source", instance="pod", reader="gone"}', values: '1x30 stale'}
      - {series: 'edgerelay_source_oldest_age_seconds{instance="slow"}', values: '0x30 60+60x30'}
      - {series: 'edgerelay_source_failing{instance="failing", side="source"}', values: '0x30 1x30'}
      - {series: 'edgerelay_source_failing{instance="failing", side="cluster"}', values: '0x60'}
      - {series: 'edgerelay_source_refused_rows{instance="outbox"}', values: '0x30 2x30'}
      - {series: 'edgerelay_source_events_total{instance="kafka", result="refused"}', values: '0x30 1x30'}
      - {series: 'edgerelay_source_events_total{instance="kafka", result="accepted"}', values: '0+9x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 30m, exp_samples: [{value: 0}]}
      - expr: 'count by (alertname, instance, reader) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="EdgerelayReaderDown", instance="down"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderDown", instance="restarting"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderDown", reader="gone"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderBehind", instance="slow"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderBehind", instance="failing"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderEventsRefused", instance="outbox"}', value: 1}
          - {labels: '{alertname="EdgerelayReaderEventsRefused", instance="kafka"}', value: 1}

  # A reader's restart, a new pod, a short outage and refused rows that were published later cause no alert.
  - interval: 1m
    input_series:
      - {series: 'up{job="edgerelay-source", instance="restarted"}', values: '1x10 0 1x20'}
      - {series: 'up{job="edgerelay-source", instance="old", reader="shop"}', values: '1x10 0 stale'}
      - {series: 'up{job="edgerelay-source", instance="new", reader="shop"}', values: '_x12 0 1x20'}
      - {series: 'edgerelay_source_failing{instance="a", side="cluster"}', values: '0x10 1 1 0x20'}
      - {series: 'edgerelay_source_oldest_age_seconds{instance="a"}', values: '0x10 60 120 0x20'}
      - {series: 'edgerelay_source_refused_rows{instance="a"}', values: '0x30'}
      - {series: 'edgerelay_source_events_total{instance="a", result="refused"}', values: '0x10 1x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}
