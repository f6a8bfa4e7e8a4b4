{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . .Values.serviceMonitor.labels dict) }}
spec:
  # Only the headless service has this port. It also lists the pods that are not ready.
  selector:
    matchLabels: {{ include "holdfast.selector" . }}
  endpoints:
    - port: metrics
      # The labels that the alert rules use.
      relabelings:
        - { targetLabel: job, replacement: holdfast }
        - { targetLabel: cluster, replacement: {{ .Values.cluster | quote }} }
{{- end }}
