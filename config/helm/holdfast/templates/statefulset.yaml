apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . (include "holdfast.selector" . | fromYaml) dict) }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ if include "holdfast.recoveryStep" . }}0{{ else }}{{ .Values.nodes }}{{ end }}
  # A new cluster starts only when all its members have found each other.
  podManagementPolicy: Parallel
  # An update restarts one node at a time, and waits until it serves requests again.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: {{ include "holdfast.selector" . }}
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list . "holdfast" dict) | nindent 6 }}
    spec:
      terminationGracePeriodSeconds: 30
      {{- with include "holdfast.placement" (list . "holdfast") | trim }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- include "holdfast.pod" . | nindent 6 }}
        - name: config
          configMap: { name: {{ include "holdfast.configMap" . }} }
      containers:
        - name: holdfast
          args: ["server", "--config", "/etc/holdfast/config/$(POD_NAME).yaml"]
          {{- include "holdfast.container" . | nindent 10 }}
            - { name: config, mountPath: /etc/holdfast/config, readOnly: true }
            - { name: data, mountPath: /var/lib/holdfast }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: HOLDFAST_SERVER_OPTS, value: {{ print "-Xmx" .Values.heap " " (.Values.javaOptions | default "") | trim | quote }} }
            {{- if eq (toString .Values.logFormat) "json" }}
            - { name: HOLDFAST_LOG_FORMAT, value: json }
            {{- end }}
            # For "kubectl exec".
            {{- include "holdfast.variables" . | nindent 12 }}
          ports:
            {{- range splitList " " (print (include "holdfast.clientPorts" .) " raft metrics") }}
            - { name: {{ . }}, containerPort: {{ index $.Values.ports . }} }
            {{- end }}
          # A node loads its snapshot before it opens its ports.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          # Not /readyz: it also fails while the cluster has no majority, and a restart would not help then.
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "holdfast.dataClaim" . | nindent 8 }}
