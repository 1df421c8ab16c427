{{- /* The chart's own certificates. An upgrade keeps each while its authority and names stay the same. */}}
{{- if eq .Values.tls.source "chart" }}
{{- /* Even an empty list has fields if Helm can ask the cluster. */}}
{{- $canAsk := lookup "v1" "Secret" .Release.Namespace "" }}
{{- if and (include "swift-etcd.certificates" . | fromYaml) (not $canAsk) }}
{{- fail (print "tls.source=chart needs the cluster's Secrets, or it would make new authorities each time. "
  "Add --dry-run=server, or with Argo CD --set tls.source=cert-manager") }}
{{- end }}
{{- $name := include "swift-etcd.name" . }}
{{- $days := 3650 }}
{{- range $side, $roles := include "swift-etcd.certificates" . | fromYaml }}
{{- $subject := printf "%s-%s-ca" $name $side }}
{{- $portSecret := printf "%s-%s-tls" $name (eq $side "peer" | ternary "peer" "server") }}
{{- $authority := "" }}
{{- with (lookup "v1" "Secret" $.Release.Namespace $subject).data }}
{{- $authority = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- /* It is renewed with its port's certificate. With the same key, old and new files accept each other. */}}
{{- if not (lookup "v1" "Secret" $.Release.Namespace $portSecret) }}
{{- $authority = genCAWithKey $subject $days $authority.Key }}
{{- end }}
{{- else }}
{{- $authority = genCAWithKey $subject $days (genPrivateKey "ecdsa") }}
{{- end }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  {{- include "swift-etcd.metadata" (list $ (printf "-%s-ca" $side)) | nindent 2 }}
data:
  tls.crt: {{ b64enc $authority.Cert }}
  tls.key: {{ b64enc $authority.Key }}
{{- range $role, $_ := $roles }}
{{- $request := print $authority.Cert (toJson .) | sha256sum }}
{{- $present := lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s-tls" $name $role) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  {{- include "swift-etcd.metadata" (list $ (printf "-%s-tls" $role)) | nindent 2 }}
  annotations:
    checksum/request: {{ quote $request }}
data:
  {{- if eq (dig "metadata" "annotations" "checksum/request" "" $present) $request }}
  {{- toYaml $present.data | nindent 2 }}
  {{- else }}
  {{- $new := genPrivateKey "ecdsa"
    | genSignedCertWithKey (default "" .commonName) (default list .ipAddresses) (default list .dnsNames)
      $days $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $new.Cert }}
  tls.key: {{ b64enc $new.Key }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
