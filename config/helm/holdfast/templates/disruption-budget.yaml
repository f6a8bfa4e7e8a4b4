# Maintenance of the hosts stops one node at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "holdfast.selector" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "holdfast.selector" . }}
