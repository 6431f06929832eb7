# Alerts on what Aurora's two /metrics (9091 data plane, 9092 control plane) say. What to do: docs/reference/runbooks.md, one section
# per alert. Series of the cluster are absent while clustering is off, so its alerts stay quiet then.
# Nodes of one cluster share `namespace` and `job`.
groups:
  - name: aurora-availability
    rules:
      - alert: AuroraTargetDown
        expr: up == 0 and on (namespace, job) group by (namespace, job) (last_over_time(aurora_build_info[1d]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Aurora target {{ $labels.instance }} cannot be scraped"
          runbook: docs/reference/runbooks.md#auroratargetdown
      - alert: AuroraRequestsFailing
        expr: max by (namespace, job, entity, change) (aurora_requests_failing_ratio) > 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.entity }}: {{ $value | humanizePercentage }} of requests fail{{ if $labels.change }}.
            Undo the last change: aurora-ctl undo {{ $labels.change }}{{ end }}
          runbook: docs/reference/runbooks.md#aurorarequestsfailing
      - alert: AuroraHighErrorRatio
        expr: |
          sum by (namespace, job) (rate(aurora_http_requests_total{route!="health", code=~"5.."}[5m]))
            / sum by (namespace, job) (rate(aurora_http_requests_total{route!="health"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of client responses are 5xx"
          runbook: docs/reference/runbooks.md#aurorahigherrorratio
      - alert: AuroraOverheadLatencyHigh
        expr: |
          histogram_quantile(0.99, sum by (namespace, job, le) (
            rate(aurora_request_overhead_duration_seconds_bucket{stage="total"}[5m]))) > 0.05
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Aurora adds {{ $value | humanizeDuration }} to a request (p99)"
          runbook: docs/reference/runbooks.md#auroraoverheadlatencyhigh
      - alert: AuroraEventLoopSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, job, instance, le) (
            rate(aurora_event_loop_lag_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Event loops of {{ $labels.instance }} run {{ $value | humanizeDuration }} late (p99)"
          runbook: docs/reference/runbooks.md#auroraeventloopslow

  - name: aurora-providers
    rules:
      - alert: AuroraNodeCannotReachProvider
        # The range keeps the alert pending while a fault alternates between two causes.
        expr: max_over_time(aurora_node_provider_fault[1m]) == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ or $labels.pod $labels.instance }} cannot reach provider {{ $labels.provider }} ({{ $labels.cause }}),
            but another node can
          runbook: docs/reference/runbooks.md#auroranodecannotreachprovider
      - alert: AuroraNodeProviderMismatch
        # Settings differ during every rollout that changes a provider.
        expr: aurora_node_provider_mismatch == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            Provider {{ $labels.provider }} is {{ $labels.cause }} in the settings of
            {{ or $labels.pod $labels.instance }}, compared with another node
          runbook: docs/reference/runbooks.md#auroranodeprovidermismatch
      - alert: AuroraProviderErrorRatio
        # The failures of a node with a fault of its own say nothing about the provider. They have the label "other"
        # if that node could never list the provider's models.
        expr: |
          sum by (namespace, job, provider) (
            rate(aurora_upstream_requests_total{outcome=~"server_error|timeout|connect_error"}[10m])
              unless on (namespace, job, instance, provider) aurora_node_provider_fault
              unless on (namespace, job, instance, provider)
                label_replace(group by (namespace, job, instance) (aurora_node_provider_fault), "provider", "other", "", ""))
            / sum by (namespace, job, provider) (rate(aurora_upstream_requests_total[10m])) > 0.2
          and sum by (namespace, job, provider) (rate(aurora_upstream_requests_total[10m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Provider {{ $labels.provider }} fails {{ $value | humanizePercentage }} of its calls"
          runbook: docs/reference/runbooks.md#auroraprovidererrorratio
      - alert: AuroraProviderCircuitOpen
        # A node that has not called the provider, such as a standby, may report no circuit.
        expr: |
          max by (namespace, job, provider) (aurora_provider_up) == 0
          unless on (namespace, job, provider) aurora_node_provider_fault
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The circuit breaker of provider {{ $labels.provider }} is open on every node"
          runbook: docs/reference/runbooks.md#auroraprovidercircuitopen
      - alert: AuroraPoolServerAvoided
        expr: |
          max by (namespace, job, provider, address, state) (
            aurora_pool_server_state{state=~"slow|failing|unreachable|hung"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Server {{ $labels.address }} of provider {{ $labels.provider }} is {{ $labels.state }}"
          runbook: docs/reference/runbooks.md#aurorapoolserveravoided
      - alert: AuroraProviderKeysResting
        expr: max by (namespace, job, provider) (aurora_provider_key_up) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "All credentials of provider {{ $labels.provider }} are in cooldown"
          runbook: docs/reference/runbooks.md#auroraproviderkeysresting
      - alert: AuroraTimeToFirstTokenHigh
        expr: |
          histogram_quantile(0.95, sum by (namespace, job, provider, model, le) (
            rate(aurora_upstream_time_to_first_token_seconds_bucket[10m]))) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.provider }}/{{ $labels.model }} takes {{ $value | humanizeDuration }} to its first token (p95)"
          runbook: docs/reference/runbooks.md#auroratimetofirsttokenhigh
      - alert: AuroraSecretsUnreadable
        # A node that starts with the wrong key counts its errors before the first scrape, so they never increase.
        expr: |
          increase(aurora_secrets_decrypt_errors_total[10m]) > 0
            or (aurora_secrets_decrypt_errors_total > 0 and aurora_secrets_sealed_with_other_key > 0)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot decrypt stored provider credentials"
          runbook: docs/reference/runbooks.md#aurorasecretsunreadable

  - name: aurora-node
    rules:
      - alert: AuroraControlPlaneUnreachable
        expr: aurora_control_plane_connected == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The data plane {{ $labels.instance }} runs without its control plane"
          runbook: docs/reference/runbooks.md#auroracontrolplaneunreachable
      - alert: AuroraDataPlaneDown
        expr: aurora_data_plane_up == 0 unless aurora_cluster_is_witness == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The control plane {{ $labels.instance }} runs without its data plane"
          runbook: docs/reference/runbooks.md#auroradataplanedown
      - alert: AuroraPolicyNotLoaded
        expr: aurora_config_last_reload_successful == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} serves its last good policy: aurora.db cannot be read"
          runbook: docs/reference/runbooks.md#aurorapolicynotloaded
      - alert: AuroraPolicyLeftOut
        expr: aurora_policy_left_out > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use {{ $value }} rows of its policy"
          runbook: docs/reference/runbooks.md#aurorapolicyleftout
      - alert: AuroraStoreNotWritable
        expr: aurora_store_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects policy changes"
          runbook: docs/reference/runbooks.md#aurorastorenotwritable
      - alert: AuroraDatabaseErrors
        expr: sum by (namespace, job, instance, op) (increase(aurora_db_errors_total[10m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "aurora.db of {{ $labels.instance }} fails ({{ $labels.op }})"
          runbook: docs/reference/runbooks.md#auroradatabaseerrors
      - alert: AuroraUsageNotWritten
        expr: aurora_usage_alarm == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write usage"
          runbook: docs/reference/runbooks.md#aurorausagenotwritten
      - alert: AuroraUsageLost
        expr: sum by (namespace, job, instance) (increase(aurora_usage_records_dropped_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost {{ $value | humanize }} usage records in ten minutes"
          runbook: docs/reference/runbooks.md#aurorausagelost
      - alert: AuroraExportBehind
        expr: aurora_export_lag_seconds > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The export of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          runbook: docs/reference/runbooks.md#auroraexportbehind
      - alert: AuroraExportLost
        expr: sum by (namespace, job, instance) (increase(aurora_export_records_dropped_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value | humanize }} unexported records in ten minutes"
          runbook: docs/reference/runbooks.md#auroraexportlost
      - alert: AuroraCertificateExpiringSoon
        expr: aurora_tls_certificate_not_after_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.role }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/reference/runbooks.md#auroracertificateexpiringsoon
      - alert: AuroraCertificateExpiresNow
        expr: aurora_tls_certificate_not_after_timestamp_seconds - time() < 3 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.role }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/reference/runbooks.md#auroracertificateexpiresnow
      - alert: AuroraBackupFailed
        expr: increase(aurora_backup_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not create a backup"
          runbook: docs/reference/runbooks.md#aurorabackupfailed
      - alert: AuroraBackupOld
        # Only where backups are made at all: 0 says there never was one. One node's backup is the cluster's.
        expr: |
          time() - max by (namespace, job) (aurora_backup_last_success_timestamp_seconds) > 2 * 86400
          unless max by (namespace, job) (aurora_backup_last_success_timestamp_seconds) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The newest backup is {{ $value | humanizeDuration }} old"
          runbook: docs/reference/runbooks.md#aurorabackupold
      - alert: AuroraBackupOverdue
        expr: aurora_backup_age_seconds > 1.5 * (aurora_backup_interval_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has missed a scheduled backup"
          runbook: docs/reference/runbooks.md#aurorabackupoverdue
      - alert: AuroraBackupIncomplete
        expr: min by (namespace, job) (aurora_backup_incomplete and aurora_backup_interval_seconds > 0) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The newest backups lack a node or a kind of records"
          runbook: docs/reference/runbooks.md#aurorabackupincomplete
      - alert: AuroraBucketFailing
        expr: aurora_bucket_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the cluster's bucket"
          runbook: docs/reference/runbooks.md#aurorabucketfailing
      - alert: AuroraBucketNoWriter
        # The series exists only with a bucket.
        expr: max by (namespace, job) (aurora_bucket_writer) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No hub writes to the cluster's bucket"
          runbook: docs/reference/runbooks.md#aurorabucketnowriter

  - name: aurora-cluster
    rules:
      - alert: AuroraNotFounded
        expr: aurora_cluster_founded == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has not joined or bootstrapped a cluster"
          runbook: docs/reference/runbooks.md#auroranotfounded
      - alert: AuroraClusterDegraded
        expr: aurora_cluster_healthy == 0 and on (namespace, job, instance) aurora_cluster_founded == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports the cluster as degraded"
          runbook: docs/reference/runbooks.md#auroraclusterdegraded
      - alert: AuroraMemberNotAlive
        expr: max by (namespace, job) (sum by (namespace, job, instance) (aurora_cluster_members{state=~"suspect|failed"})) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} member(s) suspect or failed"
          runbook: docs/reference/runbooks.md#auroramembernotalive
      - alert: AuroraLeafMayServeStalePolicy
        expr: max by (namespace, job) (aurora_cluster_lost_leaves) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} unreachable leaf node(s) may still accept revoked keys"
          runbook: docs/reference/runbooks.md#auroraleafmayservestalepolicy
      - alert: AuroraMembershipDisagreement
        expr: |
          max by (namespace, job) (aurora_cluster_members{state="alive"})
            != min by (namespace, job) (aurora_cluster_members{state="alive"} unless ignoring (state) aurora_cluster_is_leaf == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Nodes disagree about the number of live members: {{ $value }} at most"
          runbook: docs/reference/runbooks.md#auroramembershipdisagreement
      - alert: AuroraTwoActive
        expr: sum by (namespace, job) (aurora_gate_open) > 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of an active_passive cluster admit requests"
          runbook: docs/reference/runbooks.md#auroratwoactive
      - alert: AuroraNoLeader
        expr: |
          max by (namespace, job) (aurora_cluster_has_leader) == 0
          unless max by (namespace, job) (aurora_cluster_needs_leader) == 0
          unless max by (namespace, job) (aurora_cluster_is_stand_in) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The active_passive cluster has no leader and serves no requests"
          runbook: docs/reference/runbooks.md#auroranoleader
      - alert: AuroraStandInServes
        expr: aurora_cluster_is_stand_in == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves as a stand-in, because it knows no leader"
          runbook: docs/reference/runbooks.md#aurorastandinserves
      - alert: AuroraVotersMissing
        expr: |
          max by (namespace, job) (aurora_election_voters_reached) < max by (namespace, job) (aurora_election_voters)
          unless max by (namespace, job) (aurora_cluster_needs_leader) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A voter is unreachable; {{ $value }} remain"
          runbook: docs/reference/runbooks.md#auroravotersmissing
      - alert: AuroraLeaderUnstable
        expr: |
          max by (namespace, job) (increase(aurora_cluster_leader_changes_total[15m])) > 4
          unless max by (namespace, job) (aurora_cluster_needs_leader) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Leadership changed {{ $value | humanize }} times in 15 minutes"
          runbook: docs/reference/runbooks.md#auroraleaderunstable
      - alert: AuroraElectionDiskSlow
        expr: aurora_election_disk_ok == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "election.db of {{ $labels.instance }} is too slow to store votes"
          runbook: docs/reference/runbooks.md#auroraelectiondiskslow
      - alert: AuroraGossipKeysDiffer
        expr: rate(aurora_cluster_gossip_decrypt_failures_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives gossip that it cannot decrypt"
          runbook: docs/reference/runbooks.md#auroragossipkeysdiffer
      - alert: AuroraNodesRefuseEachOther
        expr: increase(aurora_cluster_refusals_total[15m]) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and another node reject each other"
          runbook: docs/reference/runbooks.md#auroranodesrefuseeachother
      - alert: AuroraSyncNotStreaming
        expr: aurora_sync_streaming == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not replicate with {{ $labels.peer }}"
          runbook: docs/reference/runbooks.md#aurorasyncnotstreaming
      - alert: AuroraSyncLagHigh
        expr: aurora_sync_replication_lag_seconds > 30
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has been behind {{ $labels.peer }} for {{ $value | humanizeDuration }}"
          runbook: docs/reference/runbooks.md#aurorasynclaghigh
      - alert: AuroraSyncCommitFailures
        expr: increase(aurora_sync_commit_failures_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot store replicated changes"
          runbook: docs/reference/runbooks.md#aurorasynccommitfailures
      - alert: AuroraSyncDiverged
        expr: increase(aurora_sync_diverged_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds rows that differ from a peer's under the same version"
          runbook: docs/reference/runbooks.md#aurorasyncdiverged
