# values.schema.json rejects unknown keys.

# For a parent chart's `condition: quorate.enabled`.
enabled: true

# Objects are named NAME: the release's name, or RELEASE-quorate in a subchart. nameOverride gives RELEASE-nameOverride,
# and fullnameOverride sets NAME itself. Set them at installation only: another NAME is another, empty cluster.
nameOverride: ""
fullnameOverride: ""

# 1, 3, 5 or 7, or 2 with a witness. Change it with `helm upgrade`; `kubectl scale` does not change the membership.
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

# Enables v3 authentication before the first client connects.
# To undo it, clear secretName and, after the rollout, run `etcdctl auth disable`.
auth:
  # A Secret with root's password. To change it, run `etcdctl user passwd root`,
  # update the Secret and restart the pods.
  secretName: ""
  secretKey: password

# Continuous backup. Set url or claimName.
archive:
  # s3://bucket/prefix
  url: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, unless the serviceAccount provides credentials.
  secretName: ""
  # A ReadWriteMany claim that all members mount.
  claimName: ""
  # In h, m and s.
  retention: 72h
  # age public keys.
  recipients: []

# Lets either of two replicas go on alone. See docs/TWO-MEMBERS.md. Other numbers of replicas do not use it.
witness:
  # s3://bucket/prefix, or the file:///path of a shared volume in extraVolumeMounts. It must not depend on either member's node.
  url: ""
  # As for the archive. If both have a Secret, it must be the same one.
  secretName: ""

# Limits on key prefixes, as in --prefix-quota: for example [/registry/events/=512MiB, /jobs/=100000keys].
prefixQuota: []
# enforce refuses a write that exceeds one; warn only logs and counts it.
prefixQuotaMode: enforce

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

# No CPU limit: throttling delays heartbeats and causes elections. The heap gets half of the memory limit.
# Under a ResourceQuota on limits.cpu, add a generous one.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 4Gi}
# For the scale-down hook and the rollout Deployment.
toolResources:
  requests: {cpu: 10m, memory: 96Mi}
  limits: {cpu: "1", memory: 256Mi}

# For all pods and all containers.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
# Whether to leave runAsUser, runAsGroup and fsGroup for OpenShift to assign: true, false or auto.
openshift: auto

# The client Service. It also takes clusterIP, nodePort, loadBalancerClass, loadBalancerSourceRanges and externalTrafficPolicy.
# Clients outside the namespace need networkPolicy.clients, and with TLS a certificate for the name that they use.
service:
  type: ClusterIP
  port: 2379
  labels: {}
  annotations: {}

# The members' account. They make no Kubernetes API calls.
serviceAccount:
  create: false
  # Default: NAME if it is created, and otherwise the namespace's default account.
  name: ""
  annotations: {}
  automount: false

networkPolicy:
  enabled: true
  # Who may reach the client port besides the pods of this namespace, as NetworkPolicy peers.
  clients: []

clusterDomain: cluster.local
# Further host names and IPv4 addresses for cert-manager's certificate, and under which browsers may open the console.
extraHosts: []
# Further flags for etcd, each as --name=value.
extraArgs: []
# Further entries for the members' env, envFrom, volumes and volumeMounts. NODE_OPTIONS here replaces the chart's heap limit.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# RollingUpdate: Kubernetes replaces the pods, and a preStop hook keeps a member running while the quorum needs it.
# OnDelete: the Deployment NAME-rollout replaces them. Neither `helm --wait` nor `kubectl rollout status` tracks that.
updateStrategy: RollingUpdate
# How long the preStop hook may wait. After that, Kubernetes stops the member even if that costs the quorum.
quorumWaitSeconds: 86400
# How long a replaced pod must be ready before a rollout takes the next. With RollingUpdate, this needs Kubernetes 1.34.
minReadySeconds: 10
# How long a scale-down waits for the remaining members to be healthy before the upgrade fails.
shrinkTimeoutSeconds: 120

# For all objects and pods.
commonLabels: {}
commonAnnotations: {}
# For the members' pods.
podLabels: {}
podAnnotations: {}
# For the pods of the hook and the rollout Deployment, for example to keep a sidecar out of them.
toolPodAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Default: members prefer different nodes.
affinity: {}
topologySpreadConstraints: []
