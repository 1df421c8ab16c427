{{- /* Refuses values that do not fit each other, or that would stop the cluster that runs. */}}
{{- $name := include "swift-etcd.name" . }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name) }}
{{- fail (printf "%q is no host name of at most 52 characters: set fullnameOverride" $name) }}
{{- end }}
{{- if and .Values.restore.to (not (or .Values.restore.from .Values.backup.remote)) }}
{{- fail "restore.to needs backup.remote or restore.from" }}
{{- end }}
{{- if and .Values.restore.from (not .Values.restore.to) }}
{{- fail "restore.from needs restore.to" }}
{{- end }}
{{- if and .Values.backup.secret (not (or .Values.restore.from .Values.backup.remote)) }}
{{- fail "backup.secret needs backup.remote" }}
{{- end }}
{{- if and .Values.monitoring.alerts (not .Values.monitoring.serviceMonitor) }}
{{- fail "monitoring.alerts needs monitoring.serviceMonitor" }}
{{- end }}
{{- if and (values .Values.tls.secrets | compact) (ne .Values.tls.source "secrets") }}
{{- fail "tls.secrets needs tls.source=secrets" }}
{{- end }}
{{- if and .Values.tls.issuerRef (ne .Values.tls.source "cert-manager") }}
{{- fail "tls.issuerRef needs tls.source=cert-manager" }}
{{- end }}

{{- with lookup "v1" "ConfigMap" .Release.Namespace (print $name "-members") }}
{{- $size := .data.members | trim | splitList "\n" | len }}
{{- $majority := div $size 2 | add1 }}
{{- if lt (int64 $.Values.replicas) $majority }}
{{- fail (printf "replicas: at least %d of the %d members must stay in one upgrade" $majority $size) }}
{{- end }}
{{- if ne (contains "https:" .data.members) $.Values.tls.peers }}
{{- fail "tls.peers cannot be changed: restore a backup into a new release" }}
{{- end }}
{{- end }}
