{{- $service := .Values.service | default dict -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "swift-etcd.headless" . }}
  {{- include "swift-etcd.labels" . | nindent 2 }}
spec:
  clusterIP: None
  # A member is ready only once it has found the others by these names.
  publishNotReadyAddresses: true
  selector:
    {{- include "swift-etcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "swift-etcd.service" . }}
  {{- include "swift-etcd.labels" . | nindent 2 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- range list "type" "loadBalancerSourceRanges" }}
  {{- if get $service . }}{{ pick $service . | toYaml | nindent 2 }}{{ end }}
  {{- end }}
  selector:
    {{- include "swift-etcd.selector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ $service.port | default 2379 }}
      targetPort: 2379
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
