{{- if .Values.networkPolicy.enabled -}}
# The network plug-in of the cluster must support policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
spec:
  podSelector:
    matchLabels: {{ include "holdfast.selector" . }}
  policyTypes: [Ingress]
  ingress:
    # A follower forwards requests to the client port of the leader, and is not ready if it cannot.
    - ports: [{ port: raft }, { port: client }]
      from:
        - podSelector:
            matchLabels: {{ include "holdfast.selector" . }}
    {{- if .Values.backup.enabled }}
    - ports: [{ port: client }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: holdfast-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
    {{- end }}
    {{- /* A rule with an empty "from" would admit everybody, so there is no rule then. */}}
    {{- with .Values.networkPolicy.clients }}
    - ports:
        {{- range splitList " " (include "holdfast.clientPorts" $) }}
        - port: {{ . }}
        {{- end }}
      from: {{ toJson . }}
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - ports: [{ port: metrics }]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
