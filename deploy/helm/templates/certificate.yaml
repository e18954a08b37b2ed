{{- with .Values.tls.issuerRef }}
{{- $name := include "quorate.name" $ }}
{{- $service := printf "%s.%s" $name $.Release.Namespace }}
{{- $pods := printf "*.%s-peers.%s.svc" $name $.Release.Namespace }}
{{- $zone := print "." $.Values.clusterDomain }}
{{- $hosts := list $pods (print $pods $zone) $name $service (print $service ".svc") (print $service ".svc" $zone) "localhost" }}
{{- $addresses := list "127.0.0.1" }}
{{- range $.Values.extraHosts }}
{{- if regexMatch "^[0-9.]+$" . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $hosts = append $hosts . }}
{{- end }}
{{- end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "quorate.metadata" (dict "root" $) | nindent 2 }}
spec:
  secretName: {{ include "quorate.tlsSecret" $ }}
  issuerRef: {{ toJson . }}
  dnsNames: {{ toJson $hosts }}
  ipAddresses: {{ toJson $addresses }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
