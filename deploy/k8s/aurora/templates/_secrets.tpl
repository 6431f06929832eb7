{{/* The secrets that are given as values, in base64, by the name of their entry. */}}
{{- define "aurora.inlineSecrets" -}}
{{- $v := .Values -}}
{{- $all := dict "master-key" $v.auth.masterKey "encryption-key" $v.encryption.key "gossip-keys" $v.cluster.gossip.keys
      "encryption-key-previous" $v.encryption.previousKey "telemetry-headers" ($v.telemetry).headers -}}
{{- $data := dict -}}
{{- range $key, $value := merge $all $v.providers.apiKeys -}}
{{- if $value }}{{ $_ := set $data $key (b64enc $value) }}{{ end -}}
{{- end -}}
{{- toYaml $data -}}
{{- end -}}

{{/* The name and key of the Secret that holds a file: a supplied Secret, the values, or the generated Secret.
     Call with (dict "root" $ "from" VALUES "file" NAME). */}}
{{- define "aurora.secretSource" -}}
{{- if .from.existingSecret -}}
{{- dict "name" .from.existingSecret "key" .from.existingSecretKey | toYaml -}}
{{- else if hasKey (include "aurora.inlineSecrets" .root | fromYaml) .file -}}
{{- dict "name" (include "aurora.inputName" (list .root "values")) "key" .file | toYaml -}}
{{- else -}}
{{- dict "name" (include "aurora.secretName" .root) "key" .file | toYaml -}}
{{- end -}}
{{- end -}}

{{/* The same as a source of a projected volume. */}}
{{- define "aurora.secretFile" -}}
{{- $source := include "aurora.secretSource" . | fromYaml -}}
- secret:
    name: {{ $source.name | quote }}
    items: [{key: {{ $source.key | quote }}, path: {{ .file }}}]
{{- end -}}

{{/* The data of a Secret that Helm itself has installed; otherwise nothing. In early installations it holds the
     encryption key, so this reads stored data and must stay. Call with (list $ SUFFIX). */}}
{{- define "aurora.inheritedSecret" -}}
{{- $root := first . -}}
{{- $live := lookup "v1" "Secret" $root.Release.Namespace (print (include "aurora.fullname" $root) (last .)) -}}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $root.Release.Name -}}
{{- toYaml (default dict $live.data) -}}
{{- end -}}
{{- end -}}

{{/* The keys of providers.existingSecret, by the name of their variable. */}}
{{- define "aurora.suppliedProviderKeys" -}}
{{- $keys := dict -}}
{{- range .Values.providers.existingSecretKeys -}}
{{- $entry := . -}}
{{- if kindIs "string" . }}{{ $entry = dict "key" . "name" (regexReplaceAll "[-.]" (upper .) "_") }}{{ end -}}
{{- if hasKey $keys $entry.name -}}
{{- fail (printf "providers.existingSecretKeys has two keys for %s: want one of them" $entry.name) -}}
{{- end -}}
{{- $_ := set $keys $entry.name $entry.key -}}
{{- end -}}
{{- toYaml $keys -}}
{{- end -}}
