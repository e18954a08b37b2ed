# Objects are named after the release: NAME below. values.schema.json rejects unknown keys.

# 1, 3, 5 or 7. Change it with `helm upgrade`; `kubectl scale` does not change the membership.
replicas: 3

image:
  # Build deploy/Dockerfile and push it to your registry.
  repository: quorate
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Mutual TLS on the client and peer ports. Set one of the two at installation; it cannot be switched later.
tls:
  # A Secret with ca.crt, tls.crt and tls.key. The certificate must allow server and client authentication, and name
  # *.NAME-peers.NAMESPACE.svc, 127.0.0.1 and the host names that clients use.
  secretName: ""
  # A cert-manager issuer that provides ca.crt, for example {name: my-ca, kind: ClusterIssuer}.
  issuerRef: {}

# Enables v3 authentication before the first client connects, and disables the v2 API, which it would not protect.
# To undo it, clear secretName and, after the rollout, run `etcdctl auth disable`. Clearing alone only reopens the v2 API.
auth:
  # A Secret with root's password, without a line break. To change it, run `etcdctl user passwd root`,
  # update the Secret and restart the pods.
  secretName: ""
  secretKey: password

# Continuous backup. Set url or claimName.
archive:
  # s3://bucket/prefix
  url: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  secretName: ""
  # A ReadWriteMany claim that all members mount.
  claimName: ""
  # In h, m and s.
  retention: 72h
  # age public keys.
  recipients: []

# A ServiceMonitor and a PrometheusRule with the alerts, for the Prometheus Operator.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}

# Cannot be changed after installation. Volumes outlive the release and a scale-down.
storage:
  size: 10Gi
  # Default: the cluster's default class.
  className: ""

# No CPU limit: throttling delays heartbeats and causes elections. The heap gets half of the memory limit, which is in Mi or Gi.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 4Gi}

networkPolicy:
  enabled: true
  # Who may reach the client port besides the pods of this namespace, as NetworkPolicy peers.
  clients: []

clusterDomain: cluster.local
# Further host names and IPv4 addresses that clients use, for --host-whitelist and cert-manager's certificate.
extraHosts: []
# Further flags for etcd, each as --name=value.
extraArgs: []

# How long a replaced pod must be ready before a rollout takes the next.
minReadySeconds: 10
# How long a scale-down waits for the remaining members to be healthy before the upgrade fails.
shrinkTimeoutSeconds: 120
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Default: members prefer different nodes.
affinity: {}
topologySpreadConstraints: []
