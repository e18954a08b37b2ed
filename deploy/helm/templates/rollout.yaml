{{- $name := .Release.Name }}
{{- $pods := list }}
{{- range until (int .Values.replicas) }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-rollout
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-rollout
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-rollout
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout}
---
# Replaces outdated members one at a time, and only while all others are ready. Its log says what it waits for.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-rollout
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-rollout}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ $name }}-rollout}
    spec:
      serviceAccountName: {{ $name }}-rollout
      {{- include "quorate.pod" . | nindent 6 }}
      containers:
        - name: rollout
          {{- include "quorate.container" . | nindent 10 }}
          command: [etcdctl, kubernetes, roll, {{ quote $name }}]
          {{- include "quorate.toolResources" . | nindent 10 }}
