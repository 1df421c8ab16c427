{{- $labels := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" "etcd"
  "app.kubernetes.io/component" "etcd" | toJson }}
{{- $domain := "etcd-headless.default.svc.cluster.local" }}
{{- $key := lookup "v1" "Secret" "default" "etcd-jwt-token" | dig "data" "jwt-token.pem" "" }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcd}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata: {name: etcd}
data: {etcd-root-password: {{ b64enc "secret" }}}
---
apiVersion: v1
kind: Secret
metadata: {name: etcd-jwt-token}
data: {jwt-token.pem: {{ $key | default (genPrivateKey "rsa" | b64enc) }}}
---
apiVersion: v1
kind: Service
metadata: {name: etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: v1
kind: Service
metadata: {name: etcd}
spec:
  selector: {{ $labels }}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd}
spec: {minAvailable: 51%, selector: {matchLabels: {{ $labels }}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ $labels }}}
    spec:
      serviceAccountName: etcd
      enableServiceLinks: false
      securityContext: {fsGroup: 1001, fsGroupChangePolicy: Always}
      initContainers: {{ .Values.initContainers | default list | toJson }}
      containers:
        - name: etcd
          image: localhost/real/etcd:1
          securityContext:
            {runAsUser: 1001, runAsGroup: 1001, runAsNonRoot: true, allowPrivilegeEscalation: false,
             capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
          env:
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
            - {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/token/jwt-token.pem,sign-method=RS256,ttl=10m"}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(ETCD_NAME).{{ $domain }}:2379"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).{{ $domain }}:2380"}
            - {name: ETCD_INITIAL_CLUSTER_TOKEN, value: etcd-cluster-k8s}
            - name: ETCD_INITIAL_CLUSTER
              value: {{ range until 3 }}{{ if . }},{{ end -}}
                etcd-{{ . }}=http://etcd-{{ . }}.{{ $domain }}:2380{{ end }}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          readinessProbe: {httpGet: {path: /health, port: client}, initialDelaySeconds: 30, timeoutSeconds: 5}
          volumeMounts: [{name: data, mountPath: /bitnami/etcd}, {name: etcd-jwt-token, mountPath: /token}]
      volumes: [{name: etcd-jwt-token, secret: {secretName: etcd-jwt-token, defaultMode: 256}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
