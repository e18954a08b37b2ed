{{/* The label that selects the members. With the release name "quorate" it is that of the released manifest. */}}
{{- define "quorate.selector" -}}
{app.kubernetes.io/name: {{ quote .Release.Name }}}
{{- end }}

{{/* Empty without TLS. */}}
{{- define "quorate.tlsSecret" -}}
{{ .Values.tls.issuerRef | empty | ternary (.Values.tls.secretName | default "") (print .Release.Name "-tls") }}
{{- end }}

{{- define "quorate.scheme" -}}
{{ include "quorate.tlsSecret" . | empty | ternary "http" "https" }}
{{- end }}

{{/* Text for a command line, in which Kubernetes would otherwise expand $(NAME). */}}
{{- define "quorate.literal" -}}
{{ replace "$" "$$" . | toJson }}
{{- end }}

{{/* The bytes in a quantity such as 1.5Gi or 500M. */}}
{{- define "quorate.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[a-zA-Z]*$" . }}
{{- mulf (trimSuffix $unit .) (get $units $unit) | int64 }}
{{- end }}

{{/* What all pods share. */}}
{{- define "quorate.pod" -}}
# A Service named "etcd" would otherwise inject ETCD_* variables.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key := list "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* What all containers share. */}}
{{- define "quorate.container" -}}
# Build deploy/Dockerfile, push it to your registry and name it here.
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "quorate.toolResources" -}}
resources:
  requests: {cpu: 10m, memory: 96Mi}
  limits: {memory: 256Mi}
{{- end }}

{{- define "quorate.domainVariables" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: DOMAIN
  value: {{ .Release.Name }}-peers.$(NAMESPACE).svc
{{- end }}

{{- define "quorate.etcdctlTlsVariables" -}}
- {name: ETCDCTL_CACERT, value: /run/quorate/tls/ca.crt}
- {name: ETCDCTL_CERT, value: /run/quorate/tls/tls.crt}
- {name: ETCDCTL_KEY, value: /run/quorate/tls/tls.key}
{{- end }}

{{- define "quorate.password" -}}
{secretKeyRef: {name: {{ quote .Values.auth.secretName }}, key: {{ quote .Values.auth.secretKey }}}}
{{- end }}
