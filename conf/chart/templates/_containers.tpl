{{- /* The flags that follow from the values, as YAML. */}}
{{- define "swift-etcd.flags" -}}
{{- $name := include "swift-etcd.name" . }}
{{- $client := include "swift-etcd.clientScheme" . }}
{{- $peer := include "swift-etcd.peerScheme" . }}
name: $(POD)
data-dir: /var/lib/etcd/data
listen-client-urls: {{ $client }}://0.0.0.0:2379
listen-peer-urls: {{ $peer }}://0.0.0.0:2380
listen-metrics-urls: http://0.0.0.0:2381
advertise-client-urls: {{ $client }}://$(POD).{{ include "swift-etcd.headless" . }}.$(NAMESPACE).svc:2379
initial-advertise-peer-urls: {{ $peer }}://$(POD).{{ include "swift-etcd.peerDomain" . }}:2380
initial-cluster-state: auto
initial-cluster-token: {{ $name }}.$(NAMESPACE)
members-file: /etc/etcd/members/members
{{- if .Values.tls.peers }}
peer-cert-file: /etc/etcd/peer/tls.crt
peer-key-file: /etc/etcd/peer/tls.key
peer-trusted-ca-file: /etc/etcd/peer/ca.crt
peer-client-cert-auth: true
# That check asks the DNS, whose cache does not know the address of a new pod.
peer-skip-client-san-verification: true
{{- end }}
{{- if .Values.tls.clients }}
cert-file: /etc/etcd/server/tls.crt
key-file: /etc/etcd/server/tls.key
{{- if .Values.tls.requireClientCertificate }}
trusted-ca-file: /etc/etcd/server/ca.crt
client-cert-auth: true
{{- end }}
{{- end }}
{{- if .Values.rootPassword.secret }}
root-password-file: /etc/etcd/root/password
{{- end }}
{{- if .Values.backup.remote }}
archive-dir: /var/lib/etcd/archive
archive-retention: {{ .Values.backup.retention }}
archive-max-bytes: {{ int64 .Values.backup.maxBytes }}
{{- end }}
{{- with (.Values.restore.snapshot).file }}
restore-from: {{ print "/restore/" . | quote }}
{{- end }}
{{- with .Values.restore.to }}
restore-from: /restore
{{- if ne (toString .) "newest" }}
restore-to: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "swift-etcd.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* What all containers of the server's image have. */}}
{{- define "swift-etcd.container" -}}
{{- $repository := .Values.image.repository }}
{{- with .Values.image.registry }}
{{- $repository = print . "/" (trimPrefix "localhost/" $repository) }}
{{- end -}}
image: {{ print $repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{ include "swift-etcd.restricted" . }}
{{- end }}

{{- define "swift-etcd.probes" -}}
# A member may wait for the others, or restore, for a day before it is restarted.
startupProbe:
  httpGet: {path: /livez, port: metrics}
  periodSeconds: 2
  failureThreshold: 43200
  terminationGracePeriodSeconds: 30
# A member that hangs is of no use to the quorum, and does not get the long grace period of the pod.
livenessProbe:
  httpGet: {path: /livez, port: metrics}
  timeoutSeconds: 10
  terminationGracePeriodSeconds: 30
readinessProbe:
  httpGet: {path: /readyz, port: metrics}
  periodSeconds: 2
  timeoutSeconds: 10
{{- end }}

{{- define "swift-etcd.server" -}}
{{- $secrets := include "swift-etcd.secrets" . | fromYaml }}
{{- $flags := include "swift-etcd.flags" . | fromYaml }}
{{- range $flag, $value := .Values.flags }}
{{- if hasKey $flags $flag }}{{ fail (printf "flags.%s: the chart sets this flag itself" $flag) }}{{ end }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $flags $flag $value }}{{ end }}
{{- end -}}
{{ include "swift-etcd.container" . }}
command:
  - etcd
  {{- range $flag, $value := $flags }}
  - {{ print "--" $flag "=" (include "swift-etcd.text" $value) | quote }}
  {{- end }}
env:
  - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  # As variables, these do not keep an earlier image from starting.
  - {name: ETCD_SHUTDOWN_QUORUM_TIMEOUT, value: {{ sub (include "swift-etcd.gracePeriod" .) 30 }}s}
  {{- if .Values.backup.remote }}
  - {name: ETCD_GUARD_ARCHIVE_COPY, value: "true"}
  {{- end }}
  {{- if $secrets.server }}
  - {name: ETCDCTL_CACERT, value: /etc/etcd/server/ca.crt}
  {{- end }}
  {{- if $secrets.client }}
  - {name: ETCDCTL_CERT, value: /etc/etcd/client/tls.crt}
  - {name: ETCDCTL_KEY, value: /etc/etcd/client/tls.key}
  {{- end }}
  {{- with .Values.extraEnv }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with .Values.extraEnvFrom }}
envFrom: {{ toJson . }}
{{- end }}
ports:
  - {name: client, containerPort: 2379}
  - {name: peer, containerPort: 2380}
  - {name: metrics, containerPort: 2381}
{{- range $kind, $probe := include "swift-etcd.probes" . | fromYaml }}
{{ $kind }}:
  {{- get $.Values $kind | default dict | mergeOverwrite $probe | toYaml | nindent 2 }}
{{- end }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /var/lib/etcd}
  - {name: members, mountPath: /etc/etcd/members}
  {{- range $role, $_ := $secrets }}
  - {name: {{ $role }}, mountPath: /etc/etcd/{{ $role }}}
  {{- end }}
  {{- if .Values.rootPassword.secret }}
  - {name: root, mountPath: /etc/etcd/root}
  {{- end }}
  {{- if or .Values.restore.to (.Values.restore.snapshot).file }}
  - {name: restore, mountPath: /restore}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{- /* A container that runs `etcdutl archive` in rclone's image. It ends with its list of mounts. */}}
{{- define "swift-etcd.archive" -}}
image: {{ quote .Values.backup.image }}
{{ include "swift-etcd.restricted" . }}
command: [/tools/etcdutl, archive]
env:
  - {name: HOME, value: /tools}
  - {name: RCLONE_CONFIG, value: "{{ if .Values.backup.secret }}/etc/rclone/rclone.conf{{ end }}"}
resources: {{ toJson .Values.backup.resources }}
volumeMounts:
  - {name: data, mountPath: /var/lib/etcd}
  - {name: tools, mountPath: /tools}
  {{- if .Values.backup.secret }}
  - {name: remotes, mountPath: /etc/rclone}
  {{- end }}
{{- end }}
