# Three members for the applications in a Kubernetes cluster: see docs/operating/containers.md.
# They have no TLS, so every pod that can reach them can read and change all data.
# tools/generate-statefulset makes this file from the Helm chart.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
  labels:
    app.kubernetes.io/name: etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd
---
# The members follow this list while they run. It has one line for each replica.
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-members
  labels:
    app.kubernetes.io/name: etcd
data:
  members: |
    etcd-0=http://etcd-0.etcd:2380
    etcd-1=http://etcd-1.etcd:2380
    etcd-2=http://etcd-2.etcd:2380
---
apiVersion: v1
kind: Service
metadata:
  name: etcd
  labels:
    app.kubernetes.io/name: etcd
spec:
  clusterIP: None
  # A member is ready only once it has found the others by these names.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-client
  labels:
    app.kubernetes.io/name: etcd
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: etcd
  ports:
    - name: client
      port: 2379
      targetPort: 2379
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  labels:
    app.kubernetes.io/name: etcd
spec:
  serviceName: etcd
  replicas: 3
  # The first member would never be ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: 35
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd
      annotations:
        kubectl.kubernetes.io/default-container: etcd
    spec:
      # Otherwise the services become variables named ETCD_…, which are the server's settings.
      enableServiceLinks: false
      # Left out, the account of an earlier chart would stay, by the deprecated field `serviceAccount`.
      serviceAccountName: "default"
      automountServiceAccountToken: false
      # The controller stops pods whatever state the others are in, so a member waits until it can be spared.
      terminationGracePeriodSeconds: 86400
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: etcd
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: etcd
      containers:
        - name: etcd
          image: "localhost/swift-etcd/etcd:1.7.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command:
            - etcd
            - "--advertise-client-urls=http://$(POD).etcd.$(NAMESPACE).svc:2379"
            - "--auto-compaction-retention=1h"
            - "--data-dir=/var/lib/etcd/data"
            - "--initial-advertise-peer-urls=http://$(POD).etcd:2380"
            - "--initial-cluster-state=auto"
            - "--initial-cluster-token=etcd.$(NAMESPACE)"
            - "--listen-client-urls=http://0.0.0.0:2379"
            - "--listen-metrics-urls=http://0.0.0.0:2381"
            - "--listen-peer-urls=http://0.0.0.0:2380"
            - "--members-file=/etc/etcd/members/members"
            - "--name=$(POD)"
            - "--reclaim-space=true"
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # As a variable, this does not keep an earlier image from starting.
            - {name: ETCD_SHUTDOWN_QUORUM_TIMEOUT, value: 86370s}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            terminationGracePeriodSeconds: 30
            timeoutSeconds: 10
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 2
            timeoutSeconds: 10
          startupProbe:
            failureThreshold: 43200
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            terminationGracePeriodSeconds: 30
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: members, mountPath: /etc/etcd/members}
      volumes:
        - {name: members, configMap: {name: etcd-members}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
