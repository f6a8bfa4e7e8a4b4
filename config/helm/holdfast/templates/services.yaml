# Gives each pod a name. The nodes find each other before they are ready, so the names must exist earlier.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "holdfast.selector" . }}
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
  labels: {{ include "holdfast.selector" . }}
spec:
  selector: {{ include "holdfast.selector" . }}
  ports:
    {{- range splitList " " (include "holdfast.clientPorts" .) }}
    - { name: {{ . }}, port: {{ index $.Values.ports . }} }
    {{- end }}
