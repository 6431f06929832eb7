{{/* Copies literal CLUSTER_ variables of `extraEnv` into .Values.cluster, so that both processes, the Services, the
     NetworkPolicy and the validation follow them, and sets .Values.cluster.ports. Helm renders files in no promised
     order, so each file that reads these values includes this first. */}}
{{- define "aurora.followEnv" -}}
{{- $cluster := .Values.cluster -}}
{{- $env := dict -}}
{{- $ofDataPlane := list -}}
{{- range .Values.dataPlane.extraEnv -}}
{{- /* Only the control plane binds the gossip and sync ports. */ -}}
{{- if not (hasSuffix "_BIND_PORT" .name) }}{{ $ofDataPlane = append $ofDataPlane . }}{{ end -}}
{{- end -}}
{{- range concat .Values.extraEnv $ofDataPlane .Values.controlPlane.extraEnv -}}
{{- $value := default "" .value | trim -}}
{{- $_ := set $env .name (ternary "" $value (contains "$(" $value)) -}}
{{- end -}}
{{- with $env.CLUSTER_ENABLED -}}
{{- if not (regexMatch "^(?i:true|yes|on|1|false|no|off|0)$" .) -}}
{{- fail (printf "extraEnv: CLUSTER_ENABLED is %q: want true or false" .) -}}
{{- end -}}
{{- $_ := set $cluster "enabled" (regexMatch "^(?i:true|yes|on|1)$" .) -}}
{{- end -}}
{{- range list "failoverMode" "electionProfile" "passiveBehavior" "withoutQuorum" "providerForwarding" "stalePolicy" "maxStaleness" "bootstrapExpect" -}}
{{- $value := get $env (printf "CLUSTER_%s" (snakecase . | upper)) -}}
{{- if $value }}{{ $_ := set $cluster . (lower $value) }}{{ end -}}
{{- end -}}
{{- $ports := dict "gossip" 7946 "sync" 7947 "peer" 7950 -}}
{{- range $port, $name := dict "gossip" "CLUSTER_BIND_PORT" "sync" "CLUSTER_SYNC_BIND_PORT" "peer" "CLUSTER_PEER_LISTEN" -}}
{{- with get $env $name -}}
{{- $number := splitList ":" . | last | atoi -}}
{{- if or (lt $number 1) (gt $number 65535) -}}
{{- fail (printf "extraEnv: %s is %q: want a port from 1 to 65535" $name .) -}}
{{- end -}}
{{- $_ := set $ports $port $number -}}
{{- end -}}
{{- end -}}
{{- $_ := set $cluster "ports" $ports -}}
{{- if and $env.CLUSTER_NODE_ID (or (gt (int .Values.replicaCount) 1) (.Values.leaves).enabled) -}}
{{- fail "extraEnv: CLUSTER_NODE_ID gives all pods the same id: use $(POD_NAME) in it, or cluster.nodeIdPrefix" -}}
{{- end -}}
{{- end -}}

{{/* Pod 0 comes first, because it bootstraps a cluster of one. The headless name lists every pod, but DNS caches it
     for 30 s. The address of the seed Service never changes. */}}
{{- define "aurora.seeds" -}}
{{- $own := list -}}
{{- range list "$(FIRST_SEED)" (printf "%s.%s.svc" (include "aurora.headless" .) .Release.Namespace)
               (printf "%s-seed.%s.svc" (include "aurora.fullname" .) .Release.Namespace) -}}
{{- $own = append $own (printf "%s:%d" . $.Values.cluster.ports.gossip) -}}
{{- end -}}
{{- concat $own .Values.cluster.seedNodes | join "," -}}
{{- end -}}

{{/* What depends on the number of replicas. Pods read it from a ConfigMap, so scaling does not restart them. A single
     pod finds its short name in its own hosts file, without waiting for DNS. */}}
{{- define "aurora.bootstrap" -}}
{{- $replicas := int .Values.replicaCount -}}
expect: {{ ternary 0 (min 3 $replicas) (eq $replicas 1) | quote }}
first-seed: {{ include "aurora.fullname" . }}-0
{{- if gt $replicas 1 }}.{{ include "aurora.headless" . }}.{{ .Release.Namespace }}.svc{{ end }}
{{- end -}}

{{/* A variable from that ConfigMap. Call with (list $ NAME KEY). */}}
{{- define "aurora.bootstrapVariable" -}}
{{- $map := include "aurora.inputName" (list (first .) "bootstrap") -}}
- {name: {{ index . 1 }}, valueFrom: {configMapKeyRef: {name: {{ $map }}, key: {{ index . 2 }}}}}
{{- end -}}
