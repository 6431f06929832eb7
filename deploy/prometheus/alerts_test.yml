# promtool test rules alerts_test.yml: each alert fires on what it is for (first block) and is quiet on what looks like it
# (second block).
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  # AuroraTargetDown
  - interval: 1m
    input_series:
      - {series: 'up{instance="a:9091",namespace="ai",job="aurora"}', values: '1x10 0x20'}
      - {series: 'aurora_build_info{instance="a:9091",namespace="ai",job="aurora"}', values: '1x10 _x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTargetDown", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraTargetDown",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a:9091"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'up{instance="a:9091",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_build_info{instance="a:9091",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'up{job="other",instance="b"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTargetDown", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraRequestsFailing
  - interval: 1m
    input_series:
      - {series: 'aurora_requests_failing_ratio{entity="Alias chat",change="7f3a",instance="a",namespace="ai",job="aurora"}', values: '1x5'}
      - {series: 'aurora_requests_failing_ratio{entity="Alias chat",change="7f3a",instance="b",namespace="ai",job="aurora"}', values: '1x5'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraRequestsFailing", alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraRequestsFailing",alertstate="firing",namespace="ai",job="aurora",severity="critical",entity="Alias chat",change="7f3a"}'
            value: 1
    alert_rule_test:
      - alertname: AuroraRequestsFailing
        eval_time: 1m
        exp_alerts:
          - exp_labels: {namespace: ai, job: aurora, severity: critical, entity: Alias chat, change: 7f3a}
            exp_annotations:
              summary: "Alias chat: 100% of requests fail. Undo the last change: aurora-ctl undo 7f3a"
              runbook: docs/reference/runbooks.md#aurorarequestsfailing
  - interval: 1m
    input_series:
      - {series: 'aurora_requests_failing_ratio{instance="a",namespace="ai",job="aurora"}', values: '0x5'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraRequestsFailing", alertstate="firing"}
        eval_time: 1m
        exp_samples: []
  # AuroraHighErrorRatio
  - interval: 1m
    input_series:
      - {series: 'aurora_http_requests_total{route="/v1/chat/completions",code="200",namespace="ai",job="aurora"}', values: '0+90x40'}
      - {series: 'aurora_http_requests_total{route="/v1/chat/completions",code="502",namespace="ai",job="aurora"}', values: '0+10x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraHighErrorRatio", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraHighErrorRatio",alertstate="firing",namespace="ai",job="aurora",severity="critical"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_http_requests_total{route="/v1/chat/completions",code="200",namespace="ai",job="aurora"}', values: '0+99x40'}
      - {series: 'aurora_http_requests_total{route="/v1/chat/completions",code="502",namespace="ai",job="aurora"}', values: '0+1x40'}
      - {series: 'aurora_http_requests_total{route="health",code="503",namespace="ai",job="aurora"}', values: '0+900x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraHighErrorRatio", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraOverheadLatencyHigh
  - interval: 1m
    input_series:
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="0.05",namespace="ai",job="aurora"}', values: '0+9x60'}
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="0.1",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraOverheadLatencyHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraOverheadLatencyHigh",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="0.05",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="0.1",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_request_overhead_duration_seconds_bucket{stage="total",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraOverheadLatencyHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraEventLoopSlow
  - interval: 1m
    input_series:
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="0.1",namespace="ai",job="aurora"}', values: '0+9x60'}
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="1",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraEventLoopSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraEventLoopSlow",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="0.1",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="1",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_event_loop_lag_seconds_bucket{loop="0",instance="a",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraEventLoopSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraNodeCannotReachProvider
  - interval: 1m
    input_series:
      - {series: 'aurora_node_provider_fault{provider="openai",instance="a",cause="dns",namespace="ai",job="aurora"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNodeCannotReachProvider", alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertname="AuroraNodeCannotReachProvider", alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraNodeCannotReachProvider",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai",instance="a",cause="dns"}'
            value: 1
      - expr: ALERTS{alertname="AuroraNodeCannotReachProvider", alertstate="firing"}
        eval_time: 8m
        exp_samples: []
  # AuroraNodeProviderMismatch
  - interval: 1m
    input_series:
      - {series: 'aurora_node_provider_mismatch{provider="openai",instance="a",cause="missing",namespace="ai",job="aurora"}', values: '1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNodeProviderMismatch", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertname="AuroraNodeProviderMismatch", alertstate="firing"}
        eval_time: 16m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraNodeProviderMismatch",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai",instance="a",cause="missing"}'
            value: 1
  # One sick node is no fault of the provider, and does not hide one.
  - interval: 1m
    input_series:
      - {series: 'aurora_node_provider_fault{provider="openai",instance="a",cause="dns",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_upstream_requests_total{provider="openai",instance="a",outcome="connect_error",namespace="ai",job="aurora"}', values: '0+60x30'}
      - {series: 'aurora_upstream_requests_total{provider="other",instance="a",outcome="connect_error",namespace="ai",job="aurora"}', values: '0+60x30'}
      - {series: 'aurora_upstream_requests_total{provider="openai",instance="b",outcome="success",namespace="ai",job="aurora"}', values: '0+60x30'}
      - {series: 'aurora_provider_up{provider="openai",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderErrorRatio", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS{alertname="AuroraProviderCircuitOpen", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_node_provider_fault{provider="openai",instance="a",cause="dns",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_upstream_requests_total{provider="openai",instance="b",outcome="server_error",namespace="ai",job="aurora"}', values: '0+60x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderErrorRatio", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraProviderErrorRatio",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai"}'
            value: 1
  # AuroraProviderErrorRatio
  - interval: 1m
    input_series:
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="success",namespace="ai",job="aurora"}', values: '0+60x60'}
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="timeout",namespace="ai",job="aurora"}', values: '0+30x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderErrorRatio", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraProviderErrorRatio",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="success",namespace="ai",job="aurora"}', values: '0+60x60'}
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="rate_limited",namespace="ai",job="aurora"}', values: '0+60x60'}
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="cancelled",namespace="ai",job="aurora"}', values: '0+60x60'}
      - {series: 'aurora_upstream_requests_total{provider="openai",outcome="timeout",namespace="ai",job="aurora"}', values: '0+5x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderErrorRatio", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraProviderCircuitOpen
  - interval: 1m
    input_series:
      - {series: 'aurora_provider_up{provider="openai",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_provider_up{provider="openai",instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderCircuitOpen", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraProviderCircuitOpen",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_provider_up{provider="openai",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_provider_up{provider="openai",instance="b",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderCircuitOpen", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraPoolServerAvoided
  - interval: 1m
    input_series:
      - {series: 'aurora_pool_server_state{provider="vllm",address="10.0.0.1",state="hung",instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPoolServerAvoided", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraPoolServerAvoided",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="vllm",address="10.0.0.1",state="hung"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_pool_server_state{provider="vllm",address="10.0.0.1",state="hung",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_pool_server_state{provider="vllm",address="10.0.0.1",state="busy",instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPoolServerAvoided", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraProviderKeysResting
  - interval: 1m
    input_series:
      - {series: 'aurora_provider_key_up{provider="openai",key_id="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_provider_key_up{provider="openai",key_id="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderKeysResting", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraProviderKeysResting",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_provider_key_up{provider="openai",key_id="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_provider_key_up{provider="openai",key_id="b",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraProviderKeysResting", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraTimeToFirstTokenHigh
  - interval: 1m
    input_series:
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="10",namespace="ai",job="aurora"}', values: '0+9x60'}
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="20",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTimeToFirstTokenHigh", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraTimeToFirstTokenHigh",alertstate="firing",namespace="ai",job="aurora",severity="warning",provider="openai",model="m"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="10",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="20",namespace="ai",job="aurora"}', values: '0+10x60'}
      - {series: 'aurora_upstream_time_to_first_token_seconds_bucket{provider="openai",model="m",le="+Inf",namespace="ai",job="aurora"}', values: '0+10x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTimeToFirstTokenHigh", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  # AuroraSecretsUnreadable
  - interval: 1m
    input_series:
      - {series: 'aurora_secrets_decrypt_errors_total{instance="a",namespace="ai",job="aurora"}', values: '0x10 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSecretsUnreadable", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSecretsUnreadable",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_secrets_decrypt_errors_total{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSecretsUnreadable", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_secrets_decrypt_errors_total{instance="a",namespace="ai",job="aurora"}', values: '4x40'}
      - {series: 'aurora_secrets_sealed_with_other_key{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSecretsUnreadable", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSecretsUnreadable",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  # AuroraControlPlaneUnreachable
  - interval: 1m
    input_series:
      - {series: 'aurora_control_plane_connected{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraControlPlaneUnreachable", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraControlPlaneUnreachable",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_control_plane_connected{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraControlPlaneUnreachable", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraDataPlaneDown
  - interval: 1m
    input_series:
      - {series: 'aurora_data_plane_up{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraDataPlaneDown", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraDataPlaneDown",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_data_plane_up{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraDataPlaneDown", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_data_plane_up{instance="a",namespace="ai",job="aurora"}', values: '0x40'}
      - {series: 'aurora_cluster_is_witness{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraDataPlaneDown", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraPolicyNotLoaded
  - interval: 1m
    input_series:
      - {series: 'aurora_config_last_reload_successful{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPolicyNotLoaded", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraPolicyNotLoaded",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_config_last_reload_successful{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPolicyNotLoaded", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraPolicyLeftOut
  - interval: 1m
    input_series:
      - {series: 'aurora_policy_left_out{instance="a",namespace="ai",job="aurora"}', values: '2x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPolicyLeftOut", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraPolicyLeftOut",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_policy_left_out{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraPolicyLeftOut", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraStoreNotWritable
  - interval: 1m
    input_series:
      - {series: 'aurora_store_writable{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraStoreNotWritable", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraStoreNotWritable",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_store_writable{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraStoreNotWritable", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraDatabaseErrors
  - interval: 1m
    input_series:
      - {series: 'aurora_db_errors_total{op="write",instance="a",namespace="ai",job="aurora"}', values: '0+1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraDatabaseErrors", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraDatabaseErrors",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a",op="write"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_db_errors_total{op="write",instance="a",namespace="ai",job="aurora"}', values: '7x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraDatabaseErrors", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraUsageNotWritten
  - interval: 1m
    input_series:
      - {series: 'aurora_usage_alarm{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraUsageNotWritten", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraUsageNotWritten",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_usage_alarm{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraUsageNotWritten", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraExportBehind
  - interval: 1m
    input_series:
      - {series: 'aurora_export_lag_seconds{instance="a",namespace="ai",job="aurora"}', values: '300+60x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraExportBehind", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraExportBehind",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_export_lag_seconds{instance="a",namespace="ai",job="aurora"}', values: '5x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraExportBehind", alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  # AuroraExportLost
  - interval: 1m
    input_series:
      - {series: 'aurora_export_records_dropped_total{reason="retention",instance="a",namespace="ai",job="aurora"}', values: '0x10 50x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraExportLost", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraExportLost",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_export_records_dropped_total{reason="retention",instance="a",namespace="ai",job="aurora"}', values: '50x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraExportLost", alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  # AuroraUsageLost
  - interval: 1m
    input_series:
      - {series: 'aurora_usage_records_dropped_total{reason="disk",instance="a",namespace="ai",job="aurora"}', values: '0x10 50x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraUsageLost", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraUsageLost",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_usage_records_dropped_total{reason="disk",instance="a",namespace="ai",job="aurora"}', values: '50x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraUsageLost", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraCertificateExpiringSoon: 14 days, an hour long
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="server",instance="a",namespace="ai",job="aurora"}', values: '1123200x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiringSoon", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiringSoon",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a",role="server"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="admin",instance="a",namespace="ai",job="aurora"}', values: '1123200x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiringSoon", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiringSoon",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a",role="admin"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="cluster",instance="a",namespace="ai",job="aurora"}', values: '1123200x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiringSoon", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiringSoon",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a",role="cluster"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="admin",instance="a",namespace="ai",job="aurora"}', values: '1123200x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiringSoon", alertstate="firing"}
        eval_time: 50m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="server",instance="a",namespace="ai",job="aurora"}', values: '1296000x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiringSoon", alertstate="firing"}
        eval_time: 2h
        exp_samples: []
  # AuroraCertificateExpiresNow: 3 days, and one that has ended
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="server",instance="a",namespace="ai",job="aurora"}', values: '172800x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiresNow", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiresNow",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a",role="server"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="admin",instance="a",namespace="ai",job="aurora"}', values: '172800x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiresNow", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiresNow",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a",role="admin"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="cluster",instance="a",namespace="ai",job="aurora"}', values: '172800x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiresNow", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiresNow",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a",role="cluster"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="cluster",instance="a",namespace="ai",job="aurora"}', values: '60x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiresNow", alertstate="firing"}
        eval_time: 2h
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraCertificateExpiresNow",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a",role="cluster"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_tls_certificate_not_after_timestamp_seconds{role="cluster",instance="a",namespace="ai",job="aurora"}', values: '345600x200'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraCertificateExpiresNow", alertstate="firing"}
        eval_time: 2h
        exp_samples: []
  # AuroraBackupFailed
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_failures_total{instance="a",namespace="ai",job="aurora"}', values: '0x10 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupFailed", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraBackupFailed",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_failures_total{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupFailed", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraBackupOverdue
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_interval_seconds{instance="a",namespace="ai",job="aurora"}', values: '3600x30'}
      - {series: 'aurora_backup_age_seconds{instance="a",namespace="ai",job="aurora"}', values: '5400+60x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupOverdue", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraBackupOverdue",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_interval_seconds{instance="a",namespace="ai",job="aurora"}', values: '3600x30'}
      - {series: 'aurora_backup_age_seconds{instance="a",namespace="ai",job="aurora"}', values: '2400+60x30'}
      - {series: 'aurora_backup_interval_seconds{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_backup_age_seconds{instance="b",namespace="ai",job="aurora"}', values: '9000x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupOverdue", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraBackupIncomplete
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_interval_seconds{instance="a",namespace="ai",job="aurora"}', values: '3600x30'}
      - {series: 'aurora_backup_incomplete{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_backup_interval_seconds{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_backup_incomplete{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupIncomplete", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraBackupIncomplete",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_backup_interval_seconds{instance="a",namespace="ai",job="aurora"}', values: '3600x30'}
      - {series: 'aurora_backup_incomplete{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_backup_interval_seconds{instance="b",namespace="ai",job="aurora"}', values: '3600x30'}
      - {series: 'aurora_backup_incomplete{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBackupIncomplete", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraBucketFailing
  - interval: 1m
    input_series:
      - {series: 'aurora_bucket_failing{instance="a",namespace="ai",job="aurora"}', values: '0x5 1x20'}
      - {series: 'aurora_bucket_failing{instance="b",namespace="ai",job="aurora"}', values: '0x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBucketFailing", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraBucketFailing",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_bucket_failing{instance="a",namespace="ai",job="aurora"}', values: '0x8 1 1 0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBucketFailing", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraBucketNoWriter: the writer of another cluster does not count.
  - interval: 1m
    input_series:
      - {series: 'aurora_bucket_writer{instance="a",namespace="ai",job="aurora"}', values: '1x5 0x20'}
      - {series: 'aurora_bucket_writer{instance="b",namespace="ai",job="aurora"}', values: '0x25'}
      - {series: 'aurora_bucket_writer{instance="c",namespace="other",job="aurora"}', values: '1x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBucketNoWriter", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraBucketNoWriter",alertstate="firing",namespace="ai",job="aurora",severity="critical"}'
            value: 1
  # A handover, and a cluster without a bucket.
  - interval: 1m
    input_series:
      - {series: 'aurora_bucket_writer{instance="a",namespace="ai",job="aurora"}', values: '1x12 0x12'}
      - {series: 'aurora_bucket_writer{instance="b",namespace="ai",job="aurora"}', values: '0x15 1x9'}
      - {series: 'aurora_build_info{instance="c",namespace="other",job="aurora"}', values: '1x25'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraBucketNoWriter", alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  # AuroraNotFounded
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_founded{instance="a",namespace="ai",job="aurora"}', values: '0x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNotFounded", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraNotFounded",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_founded{instance="a",namespace="ai",job="aurora"}', values: '1x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNotFounded", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraClusterDegraded
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_healthy{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_founded{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraClusterDegraded", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraClusterDegraded",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_healthy{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_cluster_founded{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_cluster_healthy{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_founded{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraClusterDegraded", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraMemberNotAlive
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_members{state="failed",instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_cluster_members{state="suspect",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_members{state="failed",instance="b",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_members{state="suspect",instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraMemberNotAlive", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraMemberNotAlive",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_members{state="failed",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_members{state="suspect",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_members{state="left",instance="a",namespace="ai",job="aurora"}', values: '2x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraMemberNotAlive", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraLeafMayServeStalePolicy
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_lost_leaves{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_cluster_lost_leaves{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraLeafMayServeStalePolicy", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraLeafMayServeStalePolicy",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_lost_leaves{instance="a",namespace="ai",job="aurora"}', values: '1x2 0x27'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraLeafMayServeStalePolicy", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraMembershipDisagreement
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_members{state="alive",instance="a",namespace="ai",job="aurora"}', values: '3x30'}
      - {series: 'aurora_cluster_members{state="alive",instance="b",namespace="ai",job="aurora"}', values: '2x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraMembershipDisagreement", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraMembershipDisagreement",alertstate="firing",namespace="ai",job="aurora",severity="critical"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_members{state="alive",instance="a",namespace="ai",job="aurora"}', values: '3x30'}
      - {series: 'aurora_cluster_members{state="alive",instance="b",namespace="ai",job="aurora"}', values: '3x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraMembershipDisagreement", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_members{state="alive",instance="b",namespace="ai",job="aurora"}', values: '6x40'}
      - {series: 'aurora_cluster_members{state="alive",instance="a",namespace="ai",job="aurora"}', values: '3x40'}
      - {series: 'aurora_cluster_is_leaf{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraMembershipDisagreement", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraTwoActive
  - interval: 1m
    input_series:
      - {series: 'aurora_gate_open{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_gate_open{instance="b",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTwoActive", alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraTwoActive",alertstate="firing",namespace="ai",job="aurora",severity="critical"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_gate_open{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_gate_open{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraTwoActive", alertstate="firing"}
        eval_time: 1m
        exp_samples: []
  # AuroraNoLeader
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_has_leader{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_has_leader{instance="b",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNoLeader", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraNoLeader",alertstate="firing",namespace="ai",job="aurora",severity="critical"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_has_leader{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_has_leader{instance="b",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNoLeader", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # Requests need no leader in active_active.
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_needs_leader{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_has_leader{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_election_voters{instance="a",namespace="ai",job="aurora"}', values: '3x30'}
      - {series: 'aurora_election_voters_reached{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
      - {series: 'aurora_cluster_leader_changes_total{instance="a",namespace="ai",job="aurora"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNoLeader", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertname="AuroraVotersMissing", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertname="AuroraLeaderUnstable", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_has_leader{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
      - {series: 'aurora_cluster_is_stand_in{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNoLeader", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraStandInServes
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_is_stand_in{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraStandInServes", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraStandInServes",alertstate="firing",instance="a",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_is_stand_in{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraStandInServes", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraVotersMissing
  - interval: 1m
    input_series:
      - {series: 'aurora_election_voters{instance="a",namespace="ai",job="aurora"}', values: '3x30'}
      - {series: 'aurora_election_voters_reached{instance="a",namespace="ai",job="aurora"}', values: '2x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraVotersMissing", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraVotersMissing",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_election_voters{instance="a",namespace="ai",job="aurora"}', values: '3x30'}
      - {series: 'aurora_election_voters_reached{instance="a",namespace="ai",job="aurora"}', values: '3x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraVotersMissing", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraLeaderUnstable
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_leader_changes_total{instance="a",namespace="ai",job="aurora"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraLeaderUnstable", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraLeaderUnstable",alertstate="firing",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_leader_changes_total{instance="a",namespace="ai",job="aurora"}', values: '0+0.1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraLeaderUnstable", alertstate="firing"}
        eval_time: 20m
        exp_samples: []
  # AuroraElectionDiskSlow
  - interval: 1m
    input_series:
      - {series: 'aurora_election_disk_ok{instance="a",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraElectionDiskSlow", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraElectionDiskSlow",alertstate="firing",instance="a",namespace="ai",job="aurora",severity="warning"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_election_disk_ok{instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraElectionDiskSlow", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraGossipKeysDiffer
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_gossip_decrypt_failures_total{instance="a",namespace="ai",job="aurora"}', values: '0+60x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraGossipKeysDiffer", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraGossipKeysDiffer",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_gossip_decrypt_failures_total{instance="a",namespace="ai",job="aurora"}', values: '0+1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraGossipKeysDiffer", alertstate="firing"}
        eval_time: 15m
        exp_samples: []
  # AuroraNodesRefuseEachOther
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_refusals_total{instance="a",namespace="ai",job="aurora"}', values: '0+2x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNodesRefuseEachOther", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraNodesRefuseEachOther",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_cluster_refusals_total{instance="a",namespace="ai",job="aurora"}', values: '0x10 3x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraNodesRefuseEachOther", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraSyncNotStreaming
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_streaming{peer="n2",instance="a",namespace="ai",job="aurora"}', values: '0x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncNotStreaming", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSyncNotStreaming",alertstate="firing",namespace="ai",job="aurora",severity="warning",instance="a",peer="n2"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_streaming{peer="n2",instance="a",namespace="ai",job="aurora"}', values: '1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncNotStreaming", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraSyncLagHigh
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_replication_lag_seconds{peer="n2",instance="a",namespace="ai",job="aurora"}', values: '45x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncLagHigh", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSyncLagHigh",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a",peer="n2"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_replication_lag_seconds{peer="n2",instance="a",namespace="ai",job="aurora"}', values: '5x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncLagHigh", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
  # AuroraSyncCommitFailures
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_commit_failures_total{instance="a",namespace="ai",job="aurora"}', values: '0x10 2x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncCommitFailures", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSyncCommitFailures",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_commit_failures_total{instance="a",namespace="ai",job="aurora"}', values: '2x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncCommitFailures", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # AuroraSyncDiverged
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_diverged_total{instance="a",namespace="ai",job="aurora"}', values: '0x10 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncDiverged", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="AuroraSyncDiverged",alertstate="firing",namespace="ai",job="aurora",severity="critical",instance="a"}'
            value: 1
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_diverged_total{instance="a",namespace="ai",job="aurora"}', values: '1x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="AuroraSyncDiverged", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  # What the annotations look like.
  - interval: 1m
    input_series:
      - {series: 'aurora_sync_replication_lag_seconds{peer="n2",instance="a:9092",namespace="ai",job="aurora"}', values: '45x30'}
    alert_rule_test:
      - alertname: AuroraSyncLagHigh
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, peer: n2, instance: "a:9092", namespace: ai, job: aurora}
            exp_annotations:
              summary: "a:9092 has been behind n2 for 45s"
              runbook: docs/reference/runbooks.md#aurorasynclaghigh
