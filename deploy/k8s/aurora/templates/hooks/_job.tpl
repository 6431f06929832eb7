{{/* Metadata of a hook's object. Argo CD maps these annotations to its own. Call with (dict "root" $ "suffix" "-check"),
     and optionally "weight" and "events". */}}
{{- define "aurora.hook.metadata" -}}
{{- /* A rollback to the first step of a key rotation must bring back the stored key. */ -}}
{{- $events := "pre-install,pre-upgrade" -}}
{{- with .root.Values.encryption }}{{ if and .previousKey (not .key) }}{{ $events = print $events ",pre-rollback" }}{{ end }}{{ end -}}
{{- $annotations := dict "helm.sh/hook" (default $events .events) "helm.sh/hook-weight" (default "0" .weight)
      "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- include "aurora.metadata" (dict "root" .root "suffix" .suffix "component" "hook" "annotations" $annotations) -}}
{{- end -}}

{{/* The labels of a hook's pod, which no Service of the gateway selects. Call with (list $ HOOK). */}}
{{- define "aurora.hook.labels" -}}
app.kubernetes.io/name: {{ include "aurora.name" (first .) }}-{{ last . }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- end -}}

{{- define "aurora.hook.timeout" -}}{{ (.Values.hooks).timeoutSeconds | default 180 | int }}{{- end -}}

{{- define "aurora.hook.resources" -}}
{{- $default := dict "requests" (dict "cpu" "50m" "memory" "32Mi") "limits" (dict "memory" "256Mi") -}}
{{- /* A quota that requires CPU limits also requires them of hooks. */ -}}
{{- if ((.Values.controlPlane.resources).limits).cpu }}{{ $_ := set $default.limits "cpu" "500m" }}{{ end -}}
{{- (.Values.hooks).resources | default $default | toYaml -}}
{{- end -}}

{{/* The common fields of a container that runs aurora-ctl. */}}
{{- define "aurora.hook.ctl" -}}
image: {{ (.Values.hooks).image | default (include "aurora.image" .) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/usr/local/bin/aurora-ctl]
terminationMessagePolicy: FallbackToLogsOnError
resources:
  {{- include "aurora.hook.resources" . | nindent 2 }}
securityContext:
  {{- toYaml .Values.containerSecurityContext | nindent 2 }}
{{- end -}}

{{/* A hook's Job. Call with (dict "root" $ "name" HOOK "weight" "1" "pod" SPEC "job" SPEC "inputs" ANY), and optionally
     "events". A Job is immutable, so its name has a hash of its content: `kubectl apply` then creates another one. */}}
{{- define "aurora.hook.job" -}}
{{- $v := .root.Values -}}
{{- $pod := dict "restartPolicy" "Never" "automountServiceAccountToken" false "enableServiceLinks" false
      "securityContext" $v.podSecurityContext -}}
{{- range $name, $value := pick $v "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" -}}
{{- if $value }}{{ $_ := set $pod $name $value }}{{ end -}}
{{- end -}}
{{- /* The hooks have other accounts than the gateway, whose account may be what grants access to the registry. */ -}}
{{- if not $v.imagePullSecrets -}}
{{- with (lookup "v1" "ServiceAccount" .root.Release.Namespace (include "aurora.serviceAccountName" .root)).imagePullSecrets -}}
{{- $_ := set $pod "imagePullSecrets" . -}}
{{- end -}}
{{- end -}}
{{- with ($v.affinity).nodeAffinity }}{{ $_ := set $pod "affinity" (dict "nodeAffinity" .) }}{{ end -}}
{{- if not $v.serviceAccount.create }}{{ $_ := set $pod "serviceAccountName" (include "aurora.serviceAccountName" .root) }}{{ end -}}
{{- /* The sidecar of a service mesh would keep the Job from completing. */ -}}
{{- $labels := mergeOverwrite (include "aurora.podLabels" .root | fromYaml) (dict "sidecar.istio.io/inject" "false")
      (default dict ($v.hooks).podLabels) (include "aurora.hook.labels" (list .root .name) | fromYaml) -}}
{{- $annotations := mergeOverwrite (dict "linkerd.io/inject" "disabled") (default dict ($v.hooks).podAnnotations) -}}
{{- $template := dict "metadata" (dict "labels" $labels "annotations" $annotations) "spec" (mergeOverwrite $pod .pod) -}}
{{- $spec := merge .job (dict "template" $template "ttlSecondsAfterFinished" 3600
      "activeDeadlineSeconds" (include "aurora.hook.timeout" .root | int)) -}}
{{- $suffix := printf "-%s-%s" .name (list $spec .inputs | toJson | sha256sum | trunc 8) -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "aurora.hook.metadata" (set . "suffix" $suffix) | nindent 2 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end -}}
