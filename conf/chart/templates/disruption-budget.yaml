{{- $budget := .Values.disruptionBudget | default dict }}
{{- if dig "enabled" true $budget -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "swift-etcd.metadata" (list . "") | nindent 2 }}
spec:
  {{- pick $budget "minAvailable" "maxUnavailable" | default (dict "maxUnavailable" 1) | toYaml | nindent 2 }}
  selector:
    matchLabels:
      {{- include "swift-etcd.selector" . | nindent 6 }}
{{- end }}
