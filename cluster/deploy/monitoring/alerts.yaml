# Alert rules of edgerelay for Prometheus. They expect that the nodes are scraped as the job edgerelay, and readers as
# edgerelay-source, at least every 30 seconds. Errors that end within seconds, as in a failover, cause no alert.
# The labels cluster, namespace and service tell clusters apart, so every aggregation and join keeps them.
# Runbook links lead to the manual that every node serves. Set the external label edgerelay_url to the address at which
# people open edgerelay. The label instance would not do: many alerts have none, or are about a node that is down.
groups:
  - name: edgerelay
    rules:
      - alert: EdgerelayNodeDown
        expr: 'up{job="edgerelay"} == 0'
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodedown'
      - alert: EdgerelayNodesGone
        # A pod without an address is not a target, so `up` is missing instead of 0. A cluster may have been removed on
        # purpose, so its alert ends after a day. The last line fires without a time limit if no cluster is left.
        expr: >-
          group by (job, cluster, namespace, service) (last_over_time(up{job="edgerelay"}[1d]))
          unless on (job, cluster, namespace, service) up{job="edgerelay"}
          or on () absent(up{job="edgerelay"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "All nodes of a cluster are missing from the targets of Prometheus"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodesgone'
      - alert: EdgerelayRejectsPublishes
        expr: 'edgerelay_meta_lease_held == 0'
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no events, because it has no contact to a majority"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayrejectspublishes'
      - alert: EdgerelayNoLeader
        expr: 'max by (job, cluster, namespace, service, group) (edgerelay_group_leader) == 0'
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Raft group {{ $labels.group }} has no leader"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynoleader'
      - alert: EdgerelayNodeUnreachable
        expr: 'edgerelay_peers{state="unreachable"} > 0'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can't reach {{ $value }} other nodes"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodeunreachable'
      - alert: EdgerelayReplicasMissing
        # Leaders report the metric. The sum keeps the alert firing when a leader changes.
        expr: 'sum by (job, cluster, namespace, service, state) (edgerelay_replicas_missing) > 0'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.state }} partitions are missing"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreplicasmissing'
      - alert: EdgerelayNodeRestarts
        expr: 'changes(process_start_time_seconds{job="edgerelay"}[30m]) >= 3'
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynoderestarts'
      - alert: EdgerelayNodeUnfit
        # The range covers the short returns of a node that stays sick. Disk space and clocks have their own alerts.
        expr: 'max_over_time(edgerelay_node_problem{kind=~"slow_disk|secret_key|link|egress"}[3m]) == 1'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unable to lead: {{ $labels.kind }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodeunfit'
      - alert: EdgerelayNodeDrained
        expr: 'edgerelay_node_problem{kind="drained"} == 1'
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is still drained"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodedrained'
      - alert: EdgerelayNodeDetours
        expr: 'edgerelay_node_problem{kind="detour"} == 1'
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} doesn't reach some receivers that other nodes reach"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodedetours'
      - alert: EdgerelayWebhooksUnreadable
        expr: 'max by (job, cluster, namespace, service) (edgerelay_node_problem{kind="unreadable"}) == 1'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The secrets of some webhooks can't be decrypted, so their deliveries wait"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaywebhooksunreadable'
      - alert: EdgerelayNodeUnchecked
        expr: 'edgerelay_node_problem{kind="unchecked"} == 1'
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The comparisons of replicas keep leaving {{ $labels.instance }} out"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodeunchecked'
      - alert: EdgerelayReplicasDiffer
        expr: 'max by (job, cluster, namespace, service) (edgerelay_node_problem{kind="mismatch"}) == 1'
        labels: {severity: critical}
        annotations:
          summary: "The replicas of a raft group have different data"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreplicasdiffer'
      - alert: EdgerelayNodeDataProblem
        expr: 'edgerelay_node_problem{kind=~"damage|conflict|clone"} == 1'
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports a problem with a data directory: {{ $labels.kind }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaynodedataproblem'
      - alert: EdgerelayPublishesRefused
        expr: 'sum by (job, cluster, namespace, service, reason) (rate(edgerelay_publishes_refused_total[2m])) > 0'
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Publishers are refused: {{ $labels.reason }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaypublishesrefused'
      - alert: EdgerelayPublishErrors
        expr: 'sum by (job, cluster, namespace, service, reason) (rate(edgerelay_publish_errors_total{reason=~"internal|meta_unavailable|outcome_unknown|unavailable"}[2m])) > 0'
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Publishes fail: {{ $labels.reason }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaypublisherrors'
      - alert: EdgerelayCommitsSlow
        expr: 'histogram_quantile(0.99, rate(edgerelay_commit_seconds_bucket[5m])) > 1'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Events take {{ $value | humanizeDuration }} to reach the disks of a majority"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaycommitsslow'
      - alert: EdgerelayFollowerBehind
        expr: 'edgerelay_follower_lag_entries > 10000'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is {{ $value }} entries behind in raft group {{ $labels.group }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayfollowerbehind'
      # The nodes decide which problems of tenants are alarms. Each subject and each tenfold size is a new alert.
      - alert: EdgerelayReceiverDown
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="receiver_down"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ or $labels.webhook $labels.subject }} fails every attempt, or was asked to wait"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreceiverdown'
      - alert: EdgerelayInboundRefuses
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="inbound_refused"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The inbound endpoint {{ $labels.subject }} refuses all requests"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayinboundrefuses'
      - alert: EdgerelayRequestsKept
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="kept_requests"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The inbound endpoint {{ $labels.subject }} keeps {{ $labels.size }} or more requests that could not become events"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayrequestskept'
      - alert: EdgerelayEventsRefused
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="refused_events"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.size }} or more events were refused: {{ $labels.subject }}"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayeventsrefused'
      - alert: EdgerelayEventsUnsent
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="unsent_events"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ or $labels.webhook $labels.subject }} has {{ $labels.size }} or more events that it skipped while it was off"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayeventsunsent'
      - alert: EdgerelayDeliveriesLate
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="late"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ or $labels.webhook $labels.subject }} has {{ $labels.size }} or more events that wait too long"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydeliverieslate'
      - alert: EdgerelayDeliveriesFailed
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="failed_deliveries"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ or $labels.webhook $labels.subject }} has {{ $labels.size }} or more failed deliveries"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydeliveriesfailed'
      - alert: EdgerelayWebhooksNeedAttention
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="state"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The webhook {{ or $labels.webhook $labels.subject }} needs attention"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaywebhooksneedattention'
      - alert: EdgerelayEventsStopped
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="silence"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A steady flow {{ with $labels.webhook }}to {{ . }} {{ end }}has stopped: {{ reReplaceAll \"^.* \" \"\" $labels.subject }}"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayeventsstopped'
      - alert: EdgerelayEventsReachNobody
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="no_webhook"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Events of {{ $labels.subject }} reach no webhook"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayeventsreachnobody'
      - alert: EdgerelayCustomersFail
        expr: >-
          max by (job, cluster, namespace, service, store, subject, size, remedy, webhook, link)
          (edgerelay_attention_alarm{kind="customers"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The webhooks of many customers fail together"
          description: "{{ $labels.remedy }}"
          link: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}{{ $labels.link }}'
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaycustomersfail'
      - alert: EdgerelayRetentionWontFit
        expr: 'edgerelay_node_problem{kind="short_retention"} == 1'
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At the current growth, {{ $labels.instance }} can't keep events for the whole retention"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayretentionwontfit'
      - alert: EdgerelayDataOverLimit
        expr: 'edgerelay_node_problem{kind="over_limit"} == 1'
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The data of {{ $labels.instance }} stays above --retention-bytes"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydataoverlimit'
      - alert: EdgerelayFailuresDeleted
        # The failures of dead customers expire all the time. A tenant's own had their alert for the whole retention.
        expr: >-
          sum by (job, cluster, namespace, service, reason)
          (increase(edgerelay_failures_deleted_total{reason="disk_space"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "About {{ $value | printf `%.0f` }} failed or skipped deliveries were deleted for space"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayfailuresdeleted'
      - alert: EdgerelayDeliveriesPaused
        expr: 'max by (job, cluster, namespace, service) (edgerelay_deliveries_paused) == 1'
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "All deliveries are paused"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydeliveriespaused'
      - alert: EdgerelayBackupOld
        # Without any backup the metric is 0, so a schedule that has never worked is noticed too.
        expr: 'time() - max by (job, cluster, namespace, service) (edgerelay_last_backup_timestamp_seconds) > 26 * 3600'
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The cluster has no good backup from the last 26 hours"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaybackupold'
      - alert: EdgerelayDiskLow
        expr: 'edgerelay_disk_free_bytes < ignoring (limit) edgerelay_disk_limit_bytes{limit="low"}'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B of free disk space"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydisklow'
      - alert: EdgerelayDiskFull
        expr: 'edgerelay_disk_free_bytes < ignoring (limit) edgerelay_disk_limit_bytes{limit="full"}'
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no events, because its disk is almost full"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaydiskfull'
      - alert: EdgerelayClockOff
        expr: 'abs(edgerelay_clock_offset_seconds) > 2'
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.node }} is off by {{ $value }} s"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayclockoff'
      - alert: EdgerelayCertificateExpires
        expr: 'edgerelay_certificate_expiry_timestamp_seconds - time() and edgerelay_certificate_renew_timestamp_seconds < time()'
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration }}{{ end }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaycertificateexpires'
      - alert: EdgerelayCredentialExpires
        expr: 'min by (job, cluster, namespace, service, kind, store, id) (edgerelay_credential_expiry_timestamp_seconds) - time()'
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.id }} ({{ $labels.kind }}) {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration }}{{ end }}"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelaycredentialexpires'
      - alert: EdgerelayFewFilesLeft
        expr: 'process_open_fds{job="edgerelay"} / process_max_fds > 0.9'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs out of file descriptors"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayfewfilesleft'
      - alert: EdgerelayReaderDown
        # A reader that keeps restarting answers some scrapes. In Kubernetes, a reader without pods has no target: the
        # second line finds it by the label reader, which the chart sets.
        expr: >-
          min_over_time(up{job="edgerelay-source"}[2m]) == 0
          or group by (job, cluster, namespace, service, reader) (last_over_time(up{job="edgerelay-source"}[1h]))
          unless on (job, cluster, namespace, service, reader) up{job="edgerelay-source"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The reader {{ or $labels.instance $labels.reader }} doesn't answer or keeps restarting"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreaderdown'
      - alert: EdgerelayReaderBehind
        expr: 'edgerelay_source_oldest_age_seconds > 60 or max without (side) (edgerelay_source_failing) == 1'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The reader {{ $labels.instance }} publishes events slowly or not at all"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreaderbehind'
      - alert: EdgerelayReaderEventsRefused
        # Only an outbox shows whether refused events were dealt with. For Kafka, those of the last hour count.
        # In a reader's first hour, the whole counter counts, because increase misses what precedes the first scrape.
        expr: >-
          (edgerelay_source_refused_rows
          or sum without (result) (edgerelay_source_events_total{result="refused"}) > 0
          and time() - process_start_time_seconds < 3600
          or sum without (result) (increase(edgerelay_source_events_total{result="refused"}[1h]))) > 0
        labels: {severity: warning}
        annotations:
          summary: "About {{ $value | printf `%.0f` }} events of the reader {{ $labels.instance }} were refused"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreadereventsrefused'
      - alert: EdgerelayReaderLostRecords
        # Most losses are found at a reader's start, before the first scrape.
        expr: >-
          edgerelay_source_losses_total > 0 and time() - process_start_time_seconds < 3600
          or increase(edgerelay_source_losses_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Kafka records were lost before the reader {{ $labels.instance }} could publish them"
          runbook_url: '{{ or $externalLabels.edgerelay_url "http://localhost:8080" }}/docs/alerts#edgerelayreaderlostrecords'
