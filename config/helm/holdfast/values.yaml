# docs/operators/kubernetes.md explains how to install this chart.

# The name of the cluster, also the label "cluster" of its metrics. It cannot be changed later.
cluster: prod
# 3 or 5. Changing it does not change the members of a running cluster: see docs/operators/kubernetes.md.
nodes: 3
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

image:
  # Load the image into your registry first.
  repository: holdfast
  # Empty: the version of the chart.
  tag: ""
  pullSecrets: []
  # Always, IfNotPresent or Never. Empty: the default of Kubernetes.
  pullPolicy: ""

tls:
  # A secret with tls.crt, tls.key and ca.crt. The certificate must name each pod, and allow client authentication.
  secretName: holdfast-tls
  # Whether clients must show a certificate that ca.crt has signed.
  clientCertificates: true
  certManager:
    # Lets cert-manager write and renew the secret.
    enabled: false
    # An issuer that also provides ca.crt, such as {kind: ClusterIssuer, name: internal-ca}. Empty: the chart creates
    # an authority of its own.
    issuerRef: {}

access:
  # A secret whose key "tokens" has a line "principal operator admin HASH" for the token of the first administrator. The
  # cluster imports it once, and requires credentials from its first start on. Keep the token itself outside of
  # Kubernetes: the commands in the pods do not need it.
  secretName: holdfast-access

redis:
  # Opens the port for Redis clients.
  enabled: false

etcd:
  # Opens the port for etcd clients.
  enabled: false

zookeeper:
  # Opens the port for ZooKeeper clients.
  enabled: false

ports: { client: 7401, raft: 7411, redis: 7421, http: 7431, metrics: 7441, etcd: 7451, zookeeper: 7461 }

# More groups of keys for the configuration of each node, such as {clients: {max-requests-per-second: 1000}}.
config: {}

# Java's heap: see docs/operators/memory.md. The chart refuses a heap above the memory limit, and warns if less than
# 256 MiB are left for the rest of the process.
heap: 512m
# More options for the JVM of a node.
javaOptions: ""
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# The format of the log: text or json.
logFormat: text

storage:
  size: 4Gi
  # Use local SSDs, because each commit waits for a disk sync. Empty: the default class.
  className: ""

# No two nodes share the value of this label, so that one failure stops one node. Empty: no rule, for a trial.
spreadBy: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
# For the nodes, in addition to spreadBy. A constraint without a labelSelector selects the nodes.
affinity: {}
topologySpreadConstraints: []

# For all objects and pods, except the volume claims of the nodes.
commonLabels: {}
commonAnnotations: {}
# For the service that leads to the ready nodes.
serviceAnnotations: {}

# For all pods: nodes, backups and recovery. The lists have the form that they have in a pod.
podLabels: {}
podAnnotations: {}
priorityClassName: ""
serviceAccountName: ""
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

networkPolicy:
  enabled: true
  # Who can reach the ports for clients, as the "from" of a network policy. The default is the same namespace.
  clients:
    - podSelector: {}
  # Who can read metrics and health, which need no credentials.
  monitoring:
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: monitoring }

backup:
  enabled: false
  everyHours: 1
  # The number of files. Each backup replaces the oldest one.
  keep: 48
  # An existing volume claim for the files, which is required. They contain secrets. For a restore, each host must be
  # able to mount it, one after the other.
  claimName: ""

# Set these only on the command line, as docs/operators/kubernetes-recovery.md shows.
# No node runs while a step is set.
recovery:
  # stop: starts a pod that has the backups. restore: starts a job for each node. One job restores the backup, and the
  # others move their old data aside.
  step: ""
  # For stop: the node whose volume the pod also gets, such as holdfast-2. For restore: the node that is restored
  # (default: the first one).
  node: ""
  # For restore: the name of the backup in the volume backup.claimName.
  file: ""
  # For restore: the output of "date +%s". Each value works once, within an hour, so no job can restore a second time.
  epoch: 0
  # For restore: does not suspend the principals. Access tokens that were revoked after the backup then work again.
  trustBackupAccess: false
  # For restore: gives up what an old volume has stored after the backup, including the locks that were granted since.
  discardNewer: false

serviceMonitor:
  # For the Prometheus Operator.
  enabled: false
  labels: {}
