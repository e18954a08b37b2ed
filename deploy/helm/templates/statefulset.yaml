{{- $name := .Release.Name }}
{{- $scheme := include "quorate.scheme" . }}
{{- $tlsSecret := include "quorate.tlsSecret" . }}
{{- $archive := .Values.archive }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "%s-%d=%s://%s-%d.$(DOMAIN):2380" $name . $scheme $name .) }}
{{- end }}
{{- $hosts := "NAME,NAME.$(NAMESPACE),NAME.$(NAMESPACE).svc,NAME.$(NAMESPACE).svc.ZONE,NAME.$(NAMESPACE).svc.ZONE.,NAME-peers,NAME-peers.$(NAMESPACE),$(DOMAIN),$(DOMAIN).ZONE,$(POD),$(POD).NAME-peers,$(POD).NAME-peers.$(NAMESPACE),$(POD).$(DOMAIN).ZONE" }}
{{- $hosts = regexReplaceAllLiteral "\\bNAME\\b" $hosts $name | replace "ZONE" .Values.clusterDomain }}
{{- $memoryMiB := div (include "quorate.bytes" .Values.resources.limits.memory) 1048576 -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "quorate.selector" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
spec:
  serviceName: {{ $name }}-peers
  # Must match --initial-cluster. `kubectl scale` does not change the cluster's membership.
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  # RollingUpdate would stop a member while another is down. The Deployment {{ $name }}-rollout replaces pods instead.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{ include "quorate.selector" . }}
  template:
    metadata:
      labels: {{ include "quorate.selector" . }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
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
            - --cors=same-origin
            # The names of the Services and of the pod. Add any other name that HTTP clients use.
            - --host-whitelist={{ prepend (.Values.extraHosts | default list) $hosts | join "," }}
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
            - --enable-v2=false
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
            {{- range .Values.extraArgs }}
            - {{ include "quorate.literal" . }}
            {{- end }}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "quorate.domainVariables" . | nindent 12 }}
            # Half of the memory limit, in MiB.
            - name: NODE_OPTIONS
              value: --max-old-space-size={{ div $memoryMiB 2 }}
            {{- if $tlsSecret }}
            {{- include "quorate.etcdctlTlsVariables" . | nindent 12 }}
            {{- else if .Values.auth.secretName }}
            - name: ETCD_JOIN_PASSWORD
              valueFrom: {{ include "quorate.password" . }}
            {{- end }}
          {{- with $archive.secretName }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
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
          # /livez needs no quorum, so losing one does not restart the remaining members.
          livenessProbe:
            httpGet: {path: /livez, port: 2381}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: 2381}
            periodSeconds: 5
            timeoutSeconds: 5
          # No CPU limit: throttling delays heartbeats and causes elections.
          resources: {{ toJson .Values.resources }}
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
      {{- if or $archive.claimName $tlsSecret .Values.auth.secretName }}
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
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
