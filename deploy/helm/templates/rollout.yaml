{{- $name := include "quorate.name" . }}
{{- $isOnDelete := eq (include "quorate.updateStrategy" .) "OnDelete" }}
{{- $pods := list }}
{{- range until (int .Values.replicas) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end -}}
{{- /* The account exists under either strategy, because the hook of a rollback to 0.3 runs under it. */ -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-rollout") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-rollout") | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
  {{- if $isOnDelete }}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-rollout") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout}
{{- if $isOnDelete }}
---
# Replaces outdated members one at a time, and only while all others are ready. Its log says what it waits for.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-rollout") | nindent 2 }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-rollout}
  template:
    metadata:
      {{- include "quorate.podMetadata" (dict "root" . "suffix" "-rollout") | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}-rollout
      {{- include "quorate.pod" . | nindent 6 }}
      containers:
        - name: rollout
          {{- include "quorate.container" . | nindent 10 }}
          command: [etcdctl, kubernetes, roll, {{ quote $name }}]
          {{- include "quorate.toolResources" . | nindent 10 }}
{{- end }}
