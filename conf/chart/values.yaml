# The values of the chart. docs/operating/helm.md says how to use them.

# The number of members.
replicas: 3

image:
  # It goes before the repository, and takes the place of localhost.
  registry: ""
  repository: localhost/swift-etcd/etcd
  # The default is the release of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Flags of the server, without their dashes. null removes one.
flags:
  auto-compaction-retention: 1h
  reclaim-space: true

# The Service for clients.
service:
  # The default is the name of the objects, with -client.
  name: ""
  type: ClusterIP
  port: 2379
  # For the types NodePort and LoadBalancer. With 0, Kubernetes chooses one.
  nodePort: 0
  loadBalancerSourceRanges: []
  annotations: {}

# The Service that gives the pods their host names. It cannot be changed after the installation.
headlessService:
  # With a name, the peer URLs are POD.NAME.NAMESPACE.svc.DOMAIN, as in Bitnami's chart. The default is the
  # name of the objects, with peer URLs that are POD.NAME.
  name: ""

tls:
  # This cannot be changed after the installation.
  peers: true
  clients: true
  requireClientCertificate: true
  # Where the certificates come from: chart, cert-manager or secrets.
  source: chart
  # Further host names by which clients reach the members.
  extraNames: []
  # For cert-manager: who signs for the client port, in place of an authority of this release.
  issuerRef: {}
  # For secrets: the names of Secrets with tls.crt, tls.key and ca.crt. The client's is optional, and is for
  # etcdctl in the pods.
  secrets: {peer: "", server: "", client: ""}

# With a Secret, authentication is on, and root has the password in it.
rootPassword:
  secret: ""
  key: password

# Kubernetes does not let these change after the installation.
storage:
  size: 20Gi
  # The default is the cluster's default class.
  className: ""
  # Of the claims.
  annotations: {}

backup:
  # Where the copy of the archive goes, as rclone names it. Backups are off without it.
  # No empty cluster is bootstrapped while this place has an archive, or cannot be read.
  remote: ""
  # A Secret with the key rclone.conf.
  secret: ""
  interval: 1m
  # How long and how much each member keeps, on its volume and in the copy.
  retention: 168h
  maxBytes: 8589934592
  # Any image with rclone in its PATH.
  image: rclone/rclone:1.73.3
  resources:
    requests: {cpu: 10m, memory: 64Mi}

restore:
  # What the members restore if none of them has data: newest, a revision, or a time with its zone.
  to: ""
  # Where they fetch it. The default is backup.remote.
  from: ""
  # In place of those two: a file of `etcdctl snapshot save`, on a claim that all pods can mount.
  snapshot: {claim: "", file: ""}

monitoring:
  # These two need the Prometheus operator, and the alerts need the ServiceMonitor.
  serviceMonitor: false
  alerts: false
  # A ConfigMap for Grafana's sidecar.
  dashboard: false
  # The labels by which your Prometheus and Grafana select these objects.
  labels: {}

# The pause between two pods of a rollout. Kubernetes before 1.34 ignores it.
minReadySeconds: 35
# How long a member whose pod is deleted goes on while the quorum needs it.
terminationGracePeriodSeconds: 86400
# Give minAvailable or maxUnavailable. The default is a maxUnavailable of 1.
disruptionBudget:
  enabled: true
# Times and thresholds that replace those of the chart, such as periodSeconds.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}
# Whether two members may share a node if need be (preferred), or never (required).
spreading: preferred
# A podAntiAffinity in it takes the place of spreading.
affinity: {}
topologySpreadConstraints: []
resources:
  requests: {cpu: 100m, memory: 256Mi}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# An existing account, for example one that may write to the store of the backups.
serviceAccountName: ""
podLabels: {}
podAnnotations: {}
# Further volumes of the pod and mounts of the server, for files that flags name.
extraVolumes: []
extraVolumeMounts: []
# Further items of the server's env and envFrom. A flag wins over its variable.
extraEnv: []
extraEnvFrom: []

clusterDomain: cluster.local
# The name of the objects. The default is the release's, with -etcd unless it has that word.
fullnameOverride: ""
# The labels that select the pods, in place of the chart's name and the release's.
selectorLabels: {}
