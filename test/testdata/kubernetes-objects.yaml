apiVersion: v1
kind: List
items:
- { apiVersion: v1, kind: Namespace, metadata: { name: shop } }
- { apiVersion: v1, kind: ServiceAccount, metadata: { name: default }, automountServiceAccountToken: false }
- apiVersion: apps/v1
  kind: Deployment
  metadata: &web { name: web, labels: { app: web } }
  spec:
    replicas: 5
    selector: &selector { matchLabels: { app: web } }
    strategy: { rollingUpdate: { maxSurge: 25%, maxUnavailable: 0 } }
    template: &template
      metadata: { labels: { app: web } }
      spec: &pod
        securityContext: { runAsUser: 0, supplementalGroups: [0, 10] }
        tolerations: [{ operator: Exists, effect: NoExecute, tolerationSeconds: 9007199254740993 }]
        containers:
        - name: web
          image: web:1.2
          args: [--port, "8080", "", "echo one\necho two\n"]
          env: [{ name: PASSWORD, valueFrom: { secretKeyRef: { name: web, key: password } } }]
          ports: [{ name: http, containerPort: 8080 }]
          resources: { limits: { cpu: 1, memory: 1Gi }, requests: { cpu: 100m } }
          readinessProbe: { httpGet: { port: http } }
          livenessProbe: { grpc: { port: 9090 } }
        volumes: [{ name: cache, emptyDir: {} }, { name: settings, configMap: { name: web } }]
- { apiVersion: v1, kind: Pod, metadata: *web, spec: *pod }
- { apiVersion: v1, kind: ReplicationController, metadata: *web, spec: { template: *template } }
- { apiVersion: apps/v1, kind: ReplicaSet, metadata: *web, spec: { replicas: 0, selector: *selector, template: *template } }
- { apiVersion: apps/v1, kind: DaemonSet, metadata: *web, spec: { selector: *selector, template: *template } }
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: *web
  spec: &claim { accessModes: [ReadWriteOnce], storageClassName: "", resources: { requests: { storage: 1Gi } } }
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *web
  spec: { selector: *selector, template: *template, volumeClaimTemplates: [{ metadata: { name: data }, spec: *claim }] }
- { apiVersion: apps/v1, kind: ControllerRevision, metadata: *web, revision: 0, data: { spec: { $patch: replace } } }
- apiVersion: batch/v1
  kind: Job
  metadata: *web
  spec: &job { template: { spec: { restartPolicy: Never, containers: [{ name: report, image: report }] } } }
- { apiVersion: batch/v1, kind: CronJob, metadata: *web, spec: { schedule: "*/5 * * * *", jobTemplate: { spec: *job } } }
- apiVersion: v1
  kind: ConfigMap
  metadata: *web
  binaryData: { binary: /wAB }
  data: { a10: "yes", a9: "010", B: "", _c: "<img src=x onerror=alert(1)>", tab: "a\tb\n", text: "größer 😀", block: " a\n\nb\n\n" }
- { apiVersion: v1, kind: Secret, metadata: *web, stringData: { password: correct-horse, empty: "" } }
- { apiVersion: v1, kind: Service, metadata: *web, spec: { selector: { app: web }, ports: [{ port: 80, targetPort: http }] } }
- { apiVersion: v1, kind: Endpoints, metadata: *web, subsets: [{ addresses: [{ ip: 192.0.2.7 }], ports: [{ port: 80 }] }] }
- { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *web, addressType: IPv4, endpoints: [] }
- { apiVersion: v1, kind: Node, metadata: *web, spec: { taints: [{ key: a, effect: NoSchedule }] }, status: { capacity: { cpu: 4 } } }
- { apiVersion: v1, kind: Event, metadata: *web, involvedObject: { namespace: shop }, message: "Pulled: web" }
- { apiVersion: v1, kind: LimitRange, metadata: *web, spec: { limits: [{ type: Container, max: { cpu: 2 } }] } }
- { apiVersion: v1, kind: ResourceQuota, metadata: *web, spec: { hard: { pods: 10 } } }
- apiVersion: v1
  kind: PersistentVolume
  metadata: *web
  spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1Gi }, csi: { driver: disks.test, volumeHandle: "1" } }
- { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: *web, provisioner: disks.test }
- { apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: *web, spec: {} }
- { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: *web, value: -5 }
- { apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: *web, spec: { renewTime: "2025-01-02T03:04:05.000600Z" } }
- { apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: *web, spec: { minAvailable: 50%, selector: {} } }
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: *web
  spec: { maxReplicas: 9, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: *web
  spec: { rules: [{ http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
- { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: *web, spec: { podSelector: {}, ingress: [{}] } }
- { apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: *web, rules: [{ apiGroups: [""], resources: [pods], verbs: ["*"] }] }
- { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: *web }
- { apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: *web, roleRef: { kind: Role, name: web } }
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: *web
  spec:
    matchConstraints: { resourceRules: [{ apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments] }] }
    validations: [{ expression: object.spec.replicas <= 9 }]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: { name: notes.quorate.test }
  spec:
    group: quorate.test
    scope: Namespaced
    names: { kind: Note, plural: notes }
    versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }]
- apiVersion: quorate.test/v1
  kind: Note
  metadata: *web
  spec: { numbers: [9007199254740993, 0.5, 0.00001, 1234567.5], nested: [[1, [2]], [], {}, null], "1": one }
