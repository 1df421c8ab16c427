{{- if eq .Values.tls.source "cert-manager" }}
{{- $name := include "swift-etcd.name" . }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "swift-etcd.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
{{- range $side, $roles := include "swift-etcd.certificates" . | fromYaml }}
{{- $issuer := $.Values.tls.issuerRef }}
{{- if or (eq $side "peer") (not $issuer) }}
{{- $issuer = dict "name" (printf "%s-%s-ca" $name $side) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "swift-etcd.metadata" (list $ (printf "-%s-ca" $side)) | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $issuer.name }}
  secretName: {{ $issuer.name }}
  duration: 87600h
  # With the same key, what the authority has signed stays valid when it is renewed.
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "swift-etcd.metadata" (list $ (printf "-%s-ca" $side)) | nindent 2 }}
spec:
  ca: {secretName: {{ $issuer.name }}}
{{- end }}
{{- range $role, $_ := $roles }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "swift-etcd.metadata" (list $ (print "-" $role)) | nindent 2 }}
spec:
  {{- toYaml . | nindent 2 }}
  secretName: {{ $name }}-{{ $role }}-tls
  # The alert EtcdCertificate fires 30 days before the end.
  renewBefore: 960h
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {{ toJson $issuer }}
{{- end }}
{{- end }}
{{- end }}
