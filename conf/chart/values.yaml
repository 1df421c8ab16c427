# The values of the chart. docs/operating/helm.md says how to use them.

# The number of members. More than half of them must stay in one upgrade.
replicas: 3

image:
  repository: localhost/swift-etcd/etcd
  # The default is the release of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Flags of the server, without their dashes. null removes one.
flags:
  auto-compaction-retention: 1h
  reclaim-space: true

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

backup:
  # Where the copy of the archive goes, as rclone names it. Backups are off without it.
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

monitoring:
  # These two need the Prometheus operator, and the alerts need the ServiceMonitor.
  serviceMonitor: false
  alerts: false
  # A ConfigMap for Grafana's sidecar.
  dashboard: false
  # The labels by which your Prometheus and Grafana select these objects.
  labels: {}

# The pause between two pods of a rollout. It must be longer than the cluster's DNS caches an address.
minReadySeconds: 35
# Whether two members may share a node if need be (preferred), or never (required).
spreading: preferred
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

clusterDomain: cluster.local
# The name of the objects. The default is the release's, with -etcd unless it has that word.
fullnameOverride: ""
# The labels that select the pods, in place of the chart's name and the release's.
selectorLabels: {}
