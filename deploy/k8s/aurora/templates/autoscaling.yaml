{{- if .Values.autoscaling.enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "aurora.metadata" (dict "root" .) | nindent 2 }}
spec:
  {{- if (.Values.leaves).enabled }}
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "aurora.fullname" . }}-leaf}
  {{- else }}
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ include "aurora.fullname" . }}}
  {{- end }}
  minReplicas: {{ int .Values.autoscaling.minReplicas }}
  maxReplicas: {{ int .Values.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ int .Values.autoscaling.targetCPUUtilizationPercentage }}}
  behavior:
    {{- toYaml .Values.autoscaling.behavior | nindent 4 }}
{{- end }}
