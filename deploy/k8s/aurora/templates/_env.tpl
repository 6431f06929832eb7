{{/* The environment of a process, from a list of entries. One entry a name, the last one: the API merges such lists by
     name, so an upgrade would make one entry out of two, or none. */}}
{{- define "aurora.env" -}}
{{- $last := dict -}}
{{- range $index, $entry := . }}{{ $_ := set $last $entry.name $index }}{{ end -}}
{{- range $index, $entry := . }}
{{- if eq $index (get $last $entry.name) }}
- {{ toYaml $entry | nindent 2 | trim }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Environment of both processes. */}}
{{- define "aurora.env.shared" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: AURORA_STORAGE_STATE_DIR, value: /var/lib/aurora}
- {name: AURORA_STORAGE_RUNTIME_DIR, value: /run/aurora}
{{- if (.Values.backup).enabled }}{{/* in both containers, because `aurora-ctl backup import` may run in either */}}
- {name: AURORA_STORAGE_BACKUP_DIR, value: /var/backups/aurora}
- {name: AURORA_STORAGE_BACKUP_INTERVAL, value: {{ .Values.backup.interval | default "24h" | quote }}}
- {name: AURORA_STORAGE_BACKUP_KEEP, value: {{ .Values.backup.keep | default 7 | int | quote }}}
{{- end }}
{{- with (.Values.bucket).url }}
- {name: AURORA_STORAGE_BUCKET_URL, value: {{ quote . }}}
{{- end }}
- {name: AURORA_LOG_LEVEL, value: {{ .Values.log.level | quote }}}
- {name: AURORA_LOG_FORMAT, value: {{ .Values.log.format | quote }}}
# The control plane waits for the drain, so both processes need its times.
- {name: AURORA_SERVER_STOP_TIMEOUT, value: "{{ int .Values.terminationGracePeriodSeconds }}s"}
- {name: AURORA_SERVER_DRAIN_GRACE, value: "{{ int .Values.dataPlane.drain.graceSeconds }}s"}
{{- if not (kindIs "invalid" .Values.dataPlane.drain.timeoutSeconds) }}
- {name: AURORA_SERVER_DRAIN_TIMEOUT, value: "{{ int .Values.dataPlane.drain.timeoutSeconds }}s"}
{{- end }}
# 8080 is open to clients and never leads to the admin API, whatever address it binds.
- {name: AURORA_ADMIN_ON_PROXY_PORT, value: "false"}
- {name: AURORA_ENCRYPTION_KEY_FILE, value: /etc/aurora/secrets/encryption-key}
{{- if or .Values.encryption.existingSecretPreviousKey .Values.encryption.previousKey }}
- {name: AURORA_ENCRYPTION_KEY_PREVIOUS_FILE, value: /etc/aurora/secrets/encryption-key-previous}
{{- end }}
- {name: CLUSTER_ENABLED, value: {{ .Values.cluster.enabled | quote }}}
- {name: CLUSTER_NODE_ID, value: {{ printf "%s$(POD_NAME)" .Values.cluster.nodeIdPrefix | quote }}}
{{- if .Values.cluster.enabled }}
- {name: CLUSTER_FAILOVER_MODE, value: {{ .Values.cluster.failoverMode | quote }}}
- {name: CLUSTER_ELECTION_PROFILE, value: {{ .Values.cluster.electionProfile | quote }}}
- {name: CLUSTER_PASSIVE_BEHAVIOR, value: {{ .Values.cluster.passiveBehavior | quote }}}
{{- with .Values.cluster.withoutQuorum }}
- {name: CLUSTER_WITHOUT_QUORUM, value: {{ quote . }}}
{{- end }}
{{- with .Values.cluster.primaryRegion }}
- {name: CLUSTER_PRIMARY_REGION, value: {{ quote . }}}
{{- end }}
{{- /* YAML reads a bare `off` as false, and `--reuse-values` may bring no such key. */}}
{{- $forwarding := .Values.cluster.providerForwarding }}
- {name: CLUSTER_PROVIDER_FORWARDING, value: {{ ternary "off" (default "auto" $forwarding) (kindIs "bool" $forwarding) | quote }}}
- {name: CLUSTER_PEER_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" .Values.cluster.ports.peer) | quote }}}
- {name: CLUSTER_ADVERTISE_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
{{- if .Values.cluster.tls.enabled }}
- {name: CLUSTER_TLS_CERT, value: /etc/aurora/tls/cluster/tls.crt}
- {name: CLUSTER_TLS_KEY, value: /etc/aurora/tls/cluster/tls.key}
- {name: CLUSTER_TLS_CA, value: /etc/aurora/tls/cluster/ca.crt}
{{- end }}
- {name: CLUSTER_STALE_POLICY, value: {{ .Values.cluster.stalePolicy | quote }}}
- {name: CLUSTER_MAX_STALENESS, value: {{ .Values.cluster.maxStaleness | quote }}}
{{- end }}
{{- with .Values.auth.signIn }}
{{- if .issuer }}
- {name: AURORA_SERVER_SIGN_IN, value: "true"}
- {name: AURORA_SERVER_PUBLIC_URL, value: {{ required "auth.signIn.publicUrl is required with its issuer" .publicUrl | quote }}}
- {name: AURORA_SERVER_JWT_ISSUER, value: {{ .issuer | quote }}}
- {name: AURORA_SERVER_JWT_USER_CLAIM, value: {{ .userClaim | default "email" | quote }}}
- {name: AURORA_SERVER_JWT_KEYS, value: {{ join "," .keys | quote }}}
- {name: AURORA_SERVER_OAUTH_CLIENT_ID, value: {{ required "auth.signIn.clientId is required with its issuer" .clientId | quote }}}
- {name: AURORA_SERVER_OAUTH_TRUSTED_PROXIES, value: {{ join "," .trustedProxies | quote }}}
{{- end }}
{{- end }}
{{- if .Values.config }}
- {name: AURORA_CONFIG, value: /etc/aurora/config/aurora.toml}
{{- end }}
{{- range $name, $value := .Values.providers.env }}
- {name: {{ $name }}, value: {{ $value | quote }}}
{{- end }}
{{- with include "aurora.providerKeys" . }}
{{- range splitList "," . }}
- {name: {{ . }}_FILE, value: /etc/aurora/providers/{{ . }}}
{{- end }}
{{- end }}
{{- end -}}

{{- define "aurora.env.ofDataPlane" -}}
{{ include "aurora.env.shared" . }}
- {name: AURORA_SERVER_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" 8080) | quote }}}
- {name: AURORA_ADMIN_ON_PROXY_PORT, value: "false"}
- {name: AURORA_METRICS_DATAPLANE_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" 9091) | quote }}}
- {name: AURORA_SERVER_LOOPS, value: {{ .Values.dataPlane.loops | int | quote }}}
{{- if .Values.service.tls.existingSecret }}
- {name: AURORA_SERVER_TLS_CERT, value: /etc/aurora/tls/server/tls.crt}
- {name: AURORA_SERVER_TLS_KEY, value: /etc/aurora/tls/server/tls.key}
{{- end }}
{{- with .Values.telemetry }}
{{- if .endpoint }}
- {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: {{ .endpoint | quote }}}
{{- end }}
{{- if .logsEndpoint }}
- {name: OTEL_EXPORTER_OTLP_LOGS_ENDPOINT, value: {{ .logsEndpoint | quote }}}
{{- end }}
{{- if .records }}
- {name: AURORA_TELEMETRY_RECORDS, value: "true"}
{{- end }}
{{- if ne (default "none" .content) "none" }}
- {name: AURORA_TELEMETRY_CONTENT, value: {{ .content | quote }}}
{{- end }}
{{- if or .endpoint .logsEndpoint }}
- {name: OTEL_EXPORTER_OTLP_PROTOCOL, value: {{ .protocol | quote }}}
{{- if or .headers .existingSecret }}
- {name: OTEL_EXPORTER_OTLP_HEADERS_FILE, value: /etc/aurora/secrets/telemetry-headers}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "aurora.env.dataPlane" -}}
{{- $own := include "aurora.env.ofDataPlane" . | fromYamlArray -}}
{{- include "aurora.env" (concat $own .Values.extraEnv .Values.dataPlane.extraEnv) | trim -}}
{{- end -}}

{{- define "aurora.env.ofControlPlane" -}}
{{ include "aurora.env.shared" . }}
- {name: AURORA_METRICS_CONTROLPLANE_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" 9092) | quote }}}
- {name: AURORA_MASTER_KEY_FILE, value: /etc/aurora/secrets/master-key}
{{- include "aurora.env.bucketAccess" . }}
{{- if and (.Values.auth.signIn).issuer (.Values.auth.signIn).existingSecret }}
- {name: AURORA_SERVER_OAUTH_CLIENT_SECRET_FILE, value: /etc/aurora/secrets/sign-in-client-secret}
{{- end }}
{{- with .Values.auth.oidc }}{{/* `--reuse-values` may bring none, so its defaults are here too */}}
{{- if .issuer }}
- {name: AURORA_ADMIN_OIDC_ISSUER, value: {{ .issuer | quote }}}
- {name: AURORA_ADMIN_OIDC_CLIENT_ID, value: {{ .clientId | quote }}}
- {name: AURORA_ADMIN_OIDC_CLI_CLIENT_ID, value: {{ .cliClientId | default "" | quote }}}
- {name: AURORA_ADMIN_OIDC_SCOPES, value: {{ join "," (default (list "openid" "email" "profile") .scopes) | quote }}}
- {name: AURORA_ADMIN_OIDC_GROUPS_CLAIM, value: {{ .groupsClaim | default "groups" | quote }}}
- {name: AURORA_ADMIN_OIDC_ROLES, value: {{ join "," .roles | quote }}}
- {name: AURORA_ADMIN_OIDC_DEFAULT_ROLE, value: {{ .defaultRole | default "" | quote }}}
{{- if .existingSecret }}
- {name: AURORA_ADMIN_OIDC_CLIENT_SECRET_FILE, value: /etc/aurora/secrets/oidc-client-secret}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.adminService.enabled }}
- {name: AURORA_ADMIN_REST_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" 7949) | quote }}}
- {name: AURORA_ADMIN_GRPC_LISTEN, value: {{ include "aurora.listen" (dict "root" . "port" 7948) | quote }}}
{{- end }}
{{- if .Values.cluster.tls.enabled }}
- {name: AURORA_ADMIN_TLS_CERT, value: /etc/aurora/tls/cluster/tls.crt}
- {name: AURORA_ADMIN_TLS_KEY, value: /etc/aurora/tls/cluster/tls.key}
{{- end }}
{{- if .Values.cluster.enabled }}
- {name: CLUSTER_NODE_NAME, value: {{ printf "%s$(POD_NAME)" .Values.cluster.nodeIdPrefix | quote }}}
- {name: CLUSTER_REGION, value: {{ .Values.cluster.region | quote }}}
{{- if .Values.cluster.zoneFromPodLabel }}
- {name: CLUSTER_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.cluster.zoneFromPodLabel }}']"}}}
{{- else }}
- {name: CLUSTER_ZONE, value: {{ .Values.cluster.zone | quote }}}
{{- end }}
{{- with .Values.listenAddress }}
- {name: CLUSTER_BIND_ADDR, value: {{ . | quote }}}
- {name: CLUSTER_SYNC_BIND_ADDR, value: {{ . | quote }}}
{{- end }}
{{ include "aurora.bootstrapVariable" (list . "FIRST_SEED" "first-seed") }}
- {name: CLUSTER_SEED_NODES, value: {{ include "aurora.seeds" . | quote }}}
{{- /* A patch cannot always turn a `value` into a `valueFrom`, so the ConfigMap's entry has a variable of its own. */}}
{{ include "aurora.bootstrapVariable" (list . "BOOTSTRAP_PODS" "expect") }}
{{- $expect := .Values.cluster.bootstrapExpect }}
- {name: CLUSTER_BOOTSTRAP_EXPECT, value: {{ ternary "$(BOOTSTRAP_PODS)" (int $expect) (kindIs "invalid" $expect) | quote }}}
- name: CLUSTER_BOOTSTRAP_HINT
  value: >-
    if a first install is stuck, correct its values and run `kubectl -n {{ .Release.Namespace }} delete pod
    -l app.kubernetes.io/name={{ include "aurora.name" . }},app.kubernetes.io/instance={{ .Release.Name }}`
- {name: CLUSTER_HEARTBEAT_INTERVAL_SECONDS, value: {{ .Values.cluster.heartbeatIntervalSeconds | int | quote }}}
- {name: CLUSTER_ADVERTISE_URL, value: {{ .Values.cluster.advertiseUrl | quote }}}
- {name: CLUSTER_LABEL, value: {{ .Values.cluster.label | quote }}}
{{- if .Values.cluster.gossip.encryption }}
- {name: CLUSTER_GOSSIP_KEYS_FILE, value: /etc/aurora/secrets/gossip-keys}
{{- end }}
{{- end }}
{{- end -}}

{{- define "aurora.env.controlPlane" -}}
{{- $own := include "aurora.env.ofControlPlane" . | fromYamlArray -}}
{{- include "aurora.env" (concat $own .Values.extraEnv .Values.controlPlane.extraEnv) | trim -}}
{{- end -}}
