{{- define "swift-etcd.name" -}}
{{- $suffix := contains "etcd" .Release.Name | ternary "" "-etcd" -}}
{{- .Values.fullnameOverride | default (print .Release.Name $suffix) -}}
{{- end }}

{{- /*
`helm upgrade --reuse-values` renders with the values of an earlier chart. So the templates have the defaults
of newer values, and reach into these as in (.Values.service).name.
*/}}
{{- define "swift-etcd.service" -}}
{{- (.Values.service).name | default (print (include "swift-etcd.name" .) "-client") -}}
{{- end }}

{{- define "swift-etcd.headless" -}}
{{- (.Values.headlessService).name | default (include "swift-etcd.name" .) -}}
{{- end }}

{{- /* What follows the name of a pod in its peer URL. The data has these URLs, so they cannot change. */}}
{{- define "swift-etcd.peerDomain" -}}
{{- include "swift-etcd.headless" . -}}
{{- if (.Values.headlessService).name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}{{ end -}}
{{- end }}

{{- define "swift-etcd.gracePeriod" -}}
{{- .Values.terminationGracePeriodSeconds | default 86400 | int -}}
{{- end }}

{{- define "swift-etcd.selector" -}}
{{- $usual := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name -}}
{{- .Values.selectorLabels | default $usual | toYaml -}}
{{- end }}

{{- define "swift-etcd.labels" -}}
labels:
  {{- include "swift-etcd.selector" . | nindent 2 }}
{{- end }}

{{- /* The name and the labels of an object. It takes the root context and the end of the name. */}}
{{- define "swift-etcd.metadata" -}}
name: {{ include "swift-etcd.name" (first .) }}{{ last . }}
{{ include "swift-etcd.labels" (first .) }}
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
  peer:
    commonName: {{ $name }}-peer
    dnsNames: ["*.{{ include "swift-etcd.peerDomain" . }}"]
    usages: [server auth, client auth]
{{- end }}
{{- if .Values.tls.clients }}
{{- $names := append .Values.tls.extraNames "localhost" }}
{{- $headless := include "swift-etcd.headless" . }}
{{- range list (print "*." $headless) $headless (include "swift-etcd.service" .) }}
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
  # With authentication on, the JSON gateway refuses every certificate that has a common name.
  gateway: {dnsNames: [{{ $name }}-gateway], usages: [client auth]}
  {{- end }}
{{- end }}
{{- end }}

{{- /* The name of each Secret that the pods mount, by its role, as YAML. */}}
{{- define "swift-etcd.secrets" -}}
{{- range include "swift-etcd.certificates" . | fromYaml }}
{{- range $role, $_ := omit . "gateway" }}
{{- $given := get $.Values.tls.secrets $role }}
{{- if ne $.Values.tls.source "secrets" }}
{{ $role }}: {{ include "swift-etcd.name" $ }}-{{ $role }}-tls
{{- else if or $given (ne $role "client") }}
{{ $role }}: {{ $given | required (print "tls.source=secrets needs tls.secrets." $role) | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
