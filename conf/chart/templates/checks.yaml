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
{{- $snapshot := .Values.restore.snapshot | default dict }}
{{- if ne (empty $snapshot.claim) (empty $snapshot.file) }}
{{- fail "restore.snapshot needs both claim and file" }}
{{- end }}
{{- if and $snapshot.file .Values.restore.to }}
{{- fail "restore.snapshot and restore.to exclude each other" }}
{{- end }}
{{- if eq (include "swift-etcd.service" .) (include "swift-etcd.headless" .) }}
{{- fail "service.name is the name of the headless Service: set headlessService.name" }}
{{- end }}
{{- if and (.Values.service).nodePort (not (has .Values.service.type (list "NodePort" "LoadBalancer"))) }}
{{- fail "service.nodePort needs the service.type NodePort or LoadBalancer" }}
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

{{- /* Helm would change the other objects before Kubernetes refuses the StatefulSet. */}}
{{- $running := (lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec }}
{{- with $running }}
{{- if ne .serviceName (include "swift-etcd.headless" $) }}
{{- fail (printf "headlessService.name must stay %s: see docs/operating/bitnami.md" .serviceName) }}
{{- end }}
{{- if ne (toYaml .selector.matchLabels) (include "swift-etcd.selector" $) }}
{{- fail (printf "selectorLabels must stay %s" (toJson .selector.matchLabels)) }}
{{- end }}
{{- range (first .template.spec.containers).env }}
{{- $isSecure := default "" .value | hasPrefix "https:" }}
{{- if and (eq .name "ETCD_LISTEN_PEER_URLS") (ne $isSecure $.Values.tls.peers) }}
{{- fail "tls.peers must say whether the members that run have TLS: see docs/operating/bitnami.md" }}
{{- end }}
{{- end }}
{{- end }}

{{- with lookup "v1" "ConfigMap" .Release.Namespace (print $name "-members") }}
{{- $size := .data.members | trim | splitList "\n" | len }}
{{- $majority := div $size 2 | add1 }}
{{- $membersWait := toJson $running | contains "ETCD_SHUTDOWN_QUORUM_TIMEOUT" }}
{{- if and (lt (int64 $.Values.replicas) $majority) (not $membersWait) }}
{{- fail (printf "replicas: at least %d of the %d members must stay in this upgrade" $majority $size) }}
{{- end }}
{{- if ne (contains "https:" .data.members) $.Values.tls.peers }}
{{- fail "tls.peers cannot be changed: restore a backup into a new release" }}
{{- end }}
{{- if not (contains (print "." (include "swift-etcd.peerDomain" $) ":") .data.members) }}
{{- fail "headlessService.name and clusterDomain cannot be changed, because the peer URLs have them" }}
{{- end }}
{{- end }}
