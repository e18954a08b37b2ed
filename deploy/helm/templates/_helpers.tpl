{{/*
`helm upgrade --reuse-values` keeps the defaults of the chart that was installed, so every value that 0.3 lacked may be
absent. Such a release is recognized by the missing value `enabled`.
*/}}

{{/* The name of the StatefulSet and of the client Service, and the prefix of all other names. */}}
{{- define "quorate.name" -}}
{{- $part := .Values.nameOverride | default (.Chart.IsRoot | ternary "" .Chart.Name) }}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride }}
{{- else if or (not $part) (and .Chart.IsRoot (contains $part .Release.Name)) }}
{{- .Release.Name }}
{{- else if and (not .Values.nameOverride) (include "quorate.isNamedAfterRelease" .) }}
{{- .Release.Name }}
{{- else }}
{{- printf "%s-%s" .Release.Name $part }}
{{- end }}
{{- end }}

{{/* Takes `root` and `set`. Whether this chart, under this alias, created the StatefulSet. 0.3 set no chart label. */}}
{{- define "quorate.isOwnStatefulSet" -}}
{{- $chart := dig "metadata" "labels" "helm.sh/chart" (print .root.Chart.Name "-0.3") .set }}
{{- if and (eq (first .set.spec.template.spec.containers).name "quorate") (regexMatch (printf "^%s-[0-9]+[.]" .root.Chart.Name) $chart) }}true{{ end }}
{{- end }}

{{/* Whether 0.3 installed this subchart under the release's name. Another name would start an empty cluster. */}}
{{- define "quorate.isNamedAfterRelease" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- include "quorate.isOwnStatefulSet" (dict "root" $ "set" .) }}
{{- else }}
{{- /* After an uninstallation only the claims remain. Their labels are the StatefulSet's selector. */}}
{{- $labels := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" .Release.Name) | dig "metadata" "labels" dict }}
{{- if and (eq (get $labels "app.kubernetes.io/name") .Release.Name) (not (hasKey $labels "app.kubernetes.io/instance")) }}
{{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-%s-0" .Release.Name .Chart.Name)) }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The label that selects the members. It cannot change, and with the name "quorate" it is that of the released manifest. */}}
{{- define "quorate.selector" -}}
{app.kubernetes.io/name: {{ include "quorate.name" . | quote }}}
{{- end }}

{{/* Takes the root context as `root`, and optionally `suffix`, `labels` and `annotations`. */}}
{{- define "quorate.metadata" -}}
{{- $root := .root }}
{{- $name := print (include "quorate.name" $root) (.suffix | default "") }}
{{- $standard := dict
  "app.kubernetes.io/instance" $root.Release.Name
  "app.kubernetes.io/version" $root.Chart.AppVersion
  "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $fixed := dict
  "app.kubernetes.io/name" $name
  "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_") -}}
name: {{ quote $name }}
labels:
  {{- merge $fixed (.labels | default dict) ($root.Values.commonLabels | default dict) $standard | toYaml | nindent 2 }}
{{- with merge dict (.annotations | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes `root` and optionally `suffix`. It has no version label, so that a new chart alone restarts no member. */}}
{{- define "quorate.podMetadata" -}}
{{- $values := .root.Values }}
{{- $selector := dict "app.kubernetes.io/name" (print (include "quorate.name" .root) (.suffix | default "")) }}
{{- $labels := empty .suffix | ternary $values.podLabels dict | default dict }}
{{- $annotations := empty .suffix | ternary $values.podAnnotations $values.toolPodAnnotations | default dict -}}
labels:
  {{- merge $selector $labels ($values.commonLabels | default dict) (dict "app.kubernetes.io/instance" .root.Release.Name) | toYaml | nindent 2 }}
{{- with merge dict $annotations ($values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Empty if the members use the namespace's default account. */}}
{{- define "quorate.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- .name | default (empty .create | ternary "" (include "quorate.name" $)) }}
{{- end }}
{{- end }}

{{- define "quorate.updateStrategy" -}}
{{ .Values.updateStrategy | default "RollingUpdate" }}
{{- end }}

{{/* Empty without TLS. */}}
{{- define "quorate.tlsSecret" -}}
{{ .Values.tls.issuerRef | empty | ternary (.Values.tls.secretName | default "") (print (include "quorate.name" .) "-tls") }}
{{- end }}

{{- define "quorate.scheme" -}}
{{ include "quorate.tlsSecret" . | empty | ternary "http" "https" }}
{{- end }}

{{/* Text for a command line, in which Kubernetes would otherwise expand $(NAME). */}}
{{- define "quorate.literal" -}}
{{ replace "$" "$$" . | toJson }}
{{- end }}

{{/* The bytes in a quantity such as 1.5Gi, 500M or 2e9. */}}
{{- define "quorate.bytes" -}}
{{- $units := dict "" 1 "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) }}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 }}
{{- end }}

{{/* What all pods share. */}}
{{- define "quorate.pod" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- if not (hasKey .Values "enabled") }}
{{- $context = mergeOverwrite (dict "runAsNonRoot" true "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault")) $context }}
{{- end }}
{{- if kindIs "bool" .Values.openshift | ternary .Values.openshift (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end -}}
# A Service named "etcd" would otherwise inject ETCD_* variables.
enableServiceLinks: false
securityContext:
  {{- toYaml $context | nindent 2 }}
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
{{- $context := .Values.securityContext | default dict }}
{{- if not (hasKey .Values "enabled") }}
{{- $context = mergeOverwrite (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL"))) $context }}
{{- end -}}
# Build deploy/Dockerfile, push it to your registry and name it here.
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  {{- toYaml $context | nindent 2 }}
{{- end }}

{{- define "quorate.toolResources" -}}
{{- $resources := .Values.toolResources | default dict }}
{{- if not (hasKey .Values "enabled") }}
{{- $resources = mergeOverwrite (dict "requests" (dict "cpu" "10m" "memory" "96Mi") "limits" (dict "cpu" "1" "memory" "256Mi")) $resources }}
{{- end -}}
resources: {{ toJson $resources }}
{{- end }}

{{- define "quorate.domainVariables" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: DOMAIN
  value: {{ include "quorate.name" . }}-peers.$(NAMESPACE).svc
{{- end }}

{{- define "quorate.etcdctlTlsVariables" -}}
- {name: ETCDCTL_CACERT, value: /run/quorate/tls/ca.crt}
- {name: ETCDCTL_CERT, value: /run/quorate/tls/tls.crt}
- {name: ETCDCTL_KEY, value: /run/quorate/tls/tls.key}
{{- end }}
