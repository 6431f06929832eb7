{{- include "aurora.followEnv" . -}}
{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $ports := .Values.cluster.ports }}
{{- $between := printf "[{port: %d, protocol: TCP}, {port: %d, protocol: UDP}, {port: %d, protocol: TCP}, {port: %d, protocol: TCP}]"
      $ports.gossip $ports.gossip $ports.sync $ports.peer }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "aurora.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "aurora.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      {{- with $policy.clientsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: 9091, protocol: TCP}, {port: 9092, protocol: TCP}]
      from:
        {{- with $policy.metricsFrom }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- /* `helm upgrade --reuse-values` does not add the default of a new value. */}}
        {{- with dig "prometheusNamespace" "monitoring" $policy }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ quote . }}
        {{- end }}
        {{- end }}
    {{- if .Values.adminService.enabled }}
    - ports: [{port: 7948, protocol: TCP}, {port: 7949, protocol: TCP}]
      {{- with $policy.adminFrom }}
      from:
        {{- toYaml . | nindent 8 }}
        {{- if include "aurora.policy.enabled" $ }}
        - podSelector:
            matchLabels:
              {{- include "aurora.hook.labels" (list $ "policy") | nindent 14 }}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- if .Values.cluster.enabled }}
    - ports: {{ $between }}
      from:
        - podSelector:
            matchLabels:
              {{- include "aurora.selectorLabels" . | nindent 14 }}
        {{- with $policy.nodesFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- end }}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        {{- include "aurora.anyAddress" . | nindent 8 }}
      ports:
        {{- range $policy.providerPorts }}
        - {port: {{ int . }}, protocol: TCP}
        {{- end }}
    {{- if .Values.cluster.enabled }}
    - ports: {{ $between }}
      to:
        - podSelector:
            matchLabels:
              {{- include "aurora.selectorLabels" . | nindent 14 }}
        {{- with $policy.nodesFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- end }}
    {{- range $port, $outside := include "aurora.urlPorts" . | fromJson }}
    # A configured URL has this port. Some network plugins never match pods by ipBlock.
    - ports: [{port: {{ atoi $port }}, protocol: TCP}]
      to:
        - namespaceSelector: {}
        {{- if $outside }}
        {{- include "aurora.anyAddress" $ | nindent 8 }}
        {{- end }}
    {{- end }}
    {{- if eq (default "" $policy.podIdentity) "eks" }}
    - ports: [{port: 80, protocol: TCP}]
      to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
    {{- else if eq (default "" $policy.podIdentity) "gke" }}
    # The first rule is for Dataplane V2, and the second for Calico.
    - ports: [{port: 80, protocol: TCP}]
      to: [{ipBlock: {cidr: 169.254.169.254/32}}]
    - ports: [{port: 988, protocol: TCP}]
      to: [{ipBlock: {cidr: 169.254.169.252/32}}]
    {{- end }}
    {{- with $policy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
