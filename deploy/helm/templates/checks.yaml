{{/* The rules that values.schema.json cannot express, or not with a helpful message. */}}
{{- $name := include "quorate.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
{{- fail (printf "%q becomes a host name: choose a release name or fullnameOverride that starts with a letter and has at most 52 letters, digits and hyphens" $name) }}
{{- end }}
{{- if and .Values.tls.secretName .Values.tls.issuerRef }}
{{- fail "set tls.secretName or tls.issuerRef, not both" }}
{{- end }}
{{- with .Values.archive }}
{{- if and .url .claimName }}
{{- fail "set archive.url or archive.claimName, not both" }}
{{- end }}
{{- if and .secretName (not .url) }}
{{- fail "archive.secretName needs archive.url" }}
{{- end }}
{{- if and .url (not (or .secretName (include "quorate.serviceAccount" $) $.Values.extraEnv $.Values.extraEnvFrom)) }}
{{- fail "archive.url needs credentials: set archive.secretName, or a serviceAccount that provides them" }}
{{- end }}
{{- if and .recipients (not (or .url .claimName)) }}
{{- fail "archive.recipients needs archive.url or archive.claimName" }}
{{- end }}
{{- end }}
{{- $witness := .Values.witness | default dict }}
{{- $hasTwo := eq (int .Values.replicas) 2 }}
{{- if and $hasTwo (not $witness.url) }}
{{- fail "replicas=2 needs witness.url: without a witness, two members survive no failure" }}
{{- end }}
{{- $isBucket := hasPrefix "s3:" ($witness.url | default "") }}
{{- if and $witness.secretName (not $isBucket) }}
{{- fail "witness.secretName needs an s3:// URL in witness.url" }}
{{- end }}
{{- if and $isBucket (not (or $witness.secretName .Values.archive.secretName (include "quorate.serviceAccount" .) .Values.extraEnv .Values.extraEnvFrom)) }}
{{- fail "witness.url needs credentials: set witness.secretName, or a serviceAccount that provides them" }}
{{- end }}
{{- if and $witness.secretName .Values.archive.secretName (ne $witness.secretName .Values.archive.secretName) }}
{{- fail "witness.secretName must equal archive.secretName, because a member has one set of credentials" }}
{{- end }}
{{- if regexMatch ":[^/]*$" .Values.image.repository }}
{{- fail "image.repository cannot hold a tag: set image.tag" }}
{{- end }}
{{- range $key := list "resources" "toolResources" }}
{{- $resources := get $.Values $key | default dict }}
{{- $request := ($resources.requests).memory }}
{{- $limit := ($resources.limits).memory }}
{{- if and $request $limit (gt (include "quorate.bytes" $request | int64) (include "quorate.bytes" $limit | int64)) }}
{{- fail (printf "%s.requests.memory (%v) exceeds %s.limits.memory (%v): lower it too" $key $request $key $limit) }}
{{- end }}
{{- end }}
{{- range .Values.extraEnv }}
{{- if has .name (list "POD" "NAMESPACE" "DOMAIN") }}
{{- fail (printf "extraEnv cannot set %s: the chart builds the members' addresses from it" .name) }}
{{- end }}
{{- end }}
{{- range $at, $quota := .Values.prefixQuota }}
{{- $prefix := regexReplaceAll "=[^=]*$" $quota "" }}
{{- range $otherAt, $other := $.Values.prefixQuota }}
{{- $otherPrefix := regexReplaceAll "=[^=]*$" $other "" }}
{{- $isPair := and (eq $prefix $otherPrefix) (ne (hasSuffix "B" $quota) (hasSuffix "B" $other)) }}
{{- if and (ne $at $otherAt) (hasPrefix $prefix $otherPrefix) (not $isPair) }}
{{- fail (printf "prefixQuota cannot hold both %q and %q: they overlap" $quota $other) }}
{{- end }}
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
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and (eq .spec.updateStrategy.type "OnDelete") (eq (include "quorate.updateStrategy" $) "RollingUpdate") (gt (int .spec.replicas) 1) }}
{{- $ready := dig "status" "readyReplicas" 0 . | int }}
{{- if and (lt $ready (int .spec.replicas)) (gt (mul 2 $ready) (int .spec.replicas)) }}
{{- fail "a member is down, and the running pods have no preStop hook that would keep the quorum in a RollingUpdate: repair the member first, or set updateStrategy=OnDelete" }}
{{- end }}
{{- end }}
{{- if and $hasTwo (ne (int .spec.replicas) 2) (not (contains "--witness-url=" (toJson (first .spec.template.spec.containers).command))) }}
{{- fail "the running pods have no witness, so two of them could not be replaced in turn: set witness.url first, and replicas=2 after that rollout" }}
{{- end }}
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
{{- else }}
{{- /* Subcharts of subcharts are left out, because several of them can have the same chart label. */}}
{{- if and .Release.IsUpgrade (le (len (splitList "/charts/" .Template.BasePath)) 2) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $isOfRelease := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
{{- if and $isOfRelease (include "quorate.isOwnStatefulSet" (dict "root" $ "set" .)) }}
{{- fail (printf "this upgrade would replace the cluster %s with an empty one named %s: set fullnameOverride=%s" .metadata.name $name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
