{{- /* One configuration for each pod. */ -}}
{{- define "holdfast.configurations" -}}
{{- $hosts := splitList " " (include "holdfast.hosts" .) -}}
  {{- range $node, $_ := $hosts }}
  {{ $.Release.Name }}-{{ $node }}.yaml: |
    cluster: {{ $.Values.cluster | quote }}
    node: {{ $.Release.Name }}-{{ $node }}
    data: /var/lib/holdfast/data
    members:
      {{- range $i, $host := $hosts }}
      - id: {{ $.Release.Name }}-{{ $i }}
        client: {{ $host }}:{{ $.Values.ports.client }}
        raft: {{ $host }}:{{ $.Values.ports.raft }}
      {{- end }}
    bind:
      {{- range splitList " " (print (include "holdfast.clientPorts" $) " raft metrics") }}
      {{ . }}: 0.0.0.0:{{ index $.Values.ports . }}
      {{- end }}
    tls:
      certificate: /etc/holdfast/tls/tls.crt
      key: /etc/holdfast/tls/tls.key
      ca: /etc/holdfast/tls/ca.crt
      {{- if $.Values.tls.clientCertificates }}
      client-ca: /etc/holdfast/tls/ca.crt
      {{- end }}
      raft: required
    access:
      tokens: /etc/holdfast/access/tokens
      # The commands in the pods need no token. The key of the nodes gives access to the Raft port in any case.
      member-certificates: admin
      # For the probes of Kubernetes. The network policy says which pods reach this port.
      open-to-everybody: [metrics]
    {{- with $.Values.config }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /*
A node reads its configuration at its start. So each content has a name of its own: a change restarts the nodes, and a pod
that is not yet updated never gets keys that its version does not know.
*/ -}}
{{- define "holdfast.configMap" -}}
{{ .Release.Name }}-config-{{ include "holdfast.configurations" . | sha256sum | trunc 10 }}
{{- end -}}

{{- $name := include "holdfast.configMap" . -}}
# One configuration for each pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
data:
  {{- include "holdfast.configurations" . }}

{{- /* Helm deletes what the chart no longer has, but a pod can be created again before it is updated. */}}
{{- $pods := list ((lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name).spec | default dict).template }}
{{- range $i := until (int .Values.nodes) }}
{{- $pods = append $pods (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $.Release.Name $i)) }}
{{- end }}
{{- $inUse := list }}
{{- range compact $pods }}
{{- range .spec.volumes }}
{{- if eq .name "config" }}
{{- $inUse = append $inUse .configMap.name }}
{{- end }}
{{- end }}
{{- end }}
{{- range without (uniq $inUse) $name }}
{{- with lookup "v1" "ConfigMap" $.Release.Namespace . }}
---
# For the pods that are not yet updated. The next upgrade deletes it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .metadata.name }}
  {{- include "holdfast.metadata" (list $ (include "holdfast.selector" $ | fromYaml) dict) }}
data: {{ toJson .data }}
{{- end }}
{{- end }}
