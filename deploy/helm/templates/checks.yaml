{{/* The rules that values.schema.json cannot express, or not with a helpful message. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
{{- fail "the release name becomes a host name: start with a letter, and use at most 52 letters, digits and hyphens" }}
{{- end }}
{{- if and .Values.tls.secretName .Values.tls.issuerRef }}
{{- fail "set tls.secretName or tls.issuerRef, not both" }}
{{- end }}
{{- with .Values.archive }}
{{- if and .url .claimName }}
{{- fail "set archive.url or archive.claimName, not both" }}
{{- end }}
{{- if ne (empty .url) (empty .secretName) }}
{{- fail "archive.url and archive.secretName must be set together" }}
{{- end }}
{{- if and .recipients (not (or .url .claimName)) }}
{{- fail "archive.recipients needs archive.url or archive.claimName" }}
{{- end }}
{{- end }}
{{- if regexMatch ":[^/]*$" .Values.image.repository }}
{{- fail "image.repository cannot hold a tag: set image.tag" }}
{{- end }}
{{- $limit := .Values.resources.limits.memory }}
{{- with (.Values.resources.requests).memory }}
{{- if gt (include "quorate.bytes" . | int64) (include "quorate.bytes" $limit | int64) }}
{{- fail (printf "resources.requests.memory (%s) exceeds resources.limits.memory (%s): lower it too" . $limit) }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
{{- if not (regexMatch "^--[a-z][-a-z0-9]*(=|$)" .) }}
{{- fail (printf "extraArgs cannot hold %q: write each flag as --name=value" .) }}
{{- end }}
{{- if regexMatch "^--(name|data-dir|config-file|self-heal|join|discovery(-srv|-endpoints)?|force-new-cluster|initial-cluster|initial-advertise-peer-urls|advertise-client-urls|listen-(client|peer|metrics)-urls)(=|$)" . }}
{{- fail (printf "extraArgs cannot hold %q: the chart manages the members' identity and addresses" .) }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $flag := printf "--listen-peer-urls=%s://0.0.0.0:2380" (include "quorate.scheme" $) }}
{{- if not (has $flag ((first .spec.template.spec.containers).command | default list)) }}
{{- fail "TLS cannot be switched on or off, because the cluster stores its peer URLs: install a new release and copy the data" }}
{{- end }}
{{- /* The API server would refuse this too, but only after the hook has removed members. */}}
{{- $claim := (first .spec.volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- $class := $claim.storageClassName | default "" }}
{{- if or (ne (include "quorate.bytes" $size) (include "quorate.bytes" $.Values.storage.size)) (ne $class ($.Values.storage.className | default "")) }}
{{- fail (printf "storage cannot be changed: keep size %s and className %q. To enlarge a volume, edit its claim" $size $class) }}
{{- end }}
{{- end }}
