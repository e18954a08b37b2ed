apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
spec:
  selector: {{ include "quorate.selector" . }}
  ports:
    - {name: client, port: 2379}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {app.kubernetes.io/name: {{ .Release.Name }}-peers}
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
  name: {{ quote .Release.Name }}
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
    # Peers: members only.
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {{ include "quorate.selector" . }}
    # Metrics and probes: anyone.
    - ports: [{port: 2381}]
{{- end }}
