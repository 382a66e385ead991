# Number of nodes: 1, or 3 and more. Before you lower it, remove nodes with `edgerelay cluster remove`.
replicas: 3

image:
  repository: edgerelay
  tag: "" # by default the chart's appVersion. With latest, nodes may run different versions after a restart.
  digest: "" # sha256:…, which selects the image whatever the tag is. The tag can also end with @sha256:….
  pullPolicy: IfNotPresent
  pullSecrets: []

# Settings of `edgerelay serve`, such as `retention: 3d`. A change restarts the nodes one by one.
config: {}

# More variables and volumes for the nodes, written as in a pod. Use them for secrets, because config is a ConfigMap.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# Secret with admin.key, join.token, ca.pem and ca.key. Default: the chart creates one, and keeps it when it is upgraded
# or uninstalled. Name your own one if you render the chart without a connection to the cluster, as Argo CD does.
existingSecret: ""

# An issuer of cert-manager for the nodes' certificates. It needs cert-manager's CSI driver. Default: each pod makes its
# own certificate with ca.key when it starts.
certManager:
  issuer: ""
  kind: Issuer

# Secret with tls.crt and tls.key for the API. Default: plain HTTP, for an ingress or a mesh in front of it.
tls:
  secret: ""

# To change these later, follow "Enlarge the disks" on the manual's page Kubernetes.
storage:
  size: 20Gi
  class: "" # default: the cluster's default class. Use fast disks.

# Half of a node's memory is for compiling plugins.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

service:
  type: ClusterIP
  port: 8080
  annotations: {}

# A second Service that has only the inbound endpoints, so that the API need not be public. It needs config.inbound-url.
inboundService: {}
#  enabled: true
#  type: ClusterIP
#  port: 8081
#  annotations: {}

# An Ingress for the host and path of config.public-url. Set config.trusted-proxies too.
ingress:
  enabled: false
  className: "" # default: the cluster's default class
  tlsSecret: "" # Secret with the certificate of the host
  annotations: {}

# Admits other nodes to port 7070 and everything else only to the API and the inbound endpoints.
# It needs a network plugin that supports policies.
networkPolicy:
  enabled: true

# Metrics for the Prometheus operator. It needs a Secret with an API key that may read metrics.
serviceMonitor:
  enabled: false
  keySecret: {name: edgerelay-metrics, key: key}
  interval: 30s
  labels: {}

# Readers of an outbox or of Kafka, by name. Each is a Deployment. It needs kind, dsnSecret and keySecret.
readers: {}
#  shop:
#    kind: postgres # or mysql, or kafka
#    dsnSecret: {name: shop-reader, key: dsn} # the address, such as postgres://user:password@host:5432/shop
#    keySecret: {name: shop-reader, key: key} # an API key with the role send
#    replicas: 1
#    # Flags of `edgerelay source`. With tls.secret, add --server if the certificate doesn't have the service's name.
#    args: [--server-ca=/etc/edgerelay/files/ca.crt]
#    # Secrets and ConfigMaps, as in a projected volume. Their keys are files in /etc/edgerelay/files.
#    files: [{configMap: {name: company-ca}}]
#    # Readers don't get the nodes' extraEnv, extraEnvFrom, extraVolumes and extraVolumeMounts. Each has its own.
#    extraEnv: [{name: HTTPS_PROXY, value: "http://proxy.example:3128"}]
#    resources:
#      requests: {cpu: 100m, memory: 128Mi}
#      limits: {memory: 512Mi}

# A CronJob that makes backups. It needs claim.
backup: {}
#  claim: edgerelay-backups # a PersistentVolumeClaim of yours, with room for one backup more than keep
#  schedule: "0 3 * * *"
#  keep: 7
#  # Flags of `edgerelay cluster backup`, and files for them, as for readers.
#  args: [--server-ca=/etc/edgerelay/files/ca.crt]
#  files: [{configMap: {name: company-ca}}]
#  # A container that runs after each good backup, written as in a pod. The backups are in /backups.
#  upload: {image: rclone/rclone, args: [copy, /backups, "s3:shop-backups", "--include=/*.backup"]}

# Fills the disk of a new release from a backup. It needs replicas: 1. When that node is ready, clear file and raise
# replicas. Readers and scheduled backups don't run until then.
restore:
  file: "" # such as edgerelay-20250116T030000Z-K7QD.backup
  claim: "" # PersistentVolumeClaim with that file
  adminKeySecret: "" # Secret with the admin.key that made the backup. Default: the Secret of this release
  secret: "" # Secret with secret.key, instead. Backups of releases before 0.7.0 need it

# Written as in a pod. Only for the nodes, because a rule that keeps them apart could leave no machine for backups.
affinity: {}

# For the pods of nodes, readers and backups.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
