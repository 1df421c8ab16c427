{{- $name := include "swift-etcd.name" . }}
{{- $domain := include "swift-etcd.peerDomain" . -}}
# The members follow this list while they run. It has one line for each replica.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "swift-etcd.metadata" (list . "-members") | nindent 2 }}
data:
  members: |
    {{- range until (int .Values.replicas) }}
    {{ $name }}-{{ . }}={{ include "swift-etcd.peerScheme" $ }}://{{ $name }}-{{ . }}.{{ $domain }}:2380
    {{- end }}
