{{/*
Removes members before a scale-down deletes their pods. If that is unsafe, it fails, and Helm deletes nothing.
Argo CD runs it before the first installation too, so it brings its own account, and its Secrets are optional.
*/}}
{{- define "quorate.shrinkSpec" -}}
{{- $name := include "quorate.name" . }}
{{- $tlsSecret := include "quorate.tlsSecret" . }}
{{- $endpoints := list }}
{{- range until (int .Values.replicas) }}
{{- $endpoints = append $endpoints (printf "%s://%s-%d.$(DOMAIN):2379" (include "quorate.scheme" $) $name .) }}
{{- end -}}
backoffLimit: 0
# Less than Helm's default timeout, so that a pod that starts late cannot act after the upgrade has failed.
activeDeadlineSeconds: 280
ttlSecondsAfterFinished: 3600
template:
  metadata:
    {{- include "quorate.podMetadata" (dict "root" . "suffix" "-shrink") | nindent 4 }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ $name }}-shrink
    {{- include "quorate.pod" . | nindent 4 }}
    containers:
      - name: shrink
        {{- include "quorate.container" . | nindent 8 }}
        command:
          - etcdctl
          - kubernetes
          - shrink
          - {{ quote $name }}
          - {{ quote .Values.replicas }}
          - --endpoints={{ join "," $endpoints }}
          - --timeout={{ .Values.shrinkTimeoutSeconds }}s
        env:
          {{- include "quorate.domainVariables" . | nindent 10 }}
          {{- if $tlsSecret }}
          {{- include "quorate.etcdctlTlsVariables" . | nindent 10 }}
          {{- end }}
          {{- if .Values.auth.secretName }}
          - {name: ETCDCTL_USER, value: root}
          - name: ETCDCTL_PASSWORD
            valueFrom: {secretKeyRef: {name: {{ quote .Values.auth.secretName }}, key: {{ quote .Values.auth.secretKey }}, optional: true}}
          {{- end }}
        {{- include "quorate.toolResources" . | nindent 8 }}
    {{- with $tlsSecret }}
        volumeMounts:
          - {name: tls, mountPath: /run/quorate/tls, readOnly: true}
    volumes:
      - {name: tls, secret: {secretName: {{ quote . }}, optional: true}}
    {{- end }}
{{- end }}

{{- $name := include "quorate.name" . }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $early := merge (dict "helm.sh/hook-weight" "-1") $hook }}
{{- $spec := include "quorate.shrinkSpec" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-shrink" "annotations" $early) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-shrink" "annotations" $early) | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-shrink" "annotations" $early) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-shrink}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-shrink}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* `kubectl apply` cannot change a Job, so each version of it has its own name. */}}
  {{- $metadata := include "quorate.metadata" (dict "root" . "suffix" "-shrink" "annotations" $hook) | fromYaml }}
  {{- set $metadata "name" (printf "%s-shrink-%s" (trunc 47 $name) (sha256sum (print $name $spec) | trunc 8)) | toYaml | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
