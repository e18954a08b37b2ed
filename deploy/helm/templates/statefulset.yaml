{{- $name := include "quorate.name" . }}
{{- $scheme := include "quorate.scheme" . }}
{{- $tlsSecret := include "quorate.tlsSecret" . }}
{{- $archive := .Values.archive }}
{{- $awsSecret := $archive.secretName | default (.Values.witness).secretName }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "%s-%d=%s://%s-%d.$(DOMAIN):2380" $name . $scheme $name .) }}
{{- end }}
{{- $isRolling := eq (include "quorate.updateStrategy" .) "RollingUpdate" }}
{{- $heapMiB := div (include "quorate.bytes" (((.Values.resources).limits).memory | default 0)) 2097152 }}
{{- range .Values.extraEnv }}
{{- if eq .name "NODE_OPTIONS" }}{{ $heapMiB = 0 }}{{ end }}
{{- end }}
{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata := include "quorate.metadata" (dict "root" . "annotations" .Values.serviceAccount.annotations) | fromYaml }}
  {{- set $metadata "name" (include "quorate.serviceAccount" .) | toYaml | nindent 2 }}
---
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "quorate.selector" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
spec:
  serviceName: {{ $name }}-peers
  # Must match --initial-cluster. `kubectl scale` does not change the cluster's membership.
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  {{- if $isRolling }}
  # With an explicit partition, a pod that is deleted during a rollout returns with the new template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- else }}
  # The Deployment {{ $name }}-rollout replaces the pods, each only while the other members are ready.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- end }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{ include "quorate.selector" . }}
  template:
    metadata:
      {{- include "quorate.podMetadata" (dict "root" .) | nindent 6 }}
    spec:
      {{- with include "quorate.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
      {{- if $isRolling }}
      # The limit of the preStop hook's wait. A member that the quorum does not need stops within seconds.
      terminationGracePeriodSeconds: {{ .Values.quorumWaitSeconds | default 86400 | int64 }}
      {{- end }}
      {{- include "quorate.pod" . | nindent 6 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ include "quorate.selector" . }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.container" . | nindent 10 }}
          command:
            - etcd
            - --self-heal
            - --name=$(POD)
            - --data-dir=/var/lib/quorate/data
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $scheme }}://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls={{ $scheme }}://$(POD).$(DOMAIN):2380
            - --initial-cluster={{ join "," $members }}
            - --auto-compaction-mode=space
            {{- with .Values.extraHosts }}
            # Browsers may open the console under these names. Other clients may use any name.
            - --host-whitelist=*,{{ join "," . }}
            {{- end }}
            {{- if $tlsSecret }}
            {{- range list "" "peer-" }}
            - --{{ . }}cert-file=/run/quorate/tls/tls.crt
            - --{{ . }}key-file=/run/quorate/tls/tls.key
            - --{{ . }}trusted-ca-file=/run/quorate/tls/ca.crt
            - --{{ . }}client-cert-auth
            {{- end }}
            # The name keeps clients' certificates off the peer port. Reverse DNS is too unreliable to check a pod's address.
            - --peer-cert-allowed-hostname=$(POD).$(DOMAIN)
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if .Values.auth.secretName }}
            - --root-password-file=/run/quorate/auth/password
            {{- if not $tlsSecret }}
            - --join-user=root
            {{- end }}
            {{- end }}
            {{- if or $archive.url $archive.claimName }}
            - {{ include "quorate.literal" (print "--archive-url=" ($archive.url | default "file:///var/lib/quorate-archive")) }}
            - --archive-retention={{ $archive.retention }}
            {{- with $archive.recipients }}
            - --archive-recipient={{ join "," . }}
            {{- end }}
            {{- end }}
            {{- with (.Values.witness).url }}
            - {{ include "quorate.literal" (print "--witness-url=" .) }}
            {{- end }}
            {{- with .Values.prefixQuota }}
            - {{ include "quorate.literal" (print "--prefix-quota=" (join "," .)) }}
            - --prefix-quota-mode={{ $.Values.prefixQuotaMode | default "enforce" }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ include "quorate.literal" . }}
            {{- end }}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "quorate.domainVariables" . | nindent 12 }}
            {{- if $heapMiB }}
            # Half of the memory limit, in MiB.
            - name: NODE_OPTIONS
              value: --max-old-space-size={{ $heapMiB }}
            {{- end }}
            {{- if $tlsSecret }}
            {{- include "quorate.etcdctlTlsVariables" . | nindent 12 }}
            {{- else if .Values.auth.secretName }}
            - name: ETCD_JOIN_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ quote .Values.auth.secretName }}, key: {{ quote .Values.auth.secretKey }}}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- if or $awsSecret .Values.extraEnvFrom }}
          envFrom:
            {{- with $awsSecret }}
            - secretRef: {name: {{ quote . }}}
            {{- end }}
            {{- range .Values.extraEnvFrom }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
          {{- if $isRolling }}
          # Kubernetes deletes a pod even if another member is down. This keeps it voting until the quorum can do without it.
          lifecycle:
            preStop:
              exec:
                command: [etcdctl, kubernetes, pre-stop, "{{ $scheme }}://127.0.0.1:2380", --log-file=/proc/1/fd/1]
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /livez, port: 2381}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
            {{- if $isRolling }}
            terminationGracePeriodSeconds: 30
            {{- end }}
          # /livez needs no quorum, so losing one does not restart the remaining members.
          livenessProbe:
            httpGet: {path: /livez, port: 2381}
            timeoutSeconds: 10
            failureThreshold: 6
            {{- if $isRolling }}
            terminationGracePeriodSeconds: 30
            {{- end }}
          readinessProbe:
            httpGet: {path: /readyz, port: 2381}
            periodSeconds: 5
            timeoutSeconds: 5
          # No CPU limit: throttling delays heartbeats and causes elections.
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            {{- if $archive.claimName }}
            - {name: archive, mountPath: /var/lib/quorate-archive}
            {{- end }}
            {{- if $tlsSecret }}
            - {name: tls, mountPath: /run/quorate/tls, readOnly: true}
            {{- end }}
            {{- if .Values.auth.secretName }}
            - {name: auth, mountPath: /run/quorate/auth, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      {{- if or $archive.claimName $tlsSecret .Values.auth.secretName .Values.extraVolumes }}
      volumes:
        {{- with $archive.claimName }}
        - {name: archive, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
        {{- with $tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- with .Values.auth.secretName }}
        - name: auth
          secret: {secretName: {{ quote . }}, items: [{key: {{ quote $.Values.auth.secretKey }}, path: password}]}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    # The API server adds these two fields, so Argo CD would report a difference without them.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ toJson .Values.storage.size }}}
