{{- define "swift-etcd.monitoringMetadata" -}}
{{ include "swift-etcd.metadata" . }}
{{- with (first .).Values.monitoring.labels }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{- /* The alerts take each job for one cluster. */}}
{{- $job := print .Release.Namespace "/" (include "swift-etcd.name" .) }}
{{- if .Values.monitoring.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "swift-etcd.monitoringMetadata" (list . "") | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "swift-etcd.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- $rules := .Files.Get "alerts.yml" | replace `job=~".*etcd.*"` (printf "job=%q" $job) | fromYaml }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "swift-etcd.monitoringMetadata" (list . "") | nindent 2 }}
spec:
  {{- toYaml $rules | nindent 2 }}
    # A pod without a node is no target of Prometheus, so EtcdMemberDown does not see it.
    - alert: EtcdPodsMissing
      expr: count by (job) (up{job="{{ $job }}"}) < {{ .Values.replicas }}
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "only {{ `{{ $value }}` }} of {{ .Values.replicas }} pods run"
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "swift-etcd.monitoringMetadata" (list . "-dashboard") | nindent 2 }}
    grafana_dashboard: "1"
data:
  swift-etcd.json: {{ .Files.Get "dashboard.json" | quote }}
{{- end }}
