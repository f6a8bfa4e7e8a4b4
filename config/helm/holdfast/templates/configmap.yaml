{{- $hosts := splitList " " (include "holdfast.hosts" .) -}}
# One configuration for each pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
data:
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
      # For the probes of Kubernetes. The network policy says which pods reach this port.
      open-to-everybody: [metrics]
    {{- with $.Values.config }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
