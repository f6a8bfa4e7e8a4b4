{{/* The labels of the pods of the nodes. */}}
{{- define "holdfast.selector" -}}
{ app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{/* The end of the full name of a service, which resolves in all namespaces. */}}
{{- define "holdfast.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The host names of the nodes, separated by spaces. */}}
{{- define "holdfast.hosts" -}}
{{- range $i := until (int .Values.nodes) -}}
{{ if $i }} {{ end }}{{ $.Release.Name }}-{{ $i }}.{{ $.Release.Name }}.{{ include "holdfast.domain" $ }}
{{- end -}}
{{- end }}

{{/* The names of the service for clients, separated by spaces. */}}
{{- define "holdfast.serviceHosts" -}}
{{- $name := printf "%s-ready" .Release.Name -}}
{{ $name }} {{ $name }}.{{ .Release.Namespace }} {{ $name }}.{{ .Release.Namespace }}.svc {{ $name }}.{{ include "holdfast.domain" . }}
{{- end }}

{{- define "holdfast.endpoints" -}}
{{- range $i, $host := splitList " " (include "holdfast.hosts" .) -}}
{{ if $i }},{{ end }}{{ $host }}:{{ $.Values.ports.client }}
{{- end -}}
{{- end }}

{{/* The names of the ports for clients, separated by spaces. */}}
{{- define "holdfast.clientPorts" -}}
client http{{ range list "redis" "etcd" "zookeeper" }}{{ if (index $.Values .).enabled }} {{ . }}{{ end }}{{ end }}
{{- end }}

{{/* What nodes and backups share in their pods. */}}
{{- define "holdfast.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 7401
  runAsGroup: 7401
  fsGroup: 7401
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
volumes:
  - name: tls
    secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288 } # 0440
  - name: access
    secret: { secretName: {{ .Values.access.secretName | quote }}, defaultMode: 288 }
  - name: tmp
    emptyDir: {}
{{- end }}

{{/* What nodes and backups share in their containers. */}}
{{- define "holdfast.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
  - { name: access, mountPath: /etc/holdfast/access, readOnly: true }
  - { name: tmp, mountPath: /tmp }
{{- end }}

{{/* Lets the holdfast command in a container reach the cluster as an administrator. */}}
{{- define "holdfast.connection" -}}
- { name: HOLDFAST_ENDPOINTS, value: {{ include "holdfast.endpoints" . | quote }} }
- { name: HOLDFAST_TLS_CA, value: /etc/holdfast/tls/ca.crt }
- { name: HOLDFAST_TLS_CERTIFICATE, value: /etc/holdfast/tls/tls.crt }
- { name: HOLDFAST_TLS_KEY, value: /etc/holdfast/tls/tls.key }
- { name: HOLDFAST_ACCESS_TOKEN_FILE, value: /etc/holdfast/access/tokens }
{{- end }}
