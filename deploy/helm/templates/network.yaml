{{- $service := .Values.service | default dict -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (dict "root" . "labels" $service.labels "annotations" $service.annotations) | nindent 2 }}
spec:
  {{- range $key := list "type" "clusterIP" "loadBalancerClass" "loadBalancerSourceRanges" "externalTrafficPolicy" }}
  {{- with get $service $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{ include "quorate.selector" . }}
  ports:
    - name: client
      port: {{ $service.port | default 2379 }}
      targetPort: 2379
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (dict "root" . "suffix" "-peers") | nindent 2 }}
spec:
  clusterIP: None
  # Members must resolve each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{ include "quorate.selector" . }}
  ports:
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "quorate.selector" . }}
  ingress:
    # Clients: pods of this namespace.
    - ports: [{port: 2379}]
      from:
        - podSelector: {}
        {{- range .Values.networkPolicy.clients }}
        - {{ toJson . }}
        {{- end }}
    # Peers, and the port on which a pod announces that it is stopping: members only.
    - ports: [{port: 2380}, {port: 2382}]
      from:
        - podSelector:
            matchLabels: {{ include "quorate.selector" . }}
    # Metrics and probes: anyone.
    - ports: [{port: 2381}]
{{- end }}
