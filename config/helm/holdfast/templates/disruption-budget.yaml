# Maintenance of the hosts stops one node at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "holdfast.selector" . }}
