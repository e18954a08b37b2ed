{{- $name := .Release.Name }}
{{- $tlsSecret := include "quorate.tlsSecret" . }}
{{- $endpoints := list }}
{{- range until (int .Values.replicas) }}
{{- $endpoints = append $endpoints (printf "%s://%s-%d.$(DOMAIN):2379" (include "quorate.scheme" $) $name .) }}
{{- end -}}
# Removes members before a scale-down deletes their pods. If that is unsafe, it fails, and Helm deletes nothing.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # Less than Helm's default timeout, so that a pod that starts late cannot act after the upgrade has failed.
  activeDeadlineSeconds: 280
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ $name }}-shrink}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}-rollout
      {{- include "quorate.pod" . | nindent 6 }}
      containers:
        - name: shrink
          {{- include "quorate.container" . | nindent 10 }}
          command:
            - etcdctl
            - kubernetes
            - shrink
            - {{ quote $name }}
            - {{ quote .Values.replicas }}
            - --endpoints={{ join "," $endpoints }}
            - --timeout={{ .Values.shrinkTimeoutSeconds }}s
          env:
            {{- include "quorate.domainVariables" . | nindent 12 }}
            {{- if $tlsSecret }}
            {{- include "quorate.etcdctlTlsVariables" . | nindent 12 }}
            {{- end }}
            {{- if .Values.auth.secretName }}
            - {name: ETCDCTL_USER, value: root}
            - name: ETCDCTL_PASSWORD
              valueFrom: {{ include "quorate.password" . }}
            {{- end }}
          {{- include "quorate.toolResources" . | nindent 10 }}
      {{- with $tlsSecret }}
          volumeMounts:
            - {name: tls, mountPath: /run/quorate/tls, readOnly: true}
      volumes:
        - {name: tls, secret: {secretName: {{ quote . }}}}
      {{- end }}
