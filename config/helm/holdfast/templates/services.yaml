# Gives each pod a name. A node is ready only after it has reached the others by their names, so these must exist earlier.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "holdfast.selector" . }}
  ports:
    {{- range list "client" "raft" "metrics" }}
    - { name: {{ . }}, port: {{ index $.Values.ports . }} }
    {{- end }}
---
# One address that leads to the nodes that can answer, for clients that know only one.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-ready
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) .Values.serviceAnnotations) }}
spec:
  selector: {{ include "holdfast.selector" . }}
  ports:
    {{- range splitList " " (include "holdfast.clientPorts" .) }}
    - { name: {{ . }}, port: {{ index $.Values.ports . }} }
    {{- end }}
