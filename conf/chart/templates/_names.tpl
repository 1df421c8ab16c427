{{- define "swift-etcd.name" -}}
{{- $suffix := contains "etcd" .Release.Name | ternary "" "-etcd" -}}
{{- .Values.fullnameOverride | default (print .Release.Name $suffix) -}}
{{- end }}

{{- define "swift-etcd.selector" -}}
{{- $usual := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name -}}
{{- .Values.selectorLabels | default $usual | toYaml -}}
{{- end }}

{{- /* The name and the labels of an object. It takes the root context and the end of the name. */}}
{{- define "swift-etcd.metadata" -}}
name: {{ include "swift-etcd.name" (first .) }}{{ last . }}
labels:
  {{- include "swift-etcd.selector" (first .) | nindent 2 }}
{{- end }}

{{- define "swift-etcd.peerScheme" }}{{ .Values.tls.peers | ternary "https" "http" }}{{ end }}
{{- define "swift-etcd.clientScheme" }}{{ .Values.tls.clients | ternary "https" "http" }}{{ end }}

{{- /* A value as the text of a flag. Helm would print a large number with an exponent. */}}
{{- define "swift-etcd.text" }}{{ kindIs "string" . | ternary . (toJson .) }}{{ end }}

{{- /*
The certificates by their authority and their role, as YAML. Peers have an authority of their own, so that
no client can act as a member. Wildcards keep the certificates the same for any number of replicas.
*/}}
{{- define "swift-etcd.certificates" -}}
{{- $name := include "swift-etcd.name" . }}
{{- if .Values.tls.peers }}
peer:
  peer: {commonName: {{ $name }}-peer, dnsNames: ["*.{{ $name }}"], usages: [server auth, client auth]}
{{- end }}
{{- if .Values.tls.clients }}
{{- $names := append .Values.tls.extraNames "localhost" }}
{{- range list (print "*." $name) $name (print $name "-client") }}
{{- $host := print . "." $.Release.Namespace }}
{{- $names = concat $names (list . $host (print $host ".svc") (print $host ".svc." $.Values.clusterDomain)) }}
{{- end }}
client:
  server:
    commonName: {{ $name }}-server
    dnsNames: {{ toJson $names }}
    ipAddresses: [127.0.0.1]
    usages: [server auth]
  {{- if .Values.tls.requireClientCertificate }}
  client: {commonName: root, usages: [client auth]}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The name of each role's Secret, as YAML. */}}
{{- define "swift-etcd.secrets" -}}
{{- range include "swift-etcd.certificates" . | fromYaml }}
{{- range $role, $_ := . }}
{{- $given := get $.Values.tls.secrets $role }}
{{- if ne $.Values.tls.source "secrets" }}
{{ $role }}: {{ include "swift-etcd.name" $ }}-{{ $role }}-tls
{{- else if or $given (ne $role "client") }}
{{ $role }}: {{ $given | required (print "tls.source=secrets needs tls.secrets." $role) | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
